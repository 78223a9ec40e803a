import { expect, test } from '@jest/globals';
import { DAY_MS } from '../../../src/base/time-units.ts';
import type { Secret } from '../../../src/kube/kinds.ts';
import { copyOf } from '../../../src/operator/resources/tls/ca-seed.ts';
import { readAuthority } from '../../../src/operator/tls/authority.ts';
import { hashTrust, textAt } from '../../../src/operator/tls/inspect-secret.ts';
import { authoritySecret } from '../../../src/operator/tls/issue-certificates.ts';
import { type LossFacts, planReturn } from '../../../src/operator/tls/lost-authority.ts';
import { clusterOf, now } from '../resources/objects.ts';
import { life, type Secrets } from './life.ts';

const MINUTE = 60_000;
const managed = (more = {}) => ({ tls: { mode: 'Managed', managed: more } });
const cluster = clusterOf('c', managed());
const start = now.getTime();

/** The Secrets before a leaked CA is replaced, and after each step. */
const steps = ['not begun', 'introduced', 'activated', 'retired'] as const;
const history = life({ caOverlapDays: 0 });
const stages = steps.map((step, at) => {
  const time = start + at * 3 * MINUTE;
  history.live(time);
  history.spec = { ...history.spec, caGeneration: 2 };
  return { step, time, secrets: { ...history.secrets } };
});
const seedOf = ({ authority }: Secrets) => copyOf(cluster, authority!);
const first = stages[0]!.secrets;
const leaked = textAt(first.authority!, 'client-ca.crt')!;

test.each(stages.flatMap((stage) => stages.map((saved) => ({ ...stage, saved }))))(
  'the replacement of a leaked CA is $step, and in the seed $saved.step: only the same step returns, and the leaked CA ends',
  ({ step, time, secrets: { authority, ...leaves }, saved }) => {
    const { server, peer } = leaves;
    const asked = clusterOf('c', managed({ caGeneration: 2 }));
    const found = planReturn({ cluster: asked, seed: seedOf(saved.secrets), server, peer, now: time });
    expect(found).toMatchObject(step === saved.step ? { state: readAuthority(authority!) } : { kind: 'lost' });

    const later = life({ caOverlapDays: 0, caGeneration: 2 });
    Object.assign(later.secrets, leaves, found.kind === 'take' && { authority: authoritySecret(cluster, found.state) });
    for (const round of [0, 1, 2]) later.live(time + round * 3 * MINUTE);
    expect(textAt(later.secrets.server!, 'ca.crt')).not.toContain(leaked);
    expect(readAuthority(later.secrets.authority!).generation).toBe(2);
  },
);

const seed = seedOf(first);
const withData = (secret: Secret, data: object) => ({ ...secret, data: { ...secret.data, ...data } });
function recording({ server, peer }: Secrets) {
  const trust = hashTrust({ server: { ca: textAt(server!, 'ca.crt')! }, peer: { ca: textAt(peer!, 'ca.crt')! } });
  return clusterOf('c', managed(), { certificatesChecked: { hash: '', trust, since: '', until: '' } });
}
const other = stages[3]!.secrets;
const gone = { server: undefined, peer: undefined };

test.each<[string, Partial<LossFacts>, string]>([
  ['nothing else is lost', {}, 'take'],
  ['there is no seed', { seed: undefined }, 'does not exist'],
  ["the seed is a user's", { seed: { ...seed, metadata: { name: 'c-ca-seed' } } }, 'own copy'],
  ['the user names it as the seed', { cluster: clusterOf('c', managed({ seedSecret: 'c-ca-seed' })) }, 'own copy'],
  ['the seed has a wrong key', { seed: withData(seed, { 'peer-ca.key': seed.data!['client-ca.key'] }) }, 'not belong'],
  ['it is not valid yet', { now: start - DAY_MS }, 'not valid now'],
  ['it has expired', { now: start + 4000 * DAY_MS }, 'not valid now'],
  ['peers trust another CA', { peer: other.peer }, 'other CAs'],
  ["the members' Secrets are gone, and the status records its CAs", { ...gone, cluster: recording(first) }, 'take'],
  ['they are gone, and the status records other CAs', { ...gone, cluster: recording(other) }, 'other CAs'],
  ['they are gone, and the status records nothing', gone, 'other CAs'],
  ['one is gone, and one has another CA', { ...gone, peer: other.peer, cluster: recording(first) }, 'other CAs'],
  ['one is damaged', { peer: withData(first.peer!, { 'ca.crt': btoa('x') }), cluster: recording(first) }, 'take'],
])('a deleted CA, if %s', (_, facts, wanted) => {
  const found = planReturn({ cluster, seed, server: first.server, peer: first.peer, now: start, ...facts });
  expect(found.kind === 'take' ? found.kind : found.why).toContain(wanted);
});
