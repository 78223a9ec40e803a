/** The CRDs as files. People read them in reviews, so long descriptions are folded. */
import { stringify } from 'yaml';
import { customResourceDefinition } from '../../src/api/crd.ts';
import type { AnyKind } from '../../src/api/kinds.ts';

const notice = '# Generated from src/api by `make generate`. Do not edit: change the schema and generate again.\n';

/** YAML that means the same in versions 1.1 (kubectl, Helm) and 1.2: words like `on` and `no` are quoted. */
export function yamlOf(definition: ReturnType<typeof customResourceDefinition>): string {
  const body = stringify(definition, { version: '1.1', lineWidth: 120, aliasDuplicateObjects: false });
  return `${notice}${body}`;
}

/** File name to content, for `crds/`. */
export function crdFiles(
  definitions: readonly AnyKind[],
  annotations?: Readonly<Record<string, string>>,
): ReadonlyMap<string, string> {
  return new Map(
    definitions.map((definition) => {
      const crd = customResourceDefinition(definition, annotations);
      return [`${crd.metadata.name}.yaml`, yamlOf(crd)] as const;
    }),
  );
}
