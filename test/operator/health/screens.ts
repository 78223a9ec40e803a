/** What each reader of a cluster's findings says, and whether two of them contradict each other. */

import type { AnyCluster } from '../../../src/api/cluster.ts';
import { findingEntries } from '../../../src/operator/health/findings/list-findings.ts';
import { recordHealth } from '../../../src/operator/health/health.ts';
import { describeState } from '../../../src/operator/health/shown.ts';
import { explainSilence } from '../../../src/operator/heartbeat/heartbeat-plan.ts';
import { clusterDetails, type Surroundings, toListedCluster } from '../../../src/operator/screens/cluster-details.ts';
import type { CheckFacts } from '../../../src/tools/plugin/check/finding.ts';
import { checkCluster } from '../../../src/tools/plugin/check/report.ts';
import { clusterLines } from '../../../src/tools/plugin/inspect/cluster-lines.ts';
import { policyOf } from '../resources/objects.ts';

const screen = { columns: 4000, toned: (_: unknown, text: string) => text, formatCommand: String };

/**
 * A cluster without `status.health` gets the one that the operator would write. `more`: what `check` may see beside our
 * own kinds.
 */
export function readScreens(given: AnyCluster, around: Surroundings, now: number, more: Partial<CheckFacts> = {}) {
  const { health = recordHealth(given, given.status ?? {}, around, now).status.health } = given.status ?? {};
  const cluster = { ...given, status: { ...given.status, health } };
  const details = clusterDetails(cluster, around, now);
  const unseen = { pods: [], claims: [], nodes: [], storageClasses: [], times: [] };
  const hidden = new Set(['pods', 'persistentvolumeclaims', 'nodes', 'storageclasses']);
  return {
    health,
    details,
    // The list of clusters is made without runs and policies.
    listed: toListedCluster(cluster, [], now, around.unattendedSince),
    status: clusterLines(details, now, screen, []).join('\n'),
    check: checkCluster({ cluster, around, details, ...unseen, hidden, now, ...more }),
    silence: explainSilence(policyOf(), [{ cluster, related: around }], now),
  };
}

export function findContradiction(cluster: AnyCluster, around: Surroundings, now: number): string | undefined {
  const { health, details, listed, status, check, silence } = readScreens(cluster, around, now);
  const state = health.state === 'NeedsYou' ? 'Warning' : health.state;
  const needsYou = state === 'Warning' || state === 'Down';
  const stopping = details.findings.find(({ id }) =>
    findingEntries.some((entry) => entry.id === id && entry.weight.stopsHeartbeat),
  );
  const untold = details.troubles.find(
    ({ title, command, steps = [{ command }], needsWords }, at) =>
      ![title, ...(at === 0 || needsWords ? steps.map((one) => one.command) : [command])].every((one) =>
        status.includes(one),
      ),
  );
  const rules: [holds: boolean, otherwise: string][] = [
    [
      details.state === state && details.summary === health.summary,
      `the web UI says ${details.state}: ${details.summary}`,
    ],
    [listed.state === state, `the list of clusters says ${listed.state}: ${listed.summary}`],
    [status.split('\n')[0]!.includes(describeState(state)), `status begins with ${status.split('\n')[0]}`],
    [untold === undefined, `status leaves out: ${untold?.title}`],
    [!needsYou || health.command !== undefined, 'no screen has a next step'],
    [!needsYou || check.problems > 0, 'check finds no problem'],
    [needsYou || check.lines.health === undefined, `check says ${check.lines.health?.message}`],
    [state !== 'Down' || !!check.lines.health?.message.startsWith('Down'), 'check does not say Down'],
    [(silence === undefined) === (stopping === undefined), `the heartbeat says ${silence ?? 'that all is well'}`],
    [silence !== undefined || state === 'Healthy' || state === 'Warning', 'the heartbeat is sent'],
  ];
  const broken = rules.find(([holds]) => !holds);
  return broken && `HEALTH is ${health.state}${health.summary ? ` (${health.summary})` : ''}, but ${broken[1]}`;
}
