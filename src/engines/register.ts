/**
 * The register of engines: the only file that knows them all. A new engine needs a folder beside `embedded` and `etcd`,
 * its name in `api/engine.ts`, and its entries here and in `state-forms.ts`.
 */
import type { EngineType } from '../api/engine.ts';
import { EmbeddedEngine } from './embedded/embedded-engine.ts';
import { embeddedProfile } from './embedded/embedded-profile.ts';
import { type Engine, unknownEngine } from './engine.ts';
import { EtcdEngine } from './etcd/etcd-engine.ts';
import { etcdProfile } from './etcd/etcd-profile.ts';
import type { EngineProfile } from './profile.ts';

export interface Registration {
  /** What its members run. */
  readonly profile: EngineProfile;
  /** Makes an engine, which sends requests to its members. */
  open(): Engine;
}

export const engines: Readonly<Record<EngineType, Registration>> = {
  Embedded: { profile: embeddedProfile, open: () => new EmbeddedEngine() },
  Etcd: { profile: etcdProfile, open: () => new EtcdEngine() },
};

export function profileOf(type: EngineType): EngineProfile {
  return engines[type].profile;
}

/** `ENGINE_UNKNOWN` for a type that this version does not know. */
export function openEngine(type: string): Engine {
  if (!Object.hasOwn(engines, type)) throw unknownEngine(type, Object.keys(engines));
  return engines[type as EngineType].open();
}
