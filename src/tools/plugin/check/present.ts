/** What is wrong already, by the cluster's findings. The other lines say what would happen. */

import { pluginCommand } from '../../../operator/health/cluster-state.ts';
import { operatorAway } from '../../../operator/health/findings/operator.ts';
import { isVerificationTrouble } from '../../../operator/health/findings/policies.ts';
import { describeState, type ShownFinding } from '../../../operator/health/shown.ts';
import { type CheckFacts, type CheckFinding, describeWithCommand, findingsFor, isBriefInStatus } from './finding.ts';

/**
 * `lines`: the answers of the other lines. A trouble that one of them reports as a problem is not counted again, unless
 * it is an outage.
 */
export function checkHealth(
  { details }: Pick<CheckFacts, 'details'>,
  lines: Readonly<Record<string, CheckFinding | undefined>>,
): CheckFinding | undefined {
  const troubles = details.findings.filter(
    ({ health, check, isRepeat }) =>
      !isRepeat && (health === 'Down' || (health === 'NeedsYou' && lines[check]?.result !== 'Problem')),
  );
  if (troubles[0] === undefined) return undefined;
  const told = troubles.map((finding, at) => {
    const isBrief = isBriefInStatus({ details }, finding);
    if (isBrief && at > 0) return describeWithCommand(finding);
    // No other line has the time since which the operator is away, or the reason why a test cannot run.
    const needsMessage = isBrief || finding.id === operatorAway.id || isVerificationTrouble(finding);
    return needsMessage ? `${finding.title}. ${finding.message.replace(/:$/, '')}` : finding.title;
  });
  const message = `${describeState(details.state)}: ${told.join('. ')}`;
  const { command, steps: [first] = [] } = troubles[0];
  // `status` only stands in for a cure whose commands need their words. Here is room for them.
  if (first && command === pluginCommand('status', details))
    return { result: 'Problem', message, advice: first.words, command: first.command };
  return { result: 'Problem', message, advice: introduceCommand(troubles[0]), command };
}

/**
 * A command such as `recover` is right only if the members cannot come back, so it never stands without those words.
 */
function introduceCommand({ health, message, command, steps = [], needsWords }: ShownFinding): string | undefined {
  const at = steps.findIndex((step) => step.command === command);
  if (at < 0) return needsWords || (health === 'Down' && message.endsWith(':')) ? message : undefined;
  const before = steps.slice(0, at);
  // Commands without words are the choices that the message leads up to.
  const choices = before.flatMap((step) => (step.words ? [] : step.command)).join(' or ');
  const sentences = [
    needsWords && `${message} ${choices}`.trim(),
    ...before.map((step) => step.words && `${step.words} ${step.command}`),
    steps[at]!.words,
  ];
  const said = sentences.flatMap((sentence) => sentence || []);
  const ended = said.map((sentence, at) =>
    at === said.length - 1 || sentence.endsWith(':') ? sentence : `${sentence}.`,
  );
  return ended.join(' ') || undefined;
}

/** For a line that only reports findings which leave HEALTH as it is. */
export const checkNotes =
  (line: ShownFinding['check']) =>
  (facts: CheckFacts): CheckFinding | undefined => {
    const [first] = findingsFor(facts, line);
    return first && { result: 'Note', message: `${first.title}: ${first.message}`, command: first.command };
  };

/** A tick needs evidence, and a status is none while no operator stands behind it. */
export const unknownIfUnattended = ({ around }: Pick<CheckFacts, 'around'>, line: CheckFinding): CheckFinding =>
  around.unattendedSince && line.result === 'Good'
    ? { ...line, result: 'Unknown', message: `by the old status, ${line.message}` }
    : line;
