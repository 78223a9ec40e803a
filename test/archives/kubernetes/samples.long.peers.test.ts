/**
 * k8s.io/api keeps each kind as protobuf and as JSON, with every field filled.
 *
 * @needs go
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { downloadModule, moduleVersions } from '../../../hack/generate/kubernetes-modules.ts';
import { formatJson } from '../../../src/archives/kubernetes/object-json.ts';
import { convertToServed } from '../../../src/archives/kubernetes/served-object.ts';
import { type DecodedObject, decodeObject } from '../../../src/archives/kubernetes/stored-object.ts';

/** The table shows these as null in a version that lacks them. */
const laterFields = ['adminAccess', 'stubPKCS10Request'];
const dropLater = (name: string, value: unknown) => (value === null && laterFields.includes(name) ? undefined : value);

test.each(moduleVersions)('each sample of %s decodes to its JSON', async (version) => {
  const folder = join(await downloadModule('k8s.io/api', version), 'testdata/HEAD');
  let equal = 0;
  for (const file of readdirSync(folder).filter((one) => one.endsWith('.pb'))) {
    const wanted = JSON.parse(readFileSync(join(folder, file.replace(/pb$/, 'json')), 'utf8'));
    // Options and statuses are never stored.
    if (wanted.metadata?.name === undefined) continue;
    const { object, unknownFields } = decodeObject(readFileSync(join(folder, file))) as DecodedObject;
    expect([JSON.parse(formatJson(object), dropLater), unknownFields]).toEqual([convertToServed(wanted), []]);
    equal++;
  }
  expect(equal).toBeGreaterThan(100);
});
