/** The last line that a container left. */

/** How many bytes of a log the kubelet keeps. */
const keptBytes = 2048;

/**
 * Returns the last line, and whether its beginning is there. Our own programs end with one line `CODE: message`, which
 * may quote other text. So a code counts only at the beginning of a whole line. Where the kubelet has cut off the
 * beginning, the line may begin within a quote.
 */
export function lastLine(message = ''): { readonly text: string; readonly isWhole: boolean } {
  const trimmed = message.trimEnd();
  const from = trimmed.lastIndexOf('\n') + 1;
  return { text: trimmed.slice(from), isWhole: from > 0 || Buffer.byteLength(message) < keptBytes };
}
