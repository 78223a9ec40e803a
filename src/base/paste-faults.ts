/**
 * What a wiki, a chat or a password manager does to YAML or JSON that is copied out of it. A parser's own message
 * would not name the cause.
 */

const FENCE = /^(```|~~~)[\w-]*\s*$/;
/** In the indentation, or as the space after a key or a dash. Within a value or a comment, it is the user's text. */
const NO_BREAK = /^[ -]*(?:[\w./-]+: *)?[\u00a0\u2007\u202f]/;
const BLOCK_START = /^(\s*)[^#]*[:-] +[|>][+\d-]*\s*$/;

export function findPasteFault(text: string): string | undefined {
  /** The indentation of the key whose value is the present block of text. */
  let block: number | undefined;
  for (const [at, line] of text.split('\n').entries()) {
    const indentation = line.search(/[^ ]|$/);
    if (block !== undefined && (indentation > block || line.trim() === '')) continue;
    block = BLOCK_START.test(line.slice(0, 512)) ? indentation : undefined;
    if (FENCE.test(line)) return `line ${at + 1} is a code fence of Markdown. Delete it, and the one at the other end`;
    if (NO_BREAK.test(line))
      return `line ${at + 1} has a no-break space, as text from a web page or a chat may have. Replace all of them with plain spaces`;
  }
  return undefined;
}
