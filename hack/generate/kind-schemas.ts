/** JSON schemas of our kinds, with which editors and kubeconform check manifests without a Kubernetes. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { customResourceDefinition } from '../../src/api/crd.ts';
import { kinds } from '../../src/api/kinds.ts';
import type { Crd } from './api-page.ts';
import type { Schema } from './json-schema.ts';

/** The API server refuses unknown fields by itself, but a JSON schema must say so. It cannot hold CEL rules. */
function formatStrictly(key: string, value: Schema): unknown {
  if (key.startsWith('x-kubernetes-')) return undefined;
  return value?.type === 'object' && value.properties ? { ...value, additionalProperties: false } : value;
}

/** The files have the names that kubeconform looks for. */
export function writeKindSchemas(folder: string): void {
  for (const definition of kinds) {
    const { kind, group, version } = definition;
    const schema = (customResourceDefinition(definition) as unknown as Crd).spec.versions[0]!.schema.openAPIV3Schema;
    const whole = {
      $schema: 'http://json-schema.org/draft-07/schema#',
      ...schema,
      properties: { ...schema.properties, apiVersion: { const: `${group}/${version}` }, kind: { const: kind } },
    };
    writeFileSync(join(folder, `${kind.toLowerCase()}_${version}.json`), JSON.stringify(whole, formatStrictly));
  }
}
