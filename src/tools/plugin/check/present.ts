/** What is wrong already, by the cluster's findings. The other lines say what would happen. Pure. */
import { pluginCommand } from '../../../operator/overview/cluster-state.ts';
import { isProofTrouble } from '../../../operator/overview/findings/proof-findings.ts';
import { describeState, type ShownFinding } from '../../../operator/overview/shown.ts';
import { type CheckFacts, type CheckFinding, findingsFor } from './finding.ts';

/** `lines`: the answers of the other lines. A trouble that one of them reports as a problem is not counted again, unless it is an outage. */
export function checkHealth(
  { details }: Pick<CheckFacts, 'details'>,
  lines: Readonly<Record<string, CheckFinding | undefined>>,
): CheckFinding | undefined {
  const troubles = details.findings.filter(
    ({ health, check, isRepeat }) =>
      !isRepeat && (health === 'Down' || (health === 'NeedsYou' && lines[check]?.result !== 'Problem')),
  );
  if (troubles[0] === undefined) return undefined;
  // No other line has the time since which the operator is away, or the reason why a test cannot run. `status` tells only its first trouble.
  const needsMessage = (finding: ShownFinding) =>
    finding.id === 'OperatorAway' || isProofTrouble(finding) || finding.title !== details.troubles[0]?.title;
  const told = troubles.map((one) =>
    needsMessage(one) ? `${one.title}. ${one.message.replace(/:$/, '')}` : one.title,
  );
  const message = `${describeState(details.state)}: ${told.join('. ')}`;
  const { command, steps: [first] = [] } = troubles[0];
  // `status` only stands in for a cure whose commands need their words. Here is room for them.
  if (first && command === pluginCommand('status', details))
    return { result: 'Problem', message, advice: first.words, command: first.command };
  return { result: 'Problem', message, advice: introduceCommand(troubles[0]), command };
}

/** A command such as `recover` is right only if the members cannot come back, so it never stands without those words. */
function introduceCommand({ health, message, command, steps = [] }: ShownFinding): string | undefined {
  const at = steps.findIndex((step) => step.command === command);
  if (at < 0) return health === 'Down' && message.endsWith(':') ? message : undefined;
  return (
    [...steps.slice(0, at).map((step) => `${step.words} ${step.command}`), steps[at]!.words].join('. ') || undefined
  );
}

/** For a line that only reports findings which leave HEALTH as it is. */
export const checkNotes =
  (line: ShownFinding['check']) =>
  (facts: CheckFacts): CheckFinding | undefined => {
    const [first] = findingsFor(facts, line);
    return first && { result: 'Note', message: `${first.title}: ${first.message}`, command: first.command };
  };

/** A tick needs evidence, and a status is none while no operator stands behind it. */
export const doubtIfUnattended = ({ around }: Pick<CheckFacts, 'around'>, line: CheckFinding): CheckFinding =>
  around.unattendedSince && line.result === 'Good'
    ? { ...line, result: 'Unknown', message: `by the old status, ${line.message}` }
    : line;
