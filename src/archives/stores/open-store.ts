import { byPlace } from '../../api/store.ts';
import { bareText } from '../../base/bare-text.ts';
import { cureWords } from '../../base/cure-words.ts';
import type { TokenSource } from './access-token.ts';
import { AzureStore } from './azure/azure.ts';
import { GcsStore } from './gcs/gcs.ts';
import { forbidChanges } from './read-only-store.ts';
import { S3Store } from './s3/s3.ts';
import { patience } from './s3/s3-exchange.ts';
import { type Environment, type S3Credentials, type Store, StoreError, type StoreSpec } from './store.ts';
import { credentialsIn } from './store-secret.ts';
import { VolumeStore } from './volume/volume.ts';

export interface OpenOptions {
  /** Variables with the credentials. Without any, the store uses the identity of this process. */
  readonly environment?: Environment;
  /** For Azure and Google: replaces the identity of this process. */
  readonly tokens?: TokenSource;
  /**
   * Reads the certificates that `spec.s3.ca` names. Undefined if they do not exist. Without this option, only public
   * CAs are trusted.
   */
  readonly authorities?: () => Promise<Uint8Array | undefined>;
  /** Where the volume of a `volume` store is mounted. Default `/store`. */
  readonly volumeMount?: string;
  /** The process runs in a pod that has just started (`remote-store.ts`). */
  readonly isNewPod?: boolean;
}

/** Opens without touching the store: `check` tells whether it is there. */
export function openStore(spec: StoreSpec, options: OpenOptions = {}): Store {
  const store = openPlace(spec, options);
  return spec.readOnly ? forbidChanges(store) : store;
}

function openPlace(spec: StoreSpec, options: OpenOptions): Store {
  const { namespace } = spec;
  const { environment = {}, authorities, isNewPod, tokens } = options;
  const waiting = { awayMs: patienceIn(environment), isNewPod };
  return byPlace(spec, {
    volume: ({ path, claimName }): Store =>
      new VolumeStore(options.volumeMount ?? '/store', path, namespace, claimName),
    azure: (azure) => new AzureStore(azure, environment, namespace, { ...waiting, tokens }),
    gcs: (gcs) => new GcsStore(gcs, environment, namespace, { ...waiting, tokens }),
    s3: (s3) => {
      const credentials = credentialsFrom(environment);
      return new S3Store(s3, { credentials, authorities, namespace, patience: { ...patience, ...waiting } });
    },
  });
}

/**
 * `RAFTSMAN_STORE_PATIENCE`: for how many seconds to wait for a server that has answered before, or that is overloaded.
 */
function patienceIn({ RAFTSMAN_STORE_PATIENCE: seconds }: Environment): number | undefined {
  if (seconds === undefined) return undefined;
  if (/^\d{1,6}$/.test(seconds)) return Number(seconds) * 1000;
  throw new StoreError('STORE_SPEC_INVALID', `RAFTSMAN_STORE_PATIENCE is "${seconds}": give a number of seconds`);
}

/** `AWS_ACCESS_KEY_ID` and its companions; undefined when they are not set. */
export function credentialsFrom(env: Environment): S3Credentials | undefined {
  const { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey } = credentialsIn(env, [
    'AWS_ACCESS_KEY_ID',
    'AWS_SECRET_ACCESS_KEY',
  ]);
  const sessionToken = bareText(env['AWS_SESSION_TOKEN']);
  if (accessKeyId === undefined && secretAccessKey === undefined) return undefined;
  if (!accessKeyId || !secretAccessKey) {
    const missing = accessKeyId ? 'AWS_SECRET_ACCESS_KEY' : 'AWS_ACCESS_KEY_ID';
    throw new StoreError('STORE_ACCESS_DENIED', `${missing} is not set: give both halves of the credentials, or none`);
  }
  // The id is sent in a header. Servers other than AWS let users choose it.
  refuseExtras('AWS_ACCESS_KEY_ID', accessKeyId, /\p{Cc}|[\u{100}-\u{10ffff}]/u);
  refuseExtras('AWS_SECRET_ACCESS_KEY', secretAccessKey, /\p{Cc}/u);
  return { accessKeyId, secretAccessKey, sessionToken: sessionToken || undefined };
}

/**
 * Refuses values that contain more than a key. A server would only say that it does not know them, and some cannot be
 * sent at all.
 */
function refuseExtras(name: string, value: string, extra: RegExp): void {
  if (value.includes('\ufffd'))
    throw new StoreError(
      'STORE_ACCESS_DENIED',
      `${name} is not text: in ${cureWords().s3Secret}, data takes Base64, and stringData the key as it is`,
    );
  if (!value.startsWith(`${name}=`) && !extra.test(value)) return;
  throw new StoreError(
    'STORE_ACCESS_DENIED',
    `${name} holds more than the key: put the key alone into ${cureWords().s3Secret}`,
  );
}
