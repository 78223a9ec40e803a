import { tmpdir } from 'node:os';
import { openNameless, withPlace } from '../archives/format/file.ts';
import { stateForms } from '../archives/state/state-forms.ts';
import type { StateHistory } from '../archives/state/state-history.ts';
import { writeAll } from '../base/durable-files.ts';
import type { RevisionTime } from '../base/revision-times.ts';
import type { Endpoint, Engine, OpenSnapshotOptions } from './engine.ts';
import { type AnyMemberOptions, ofAnyMember } from './snapshot-archive.ts';

export interface MemberState {
  readonly history: StateHistory;
  /** When the newest revision of the state was reached. */
  readonly reached: RevisionTime;
  close(): Promise<void>;
}

/** Gets a snapshot of any member, and keeps it in a temporary file to read its history. */
export function openMemberState(
  engine: Engine,
  endpoints: readonly Endpoint[],
  options: AnyMemberOptions & Pick<OpenSnapshotOptions, 'onSpooled'>,
): Promise<MemberState> {
  return ofAnyMember(engine, endpoints, options, async (endpoint) => {
    const snapshot = await engine.openSnapshot([endpoint], options);
    const folder = tmpdir();
    // An etcd's snapshot is in a file already.
    const own = snapshot.file === undefined ? await openNameless(folder) : undefined;
    const close = async () => {
      snapshot.close();
      await own?.close();
    };
    try {
      let bytes = 0;
      if (own)
        for await (const chunk of snapshot.chunks) {
          await writeAll(own, chunk);
          bytes += chunk.length;
          options.onSpooled?.(bytes, snapshot.sizeBytes);
        }
      const history = await stateForms[engine.type].openHistory(own ?? snapshot.file!);
      return { history, reached: { time: snapshot.begunAt, revision: snapshot.facts.revision }, close };
    } catch (error) {
      await close();
      throw withPlace(error, `the state of ${endpoint.url} in ${folder}`);
    }
  });
}
