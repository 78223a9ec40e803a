/**
 * The overlay of the manual, built by a real kubectl.
 * @needs conda
 */

import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { parseAllDocuments, stringify } from 'yaml';
import { tool } from '../../hack/kubernetes/index.ts';
import { newFolder } from '../setup/folder.ts';

const read = (file: string) => readFileSync(join(import.meta.dirname, '../..', file), 'utf8');
const parse = (text: string) => parseAllDocuments(text).map((one) => one.toJS());
const withSpec = (object: { spec: object }, more: object) => ({ ...object, spec: { ...object.spec, ...more } });

test.each([{}, { heartbeat: { secretName: 'heartbeat' } }])(
  'it makes all stores read-only, and silences a policy with %j',
  async (more) => {
    const [cluster, store, plain, compaction] = parse(read('examples/production.yaml'));
    const offsite = { ...store, metadata: { name: 'offsite' } };
    const policy = withSpec(plain, { copies: [{ storeName: 'offsite' }] });
    const folder = newFolder();
    const production = [cluster, store, offsite, withSpec(policy, more), compaction];
    writeFileSync(`${folder}/production.yaml`, production.map((one) => stringify(one)).join('---\n'));
    writeFileSync(`${folder}/kustomization.yaml`, read('examples/rehearsal/kustomization.yaml'));
    expect(parse(execFileSync(await tool('kubectl'), ['kustomize', folder], { encoding: 'utf8' }))).toEqual([
      { ...cluster, metadata: { name: 'demo', annotations: { 'raftsman.dev/skip-snapshots': 'true' } } },
      compaction,
      withSpec(policy, { suspend: true }),
      withSpec(store, { readOnly: true }),
      withSpec(offsite, { readOnly: true }),
    ]);
  },
);
