/** What the trial of a store means for its users, in the condition `Ready` and in `check`. */
import type { StoreTrial } from '../../../api/store.ts';
import { expireCommand } from './expired-snapshots.ts';

const faults = {
  Saves: 'its trial has failed, so snapshots will probably fail',
  LargeSaves: 'an upload in parts has failed, so snapshots over 8 MiB will fail',
  Unfinished: 'an upload of 8 MiB did not finish in its trial',
} as const;

export const describeFault = ({ fault, message }: Partial<StoreTrial>): string | undefined =>
  fault && `${faults[fault]}: ${message}`;

export const describeVersions = ({ keepsVersions }: Partial<StoreTrial>): string | undefined =>
  keepsVersions
    ? 'it keeps deleted archives as versions, which cost money until a lifecycle rule expires them'
    : undefined;

export const FULL_WITH_VERSIONS =
  'the bucket keeps deleted archives as versions, so deleting frees nothing: add a lifecycle rule that expires old versions, or raise its quota';

/** Adds the cure for a full store to the message of an error with this code. */
export function withFullStoreCure(
  message: string,
  code: string | undefined,
  { namespace, trial }: { readonly namespace: string | undefined; readonly trial: StoreTrial | undefined },
): string {
  if (code !== 'STORE_FULL') return message;
  const cure = trial?.keepsVersions
    ? `But ${FULL_WITH_VERSIONS}`
    : `"${expireCommand(namespace)}" deletes a snapshot with its archive`;
  return `${message.replace(/\.$/, '')}. ${cure}`;
}
