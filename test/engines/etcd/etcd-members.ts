import { readFileSync } from 'node:fs';
import { expect } from '@jest/globals';
import { type Lineage, volumeReportIn } from '../../../src/base/lineage.ts';
import type { MemberArchive } from '../../../src/engines/profile.ts';
import type { Members } from '../lineages.ts';
import type { Pods } from './pods.ts';

/** Three etcds that have formed a cluster, in the containers of their pods. */
export async function formedEtcds(pods: Pods): Promise<Members> {
  await pods.form(3);
  Object.assign(pods.config, { 'initial-cluster-state': 'existing', formed: 'true' });
  return {
    engine: pods.engine,
    names: ['e-0', 'e-1', 'e-2'],
    data: 'etcd',
    get lineage(): Lineage | undefined {
      return pods.lineage;
    },
    set lineage(lineage) {
      pods.lineage = lineage;
    },
    get archive(): MemberArchive | undefined {
      return pods.archive;
    },
    set archive(archive) {
      pods.archive = archive;
    },
    endpoint: (name) => pods.endpoint(name),
    peerUrl: (name) => pods.peerUrl(name),
    disk: (name) => pods.disk(name),
    start: (name) => pods.start(name),
    kill: (name) => pods.kill(name),
    volume: async (name) => volumeReportIn(readFileSync(pods.termination(name), 'utf8')),
    log: (name) => pods.log(name),
    readyz: (name) => pods.probe(name, '/readyz'),
    refused: async (name) => {
      const { status, output } = await pods.prepare(name);
      expect(status).toBe(1);
      return output;
    },
    mayJoin: (name, may, all) => {
      pods.config['joining'] = may ? name : '';
      if (all) pods.config['initial-cluster'] = all.map((each) => `${each}=${pods.peerUrl(each)}`).join(',');
    },
  };
}
