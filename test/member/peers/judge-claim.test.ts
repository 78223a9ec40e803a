import { expect, test } from '@jest/globals';
import { type ClaimFacts, judgeClaim, type Party, type Verdict } from '../../../src/member/peers/judge-claim.ts';

const real = { address: '10.0.0.1', process: 'real' };
const restarted = { address: '10.0.0.2', process: 'restarted' };
const copy = { address: '10.0.0.9', process: 'copy' };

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
  ['a copy', copy, { holder: unheard(real), linked: real, atUrl: real }, 'copy'],
  ['a copy while the member stalls', copy, { holder: silent(real), linked: real, atUrl: 'none' }, 'wait'],
  ['a copy without DNS', copy, { holder: answering(real), linked: real, atUrl: 'none' }, 'refuse'],
  ['a copy with the address of the member, as behind a proxy', { ...copy, address: real.address }, { holder: answering(real), atUrl: real }, 'copy'],
  ['a copy that dials before the member', copy, { linked: real }, 'wait'],
  ['a copy that dials before the member, whose URL answers', copy, { linked: real, atUrl: real }, 'copy'],
  ['a known copy', copy, { holder: unheard(real), isKnownCopy: true }, 'refuse'],
  ['a known copy while the member is down', copy, { atUrl: 'none', isKnownCopy: true }, 'refuse'],
  ['a known copy to which the member’s URL now leads', copy, { atUrl: copy, isKnownCopy: true }, 'admit'],
  ['a member whose place a copy has, until its URL answers', real, { holder: answering(copy), linked: copy }, 'wait'],
  ['a member whose place a copy has', real, { holder: answering(copy), linked: copy, atUrl: real }, 'admit'],
];

test.each(cases)('%s', (_, claimant, facts, verdict) => {
  expect(judgeClaim({ claimant, isKnownCopy: false, ...facts })).toBe(verdict);
});
