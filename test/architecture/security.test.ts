/** Checks that each promise in docs/reference/security.md has a test. */
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, test } from '@jest/globals';

const root = resolve(import.meta.dirname, '../..');

/** The beginning of a point on the page, a test file, and a part of the test's title. */
const proofs: readonly (readonly [point: string, file: string, title: string])[] = [
  [
    'Members run any image that a RaftCluster names',
    'operator/start/chart.long.integration',
    'would run another image than is allowed',
  ],
  [
    '`spec.podTemplate.serviceAccountName` takes any',
    'operator/resources/pods/restricted',
    'run under the ServiceAccount that their RaftCluster names',
  ],
  [
    'What is fixed: pods pass Pod Security',
    'operator/clusters/cluster/objects/cluster-objects',
    'no pod gets a token of the API server, root',
  ],
  ['It may not create pods, run commands', 'e2e/chart.long', 'the operator may create no pods, delete no clusters'],
  ['to some namespaces', 'operator/start/chart.long.integration', 'needs in the namespaces that it was told'],
  [
    'to what it made itself',
    'operator/start/chart.long.integration',
    'out of kube-system and off what it did not make',
  ],
  ['`Managed` (default)', 'operator/tls/managed-certificates', 'let clients, members and peers accept each other'],
  ['`CertManager`', 'operator/tls/members', 'a peer must have a member’s name'],
  ['`Secrets`', 'operator/tls/members', 'a peer must have a member’s name'],
  ['`Disabled`', 'operator/tls/members', 'members without TLS have no certificate'],
  [
    'Where the network plugin enforces NetworkPolicies',
    'operator/clusters/cluster/objects/protection',
    'members accept only members of the same cluster as peers',
  ],
  ['Health, metrics and version', 'member/serve/metrics-pages', 'POST /snapshot is for the member’s own pod'],
  ["The operator believes a pod's answer", 'operator/start/read-answer', 'without an end is left after some KiB'],
  ['A RaftSnapshotStore uses Secrets', 'operator/resources/jobs/job-manifest', 'credentials come from the Secret'],
  [
    "A store without credentials is used under the identity of its Jobs' pods",
    'operator/backups/store.integration',
    'under the identity that will do the work',
  ],
  [
    'One that may write and not read is enough',
    'tools/jobs/s3-job.peers',
    'credentials that may write but not read are enough for snapshots',
  ],
  [
    '**Namespaces that share a bucket',
    'operator/resources/stores/store-access',
    'are available to any namespace by default',
  ],
  [
    'The Jobs that move archives have no token',
    'operator/clusters/cluster/objects/cluster-objects',
    'no pod gets a token of the API server',
  ],
  [
    'One operator acts for a namespace.',
    'operator/start/several-operators.long.integration',
    'has it for itself: nothing is done twice',
  ],
  ['The web UI shows a reader only', 'operator/page/page.long.integration', 'rights in one namespace sees only that'],
  ['The licences of the packages', 'architecture/licences', 'the image has the licences of the packages in it'],
];

const flat = (text: string) => text.replace(/\s+/g, ' ');
const page = flat(readFileSync(join(root, 'docs/reference/security.md'), 'utf8'));

test.each(proofs)('“%s” stands in docs/reference/security.md, and %s.test.ts shows it', (point, file, title) => {
  expect(page).toContain(point);
  expect(readFileSync(join(root, `test/${file}.test.ts`), 'utf8')).toContain(title);
});
