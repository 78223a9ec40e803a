/** Verifies an archive, or a snapshot of another tool, and keeps its state in a temporary file to read its history. */
import type { FileHandle } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import type { EngineType } from '../../api/engine.ts';
import { writeAll } from '../../base/durable-files.ts';
import { expectArchive, expectEngine, timesIn } from '../format/check.ts';
import { openNameless, withPlace } from '../format/file.ts';
import { joinTimes, type RevisionTimes } from '../format/revision-times.ts';
import type { ArchiveSummary, Keys } from '../format/types.ts';
import type { Store } from '../stores/store.ts';
import type { MomentPlan } from './plan-moment.ts';
import { stateForms } from './state-forms.ts';
import type { StateHistory } from './state-history.ts';
import { detectForm, verifyAnyForm } from './verify-any-form.ts';

export interface OpenedHistory {
  readonly history: StateHistory;
  readonly times: RevisionTimes;
  readonly summary: ArchiveSummary;
  /** The state of the archive. */
  readonly file: FileHandle;
  close(): Promise<void>;
}

export interface HistoryOptions {
  /** For archives that are encrypted. */
  readonly keys?: Keys | undefined;
  readonly signal: AbortSignal;
  /** The engine that the data will be restored into. Without it they are only looked at, and the summary has no checksum. */
  readonly restoreInto?: string;
  /** For reading some keys of an archive that is named by its checksum: the summary has that, and the keys are not hashed. */
  readonly checksumOnly?: boolean;
}

/** Reads the objects of a plan. `onProgress` gets how many of their bytes were read, and how many they have. */
export async function openHistory(
  store: Pick<Store, 'get'>,
  { objects: [key], samples }: MomentPlan,
  { onProgress, ...options }: HistoryOptions & { readonly onProgress?: (bytes: number, totalBytes: number) => void },
): Promise<OpenedHistory> {
  const { sizeBytes, chunks } = await store.get(key, { signal: options.signal });
  onProgress?.(0, sizeBytes);
  const opened = await unpackHistory(chunks, options, (bytes) => onProgress?.(bytes, sizeBytes));
  if (samples === undefined) return opened;
  const { clusterId } = expectEngine(opened.summary.meta, 'Etcd');
  const own = samples.filter((one) => one.clusterId === clusterId);
  return { ...opened, times: joinTimes([...own, ...opened.times], opened.history.newest) };
}

/** The same for one archive that is in no store. */
export async function unpackHistory(
  source: AsyncIterable<Uint8Array>,
  { keys, signal, restoreInto, checksumOnly = false }: HistoryOptions,
  onBytes?: (bytes: number) => void,
): Promise<OpenedHistory> {
  const folder = tmpdir();
  const file = await openNameless(folder);
  const isForRestore = restoreInto !== undefined;
  try {
    const { form, whole } = await detectForm(source);
    const summary = await verifyAnyForm(whole, {
      keys,
      signal,
      folder,
      spool: () => file,
      onState: (chunk) => writeAll(file, chunk),
      onProgress: ({ bytes }) => onBytes?.(bytes),
      checksum: isForRestore || checksumOnly,
      // A snapshot of another tool has no hash of its keys to compare with.
      digest: !checksumOnly && (isForRestore || form === undefined),
    });
    expectArchive(summary, { engine: restoreInto });
    const { engine } = expectEngine(summary.meta, restoreInto ?? 'Etcd');
    const history = await stateForms[engine as EngineType].openHistory(file);
    return { history, times: timesIn(summary.meta), summary, file, close: () => file.close() };
  } catch (error) {
    await file.close();
    throw withPlace(error, `the state of the archive in ${folder}`);
  }
}
