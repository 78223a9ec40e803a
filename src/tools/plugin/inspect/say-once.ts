/** Messages quote each other, and several objects may have the same one. A screen says each sentence once. */

/** Shorter phrases are quicker to read again than to look up. */
const MIN_WORDS = 7;
const ABOVE = 'as above';

const countOpenBrackets = (words: string) => words.split('(').length - words.split(')').length;

/** The function gives each text of a screen, from the top, without the sentences that an earlier text had. */
export function sayOnce(): (text: string) => string {
  const said = new Set<string>();
  return (text) => {
    const kept: { words: string; end: string }[] = [];
    for (const [, words = '', after = ''] of text.matchAll(/(.+?)(\)?[.:;] |\)?[.:]?$)/gs)) {
      const isClosedAfter = countOpenBrackets(words) > 0 && after.startsWith(')');
      const [sentence, end] = isClosedAfter ? [`${words})`, after.slice(1)] : [words, after];
      const gist = sentence.toLowerCase();
      const isRepeat = said.has(gist) && sentence.split(' ').length >= MIN_WORDS && countOpenBrackets(sentence) === 0;
      said.add(gist);
      if (isRepeat && kept.at(-1)?.words === ABOVE) kept.pop();
      kept.push({ words: isRepeat ? ABOVE : sentence, end });
    }
    return kept
      .map(({ words, end }, at) => (words === ABOVE && kept[at - 1]?.end === '. ' ? 'As above' : words) + end)
      .join('');
  };
}
