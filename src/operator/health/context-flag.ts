/** What keeps an advised command at the Kubernetes cluster that it is about. The browser runs this too. */

/** A shell reads it as one word. */
export const quoteWord = (word: string): string =>
  /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;

/** To be added to the end of a command. Empty without a context. */
export const formatContextFlag = (context: string | undefined): string =>
  context === undefined ? '' : ` --context=${quoteWord(context)}`;
