/** What keeps an advised command at the Kubernetes cluster that it is about. The browser runs this too. */
import { quoteWord } from '../../base/quote-word.ts';

/** To be added to the end of a command. Empty without a context. */
export const formatContextFlag = (context: string | undefined): string =>
  context === undefined ? '' : ` --context=${quoteWord(context)}`;
