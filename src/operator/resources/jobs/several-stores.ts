/**
 * How one pod works with several stores: the variables and folders of each have names of their own
 * (`archives/stores/source-and-target.ts` is the other side).
 */
import { join } from 'node:path';
import type { PodTemplate } from '../../../api/pod.ts';
import type { RaftSnapshotStoreSpec } from '../../../api/store.ts';
import { type StorePart, variablePrefix } from '../../../archives/stores/source-and-target.ts';
import type { EnvVar, Volume, VolumeMount } from '../../../kube/shapes.ts';
import { joined } from '../pods/pod-fields.ts';
import { mergePodTemplates } from '../pods/pod-template-merge.ts';
import { storeEnvironment, storeMounts, storeVolumes } from '../stores/store-access.ts';

/** The store that the pod is for comes last. */
export type Stores = readonly (readonly [StorePart, RaftSnapshotStoreSpec])[];

/** Variables with credentials. Those in a store's podTemplate belong to that store alone, as its Secret does. */
const credential = /^(AWS_(ACCESS|SECRET|SESSION)_|AZURE_STORAGE_|GOOGLE_.*CREDENTIALS$)/;

export function listStoreVariables(stores: Stores): EnvVar[] {
  return stores.flatMap(([part, store]) => environmentFor(store, part));
}

function environmentFor(store: RaftSnapshotStoreSpec, part: StorePart): EnvVar[] {
  const prefix = variablePrefix(part);
  const given = (store.podTemplate?.env ?? []).filter(({ name }) => credential.test(name));
  const own = storeEnvironment(store);
  const all: EnvVar[] = [
    { name: 'RAFTSMAN_STORE_ROOT', value: rootOf(part) },
    ...given.filter(({ name }) => !own.some((other) => other.name === name)),
    // A store for copies whose Secret is gone must not keep the pod from its other work.
    ...(part.startsWith('copy') ? own.map(makeOptional) : own),
  ];
  // Kubernetes inserts variables that are defined before, by their names.
  const renamed = (value: string) =>
    all.reduce((text, { name }) => text.replaceAll(`$(${name})`, `$(${prefix}${name})`), value);
  return all.map(({ name, value, ...rest }) => ({
    name: `${prefix}${name}`,
    ...(value === undefined ? {} : { value: renamed(value) }),
    ...rest,
  }));
}

function makeOptional(variable: EnvVar): EnvVar {
  const { secretKeyRef } = variable.valueFrom ?? {};
  return secretKeyRef ? { ...variable, valueFrom: { secretKeyRef: { ...secretKeyRef, optional: true } } } : variable;
}

export function listStoreMounts(stores: Stores): VolumeMount[] {
  return stores.flatMap(([part, store]) =>
    storeMounts(store, part === 'source').map(({ name, mountPath, ...rest }) => ({
      name: `${part}-${name}`,
      mountPath: join(rootOf(part), mountPath),
      ...rest,
    })),
  );
}

export function listStoreVolumes(stores: Stores): Volume[] {
  return stores.flatMap(([part, store]) =>
    storeVolumes(store).map(({ name, ...rest }) => ({ name: `${part}-${name}`, ...rest })),
  );
}

function rootOf(part: StorePart): string {
  return `/${part}`;
}

/** The settings that the stores have for their pods, without credentials. If they differ, the later store wins. */
export function mergeStoreTemplates(stores: Stores): PodTemplate {
  return stores.map(([, { podTemplate = {} }]) => podTemplate).reduce(mergeTwo);
}

function mergeTwo(under: PodTemplate, over: PodTemplate): PodTemplate {
  const lists = {
    env: joined('name', over.env, under.env).filter(({ name }) => !credential.test(name)),
    envFrom: [...(under.envFrom ?? []), ...(over.envFrom ?? [])],
    volumes: joined('name', over.volumes, under.volumes),
    volumeMounts: joined('mountPath', over.volumeMounts, under.volumeMounts),
  };
  const given = Object.entries(lists).filter(([, list]) => list.length > 0);
  const { env: _, ...merged } = mergePodTemplates(under, over);
  return { ...merged, ...Object.fromEntries(given) };
}
