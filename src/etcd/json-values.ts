/** Splits text that arrives in pieces into JSON values: a body may hold many requests, and go on for hours. */

const quote = 0x22;
const backslash = 0x5c;
const isOpening = (code: number): boolean => code === 0x7b || code === 0x5b;
const isClosing = (code: number): boolean => code === 0x7d || code === 0x5d;
const isSpace = (code: number): boolean => code === 0x20 || (code >= 0x09 && code <= 0x0d);

export class JsonValues {
  #text = '';
  /** Where in the text to go on. */
  #at = 0;
  #depth = 0;
  #inString = false;

  /** Characters that are no complete value yet. */
  get pending(): number {
    return this.#text.length;
  }

  /**
   * Returns the values that are complete now, as text. A value that is neither an object nor an array ends at the next
   * space, object or array.
   */
  push(text: string): string[] {
    this.#text += text;
    const found: string[] = [];
    let start = 0;
    const cut = (end: number): void => {
      const value = this.#text.slice(start, end).trim();
      if (value !== '') found.push(value);
      start = end;
    };
    for (; this.#at < this.#text.length; this.#at++) {
      const code = this.#text.charCodeAt(this.#at);
      if (this.#inString) {
        if (code === backslash) this.#at++;
        else if (code === quote) this.#inString = false;
      } else if (code === quote) this.#inString = true;
      else if (isOpening(code)) {
        if (this.#depth === 0) cut(this.#at);
        this.#depth++;
      } else if (isClosing(code)) {
        this.#depth--;
        if (this.#depth <= 0) {
          this.#depth = 0;
          cut(this.#at + 1);
        }
      } else if (this.#depth === 0 && isSpace(code)) cut(this.#at);
    }
    this.#text = this.#text.slice(start);
    this.#at -= start;
    return found;
  }

  /** To be called at the end of the text. Returns the last value, or the beginning of an incomplete one. */
  end(): string | undefined {
    const rest = this.#text.trim();
    this.#text = '';
    return rest === '' ? undefined : rest;
  }
}
