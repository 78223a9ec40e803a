/** Recognizes a crash on a volume that has turned read-only. */
import type { Crash } from './profile.ts';

/** Such data may be good, whatever the member has concluded. A member with corrupt data would lose its disk. */
export function blameMount(crash: Crash): Crash {
  const isReadOnly = (crash.verdict ?? 'corrupt') === 'corrupt' && /read-only file system/.test(crash.text);
  return isReadOnly ? { text: crash.text, isReadOnly } : crash;
}
