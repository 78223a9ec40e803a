/** Could kube-apiserver read every object of a moment with its encryption configuration? */
import { isUnderKey } from '../../../archives/kubernetes/decryption.ts';
import type { Providers, SecretsRule } from '../../../archives/kubernetes/encryption-config.ts';
import { decodeObject } from '../../../archives/kubernetes/stored-object.ts';
import { splitValue } from '../../../archives/kubernetes/value-form.ts';
import { mapKeysAt } from '../../../archives/state/records-at.ts';
import type { HistoryAtMoment } from '../history/open-source.ts';
import { refuseUnless, type Verdict } from './verdict.ts';

export interface EncryptionFile {
  /** Undefined if nothing names one. */
  readonly path: string | undefined;
  /** Replaces the advice to name a file, if that would not help. */
  readonly whyUnknown?: string | undefined;
  /** Undefined if the file does not exist. */
  readonly content: { readonly all: Providers; readonly secrets: SecretsRule } | undefined;
}

/** `key`: `provider:name` of the key that an object needs. */
type Outcome =
  { readonly kind: 'plain' | 'opened' | 'plainRefused' } | { readonly kind: 'kms' | 'closed'; readonly key: string };

const label = 'Secrets';
const MAX_NAMED = 5;

export async function checkEncryption(
  { history, revision }: HistoryAtMoment,
  prefix: string,
  { file, isAllowed }: { readonly file: EncryptionFile; readonly isAllowed: boolean },
  signal: AbortSignal,
): Promise<Verdict[]> {
  const isSecret = (key: string) => key.startsWith(`${prefix}secrets/`);
  const outcomes = await mapKeysAt(
    history,
    revision,
    (key) => key.startsWith(prefix),
    ({ key }, readValue) => judgeValue(key, readValue(), isSecret(key), file.content),
    signal,
  );
  const named = [...outcomes].map(([key, outcome]) => ({ name: key.slice(prefix.length), ...outcome }));
  const ofKind = (kind: Outcome['kind']) => named.filter((tried) => tried.kind === kind);
  const closed = ofKind('closed');
  const plainRefused = ofKind('plainRefused');
  const kms = ofKind('kms');
  const faults = [
    ...(closed.length > 0 ? [describeClosed(closed, file)] : []),
    ...(plainRefused.length > 0
      ? [
          `${describeSome(plainRefused)} not encrypted, and ${file.path} lacks the provider identity. Add it as the last one`,
        ]
      : []),
  ];
  const verdicts = faults.map((message) => refuseUnless(isAllowed, '--allow-unreadable', label, message));
  if (kms.length > 0) {
    const message = `${describeSome(kms)} encrypted by ${listKeys(kms)}. This command cannot judge a KMS: make sure that it runs, and still has its keys`;
    verdicts.push({ label, result: 'Warning', message });
  }
  if (verdicts.length > 0) return verdicts;
  const opened = ofKind('opened').length;
  const message =
    opened > 0 ? `${file.path} decrypts all ${opened} encrypted objects` : 'the backup has no encrypted object';
  return [{ label, result: 'Good', message }];
}

function judgeValue(
  key: string,
  value: Buffer,
  isSecret: boolean,
  content: EncryptionFile['content'],
): Outcome | undefined {
  if (splitValue(value).form !== 'encrypted')
    return isSecret ? { kind: content?.secrets.readsPlain === false ? 'plainRefused' : 'plain' } : undefined;
  const decryption = isSecret ? content?.secrets : content?.all;
  const stored = decodeObject(value, { key, decryption });
  if (stored.kind === 'object') return { kind: 'opened' };
  if (stored.kind !== 'encrypted') return { kind: 'closed', key: 'a key without a name' };
  // kube-apiserver asks only a KMS that its configuration names.
  const kind = stored.provider === 'kms' && decryption?.kms.includes(stored.keyName) ? 'kms' : 'closed';
  return { kind, key: `${stored.provider}:${stored.keyName}` };
}

type Named = readonly { readonly name: string; readonly key?: string }[];

const describeSome = (objects: Named): string =>
  objects.length === 1 ? `${objects[0]!.name} is` : `${objects.length} objects, such as ${objects[0]!.name}, are`;

function listKeys(objects: Named): string {
  const all = [...new Set(objects.map(({ key }) => key ?? ''))].sort((a, b) => a.length - b.length);
  const keys: string[] = [];
  for (const candidate of all)
    if (keys.length < MAX_NAMED && !keys.some((key) => isUnderKey(candidate, key))) keys.push(candidate);
  return keys.join(' and ');
}

function describeClosed(objects: Named, { path, content, whyUnknown }: EncryptionFile): string {
  const needs = `${describeSome(objects)} encrypted with ${listKeys(objects)}`;
  if (whyUnknown !== undefined) return `${needs}, and ${whyUnknown}`;
  if (path === undefined) return `${needs}, and no encryption configuration is known. Name it with --encryption-config`;
  if (content === undefined)
    return `${needs}, and ${path} does not exist. Put your saved file there, or name it with --encryption-config`;
  return `${needs}, which ${path} lacks, or has with another secret. kube-apiserver could not read that. Add the key from a file saved at that time`;
}
