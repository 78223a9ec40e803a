/** Keeps one answer of the operator up to date, by asking again and again while the tab is seen. */
import { type ErrorBody, type PageAnswer, TOKEN_HEADER } from '../../screens/web-ui-answers.ts';

const RETRY_MS = 2_000;
const TIMEOUT_MS = 20_000;
/** The token stays in this tab, and goes when the tab is closed. */
const TOKEN = 'raftsman-token';

export const token = {
  get: () => sessionStorage.getItem(TOKEN),
  set: (value: string) => sessionStorage.setItem(TOKEN, value),
  forget: () => sessionStorage.removeItem(TOKEN),
};

export interface FeedFailure extends ErrorBody {
  /** 0: there was no answer. */
  readonly status: number;
}

export class Feed<T> {
  /** The last good one. It stays while the operator is away, so that people can go on reading. */
  answer: PageAnswer<T> | undefined;
  failure: FeedFailure | undefined;
  readonly #path: string;
  readonly #everyMs: number;
  readonly #changed: () => void;
  readonly #ended = new AbortController();
  #timer: number | undefined;
  #isAsking = false;

  constructor(path: string, everyMs: number, changed: () => void) {
    this.#path = path;
    this.#everyMs = everyMs;
    this.#changed = changed;
    document.addEventListener('visibilitychange', () => this.#ask(), { signal: this.#ended.signal });
    void this.#ask();
  }

  end(): void {
    this.#ended.abort();
    clearTimeout(this.#timer);
  }

  async #ask(): Promise<void> {
    if (this.#isAsking || (document.hidden && this.answer)) return;
    clearTimeout(this.#timer);
    this.#isAsking = true;
    const got = await this.#fetch();
    this.#isAsking = false;
    if (this.#ended.signal.aborted) return;
    this.failure = 'data' in got ? undefined : got;
    if ('data' in got) this.answer = got;
    else if (got.status === 401 || got.status === 404) this.answer = undefined;
    // Without a token, only the reader can change something.
    if (this.failure?.status !== 401)
      this.#timer = setTimeout(() => this.#ask(), this.failure ? RETRY_MS : this.#everyMs);
    this.#changed();
  }

  async #fetch(): Promise<PageAnswer<T> | FeedFailure> {
    const given = token.get();
    try {
      const response = await fetch(`api/${this.#path}`, {
        headers: given === null ? {} : { [TOKEN_HEADER]: given },
        signal: AbortSignal.timeout(TIMEOUT_MS),
      });
      const body = await response.json();
      return response.ok ? body : { status: response.status, message: String(body.message) };
    } catch {
      // The plugin itself answers if the operator is away. Only it serves the page below a path on this machine.
      const isPlugin = location.hostname === '127.0.0.1' && location.pathname !== '/';
      const ended = 'kubectl raftsman ui has ended. Type it again, and open its new address.';
      return { status: 0, message: isPlugin ? ended : 'The operator does not answer.' };
    }
  }
}
