/** The one way from the bytes that a user has saved, in a file or a Secret, to their text. */
import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';

/**
 * UTF-8, unless a byte order mark says otherwise: PowerShell saves the output of commands as UTF-16. Node's TextDecoder
 * does not follow that mark. Archives are encrypted with keys that were read in this way, so it must not change.
 */
export const decodeText = (bytes: Uint8Array): string => legacyHookDecode(bytes);
