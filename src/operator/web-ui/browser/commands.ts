/**
 * A command with its Copy button. Words in capitals, such as PREFIX, get a field, and nothing is copied until it is
 * filled in.
 */
import { html, type TemplateResult } from 'lit-html';
import { keyed } from 'lit-html/directives/keyed.js';
import { live } from 'lit-html/directives/live.js';
import { quoteWord } from '../../../base/quote-word.ts';
import { formatContextFlag } from '../../health/context-flag.ts';

/** The event for which the page is drawn again. */
export const FILLED = 'filled';

/** Names of Kubernetes have no capitals. */
const PLACEHOLDER = /((?<=[ =])[A-Z]{2,}(?:[/_][A-Z]+)*(?= |$)|(?<=")[A-Z]+_KEY(?="))/;
/** What the reader has typed. It stays while they choose another point. */
const values = new Map<string, string>();
let contextFlag = '';

/** A prefix or a size of one cluster is wrong for the next. */
export const forgetValues = (): void => values.clear();

/** A command that is copied from the page must reach the Kubernetes cluster that the page shows. */
export function setContext(context: string | undefined): void {
  contextFlag = formatContextFlag(context);
}

export function command(given: string): TemplateResult {
  const parts = given.split(PLACEHOLDER);
  const placeholders = parts.filter((_, at) => at % 2 === 1);
  const line =
    parts.map((part, at) => (at % 2 === 1 ? quoteWord(values.get(part) || part) : part)).join('') + contextFlag;
  const copy = async ({ currentTarget }: Event) => {
    const button = currentTarget as HTMLButtonElement;
    const frame = button.parentElement!;
    if (![...frame.querySelectorAll('input')].every((field) => field.reportValidity())) return;
    getSelection()?.selectAllChildren(frame.querySelector('code')!);
    // A page without TLS has no clipboard, unless it is on this machine. Then the line is selected at least.
    const isCopied = await navigator.clipboard?.writeText(line).then(
      () => true,
      () => false,
    );
    button.textContent = isCopied ? 'Copied' : 'Selected';
    setTimeout(() => button.replaceChildren('Copy'), 2_000);
  };
  // A browser would break a line at any hyphen, also inside a name or a flag.
  const words = line.split(/( )/).map((word) => (word === ' ' ? word : html`<span>${word}</span>`));
  // Another line gets another button, which has not copied it.
  return html`<div class="command"><code>${words}</code>${[...new Set(placeholders)].map(drawField)}${keyed(line, html`<button type="button" @click=${copy}>Copy</button>`)}</div>`;
}

function drawField(placeholder: string): TemplateResult {
  const fill = ({ target }: Event) => {
    values.set(placeholder, (target as HTMLInputElement).value);
    dispatchEvent(new Event(FILLED));
  };
  return html`<input required pattern=".*\\S.*" size="12" spellcheck="false" autocapitalize="off" aria-label=${placeholder} placeholder=${placeholder} .value=${live(values.get(placeholder) ?? '')} @input=${fill} />`;
}
