/**
 * What members run, and which part of it users asked for. Members are replaced when that changes, and for nothing else:
 * not for how an image is pulled, for what runs before a member, or for how Kubernetes looks after it.
 */
import type { RaftCluster } from '../../../../api/cluster.ts';
import type { PodTemplate } from '../../../../api/pod.ts';
import { memberContainer } from '../../../../engines/member-containers.ts';
import type { EngineProfile } from '../../../../engines/profile.ts';
import type { Pod, StatefulSet } from '../../../../kube/kinds.ts';
import type { Live } from '../../../../kube/objects.ts';
import type { Container } from '../../../../kube/shapes.ts';
import {
  IMAGE,
  type Labels,
  MEMBER_SETTINGS,
  RESTART,
  RESTARTED_AT,
  RESTORE_TEMPLATE,
  TEMPLATE,
  TRUST,
} from '../../../resources/labels.ts';
import { schemeOf } from '../../../resources/names.ts';
import { findOwn } from '../../../resources/pods/pods.ts';
import { hashOf } from '../../../runtime/manifests.ts';

export interface WantedTemplate {
  /** Annotations of the template that members should have, with the restarts that they were asked for. */
  readonly annotations: Labels;
  readonly before?: Before;
  /** How the engine reads the message that a container left when it ended. */
  readonly crash?: EngineProfile['crash'];
}

/** What the cluster's ConfigMap records of members, from when they last were what spec asked for. */
export interface Before {
  /** Hash of the latest words in which spec asked for what they run. The hash on a pod may be older. */
  readonly asked: string;
  /** What they run. */
  readonly runs?: string;
}

/** The part of podTemplate that still matters once members run. A pull Secret has done its work by then. */
function asRun({ imagePullSecrets: _, ...template }: PodTemplate = {}): PodTemplate {
  return template;
}

/** `template`: includes the operator's defaults for every pod, which users did not ask for in spec. */
export function runsHash(template: PodTemplate, container: Container): string {
  return hashOf([runOf(container), asRun(template)]);
}

/**
 * Hash of what users ask of members in spec. It names each field, so that one which a later release adds, with a
 * default, does not count as a request.
 */
export function memberSettingsHash(cluster: RaftCluster): string {
  const { engine, log } = cluster.spec;
  const { version, image, flags, quotaBytes } = engine;
  const { heartbeatMilliseconds, electionMilliseconds } = engine.type === 'Etcd' ? engine.etcd : engine.embedded;
  const { snapshotThreshold, snapshotPeriodSeconds, trailingLogs } = log;
  return hashOf([
    { version, image, flags, quotaBytes, heartbeatMilliseconds, electionMilliseconds },
    { snapshotThreshold, snapshotPeriodSeconds, trailingLogs },
    schemeOf(cluster),
    asRun(cluster.spec.podTemplate),
  ]);
}

/** The kubelet's longest pause between two starts of a container that ends again and again. */
const LONGEST_PAUSE_MS = 300_000;

/** Members restart when one of these annotations appears or changes, but not when it is removed. */
const RESTARTS = [RESTARTED_AT, RESTART, TRUST];

/**
 * Whether a pod has to be replaced: it runs something else than it should, has yet to restart, or its disk has to be
 * examined.
 */
export function outdated(pod: Live<Pod>, { annotations, crash }: WantedTemplate, formed: boolean): boolean {
  const has = pod.metadata.annotations ?? {};
  if (isToRestart(has, annotations) || needsLook(pod, crash)) return true;
  if (!formed && has[RESTORE_TEMPLATE] !== annotations[RESTORE_TEMPLATE]) return true;
  return has[TEMPLATE] !== annotations[TEMPLATE];
}

/**
 * Whether a member ends again and again for a reason that only its disk can tell. An init container examines the disk,
 * but runs only in a new pod. So the pod is replaced, no more often than the kubelet's longest pause.
 */
function needsLook({ status }: Live<Pod>, crash: WantedTemplate['crash']): boolean {
  const member = status?.containerStatuses?.find(({ name }) => name === memberContainer);
  const { restartCount = 0, state, lastState } = member ?? {};
  const ended = lastState?.terminated;
  if (crash === undefined || ended === undefined || state?.waiting === undefined || restartCount < 2) return false;
  const ranMs = Date.parse(ended.finishedAt ?? '') - Date.parse(status?.startTime ?? '');
  return ranMs >= LONGEST_PAUSE_MS && crash(ended.message).unexplained === true;
}

/** Whether nothing that users or certificates ask for has changed since the pod was created. */
export function hasSameSettings({ metadata }: Live<Pod>, { annotations, before }: WantedTemplate): boolean {
  const has = metadata.annotations ?? {};
  const asked = before?.runs !== undefined && before.runs === has[TEMPLATE] ? before.asked : has[MEMBER_SETTINGS];
  return asked === annotations[MEMBER_SETTINGS] && !isToRestart(has, annotations);
}

function isToRestart(has: Labels, annotations: Labels): boolean {
  return RESTARTS.some((name) => (annotations[name] ?? has[name]) !== has[name]);
}

function runOf({ image, command, args, env, envFrom }: Container): Partial<Container> {
  return { image, command, args, env, envFrom };
}

/**
 * The image of the member's own container, as the template names it. A stored pod may lack that note, and tell only the
 * admitted image.
 */
export function imageOf({
  metadata,
  spec,
}: {
  readonly metadata?: { readonly annotations?: Labels };
  readonly spec?: Live<Pod>['spec'];
}): string | undefined {
  return metadata?.annotations?.[IMAGE] ?? findOwn(spec?.containers)?.image;
}

export function templateAnnotations(statefulSet: Live<StatefulSet> | undefined): Labels {
  return statefulSet?.spec.template?.metadata?.annotations ?? {};
}
