import { expect, test } from '@jest/globals';
import { isOpenBao } from '../../../../src/api/external.ts';
import { EngineError } from '../../../../src/base/engine-error.ts';
import { inSpec, type ServerState } from '../../../../src/engines/products/product.ts';
import { type Answered, explainAnswer } from '../../../../src/engines/products/troubles.ts';
import {
  type ServerAnswers,
  seenOfServers,
} from '../../../../src/operator/resources/external-members/product-members.ts';

const urlOf = (pod: number) => `https://vault-${pod}.vault-internal:8200`;
const hear = (answered: Answered) => ({
  ...answered,
  trouble: explainAnswer({ product: 'Vault', name: 'Vault', urls: [], places: inSpec }, answered),
});
const says = (pod: number, state: ServerState) => hear({ url: urlOf(pod), state });
const silent = (url: string) => hear({ url, error: new EngineError('ENGINE_UNAVAILABLE', `${url}: no answer`) });

/** As with the Helm chart: servers name each other by the addresses of their pods. */
const names = { leader: 'https://vault-0.vault-internal:8201', leaderUrl: 'https://192.0.2.1:8200' };
const standby = (hearsLeader?: boolean) => says(1, { role: 'Follower', ...names, hearsLeader });
const named = (role: ServerState['role']) => hear({ url: names.leaderUrl, state: { role } });

test.each<[string, ServerAnswers, boolean]>([
  ['says so itself', { answers: [says(0, { role: 'Leader', ...names }), standby(false)] }, true],
  ['says so at its own address', { answers: [standby(false)], named: named('Leader') }, true],
  ['is sealed', { answers: [standby(true), says(0, { role: 'Sealed' })] }, false],
  ['is sealed at its own address', { answers: [standby(true)], named: named('Sealed') }, false],
  ['knows no leader', { answers: [standby(), says(0, { role: 'NoLeader' })] }, false],
  ['is an endpoint, and silent', { answers: [standby(), silent(urlOf(0))] }, false],
  ['is silent to us, and the standby hears it', { answers: [standby(true), silent(urlOf(0))] }, true],
  ['is no endpoint, and out of reach', { answers: [standby()], named: silent(names.leaderUrl) }, true],
  ['does not answer the standby', { answers: [standby(false)] }, false],
  ['is not the one that is sealed', { answers: [standby(), says(2, { role: 'Sealed' })] }, true],
])('the server that a standby names %s', (_, said, leads) => {
  const expected = leads ? { led: { leader: 'vault-0' } } : { obstacle: { reason: 'QuorumLost' } };
  expect(seenOfServers(said, false)).toMatchObject(expected);
});

test('a server that says it is sealed does not serve, whatever autopilot has last noted', () => {
  const servers = [0, 1].map((pod) => ({
    id: `${pod}`,
    name: `vault-${pod}`,
    isLeader: pod === 0,
    isVoter: true,
    isHealthy: true,
  }));
  const answers = [says(0, { role: 'Leader', ...names }), says(1, { role: 'Sealed' })];
  expect(seenOfServers({ answers, autopilot: { isHealthy: true, tolerance: 0, servers } }, false)).toMatchObject({
    members: [{ state: 'Serving' }, { state: 'Dead', message: expect.stringContaining('is sealed') }],
  });
});

test.each([
  ['2.6.2+openbao', undefined, true],
  ['2.5.5+openbao, 2.6.2+openbao', '2.5.5', true],
  ['2.6.2+openbao', '1.14.1', false],
  ['2.0.1', '2.0.1', false],
  [undefined, '2.6.2', false],
])('a cluster of version %s with an archive of %s is OpenBao: %s', (version, engineVersion, expected) => {
  expect(isOpenBao({ version }, { engineVersion })).toBe(expected);
});
