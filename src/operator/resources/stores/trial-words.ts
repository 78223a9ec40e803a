/** What the trial of a store means for its users, in the condition `Ready` and in `check`. Pure. */
import type { StoreTrial } from '../../../api/store.ts';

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
