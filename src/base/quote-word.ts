/**
 * So that a shell reads it as one word. Characters that a terminal would act on are written as bash and zsh take them.
 * The browser runs this too.
 */
export function quoteWord(word: string): string {
  if (/^[\w@%+=:,./-]+$/.test(word)) return word;
  if (!/\p{C}/u.test(word)) return `'${word.replaceAll("'", "'\\''")}'`;
  const toHex = (character: string) =>
    Array.from(new TextEncoder().encode(character), (byte) => `\\x${byte.toString(16).padStart(2, '0')}`).join('');
  return `$'${word.replace(/[\p{C}'\\]/gu, toHex)}'`;
}
