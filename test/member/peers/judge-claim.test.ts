import { expect, test } from '@jest/globals';
import { type ClaimFacts, judgeClaim, type Party, type Verdict } from '../../../src/member/peers/judge-claim.ts';

const real = { address: '10.0.0.1', process: 'real' };
const restarted = { address: '10.0.0.2', process: 'restarted' };
/** Members of 0.7.0. */
const [oldReal, oldOther] = [{ address: '10.0.0.1' }, { address: '10.0.0.9' }];
const proxy = { address: '127.0.0.6' };

const answering = (party: Party) => ({ ...party, answers: true, isSilent: false });
const unheard = (party: Party) => ({ ...party, answers: false, isSilent: false });
const silent = (party: Party) => ({ ...party, answers: false, isSilent: true });

// biome-ignore format: a table
const cases: readonly (readonly [string, Party, Partial<ClaimFacts>, Verdict])[] = [
  ['a member whose earlier connection has ended', restarted, {}, 'admit'],
  ['the same process again', real, { holder: answering(real) }, 'admit'],
  ['after a power cut, until something is known', restarted, { holder: silent(real), linked: real }, 'wait'],
  ['after a power cut, once its URL leads to it', restarted, { holder: unheard(real), linked: real, atUrl: restarted }, 'admit'],
  ['after a power cut, once the link has reached it', restarted, { holder: unheard(real), linked: restarted }, 'admit'],
  ['after a power cut, without DNS, once the link is down', restarted, { holder: silent(real), atUrl: 'none' }, 'admit'],
  ['0.7.0 after a power cut, at a new address', oldOther, { holder: unheard(oldReal), linked: oldReal, atUrl: oldOther }, 'admit'],
  ['0.7.0 behind a proxy, after a power cut', proxy, { holder: silent(proxy), atUrl: oldOther }, 'admit'],
  ['a copy', oldOther, { holder: unheard(real), linked: real, atUrl: real }, 'copy'],
  ['a copy of 0.7.0, until the member has answered', oldOther, { holder: unheard(oldReal), atUrl: oldReal }, 'wait'],
  ['a copy of 0.7.0, once the member has answered', oldOther, { holder: answering(oldReal), atUrl: oldReal }, 'copy'],
  ['a copy while the member stalls', oldOther, { holder: silent(real), linked: real, atUrl: 'none' }, 'wait'],
  ['a copy without DNS', oldOther, { holder: answering(real), linked: real, atUrl: 'none' }, 'refuse'],
  ['a copy that looks like the member', proxy, { holder: answering(proxy), atUrl: oldReal }, 'refuse'],
  ['a copy that dials before the member', oldOther, { linked: real }, 'wait'],
  ['a copy that dials before the member, whose URL answers', oldOther, { linked: real, atUrl: real }, 'copy'],
  ['a known copy', oldOther, { holder: unheard(real), isKnownCopy: true }, 'refuse'],
  ['a known copy while the member is down', oldOther, { atUrl: 'none', isKnownCopy: true }, 'refuse'],
  ['a member that has got the address of a known copy', oldOther, { atUrl: oldOther, isKnownCopy: true }, 'admit'],
  ['a member whose place a copy has, until its URL answers', real, { holder: answering(oldOther), linked: oldOther }, 'wait'],
  ['a member whose place a copy has', real, { holder: answering(oldOther), linked: oldOther, atUrl: real }, 'admit'],
];

test.each(cases)('%s', (_, claimant, facts, verdict) => {
  expect(judgeClaim({ claimant, isKnownCopy: false, ...facts })).toBe(verdict);
});
