/**
 * How one pod works with two stores: the variables and folders of each have names of their own (`archives/stores/source-and-target.ts` is the other
 * side). Pure.
 */
import { join } from 'node:path';
import type { PodTemplate } from '../../api/pod.ts';
import type { RaftSnapshotStoreSpec } from '../../api/store.ts';
import { type StorePart, variablePrefix } from '../../archives/stores/source-and-target.ts';
import { mergePodTemplates } from './pod-template-merge.ts';
import { storeEnvironment, storeMounts, storeVolumes } from './store-access.ts';

type Json = Readonly<Record<string, unknown>>;
type Variable = Json & { readonly name: string; readonly value?: string };

export interface TwoStores {
  readonly source: RaftSnapshotStoreSpec;
  readonly target: RaftSnapshotStoreSpec;
}

/** Variables with credentials. Those in a store's podTemplate belong to that store alone, as its Secret does. */
const credential = /^(AWS_(ACCESS|SECRET|SESSION)_|AZURE_STORAGE_|GOOGLE_.*CREDENTIALS$)/;

export function twoEnvironments({ source, target }: TwoStores): Json[] {
  return [...environmentFor(source, 'source'), ...environmentFor(target, 'target')];
}

function environmentFor(store: RaftSnapshotStoreSpec, part: StorePart): Json[] {
  const prefix = variablePrefix(part);
  const given = (store.podTemplate?.env ?? []).filter(({ name }) => credential.test(name)) as readonly Variable[];
  const own = storeEnvironment(store) as unknown as readonly Variable[];
  const all = [
    { name: 'RAFTSMAN_STORE_ROOT', value: rootOf(part) },
    ...given.filter(({ name }) => !own.some((other) => other.name === name)),
    ...own,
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

export function twoMounts({ source, target }: TwoStores): Json[] {
  const of = (store: RaftSnapshotStoreSpec, part: StorePart) =>
    storeMounts(store, part === 'source').map(({ name, mountPath, ...rest }) => ({
      name: `${part}-${name}`,
      mountPath: join(rootOf(part), String(mountPath)),
      ...rest,
    }));
  return [...of(source, 'source'), ...of(target, 'target')];
}

export function twoVolumes({ source, target }: TwoStores): Json[] {
  const of = (store: RaftSnapshotStoreSpec, part: StorePart) =>
    storeVolumes(store, part === 'source').map(({ name, ...rest }) => ({ name: `${part}-${name}`, ...rest }));
  return [...of(source, 'source'), ...of(target, 'target')];
}

function rootOf(part: StorePart): string {
  return `/${part}`;
}

/** The settings that both stores have for their pods, without credentials. If they differ, the store that is written to wins. */
export function templateOfTwo({ source, target }: TwoStores): PodTemplate {
  const [under = {}, over = {}] = [source.podTemplate, target.podTemplate];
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

function joined<One extends object>(key: keyof One, first: readonly One[] = [], more: readonly One[] = []): One[] {
  return [...first, ...more.filter((one) => !first.some((other) => other[key] === one[key]))];
}
