/** Prints the demo's progress. Each step has a line, which shows its result at the end. */
import { performance } from 'node:perf_hooks';
import type { Progress } from '../kubernetes/progress.ts';

/** Says how far a step is. The last text is the step's result. */
export type Note = (text: string) => void;

export class StepError extends Error {
  override readonly name = 'StepError';
  constructor(step: string, cause: unknown) {
    super(`"${step}" failed: ${cause instanceof Error ? cause.message : String(cause)}`, { cause });
  }
}

export interface Screen {
  write(text: string): unknown;
  /** On a terminal, the line of a step changes until it is done. A log gets only the last state. */
  readonly isTTY?: boolean;
  readonly columns?: number;
}

export class Steps {
  readonly #screen: Screen;
  readonly #now: () => number;
  readonly #start: number;
  #last = 0;
  #current = '';

  constructor(screen: Screen = process.stdout, now = () => performance.now()) {
    this.#screen = screen;
    this.#now = now;
    this.#start = now();
  }

  /** Minutes and seconds since the beginning. */
  elapsed(): string {
    const seconds = Math.floor((this.#now() - this.#start) / 1000);
    return `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')}`;
  }

  #line(mark: string, text: string): void {
    this.#last = this.#now();
    this.#screen.write(`${this.#screen.isTTY ? '\r\u001b[K' : ''}${this.elapsed().padStart(5)}  ${mark} ${text}\n`);
  }

  #passing(text: string): void {
    this.#current = text;
    if (!this.#screen.isTTY) return;
    const line = `${this.elapsed().padStart(5)}  … ${text}`;
    // A wrapped line could not be replaced.
    this.#screen.write(`\r\u001b[K${line.slice(0, (this.#screen.columns || 80) - 1)}`);
  }

  async run<T>(title: string, work: (note: Note) => Promise<T>): Promise<T> {
    let last = title;
    this.#passing(title);
    // The time at the beginning of the line shows that the demo is running.
    const ticking = setInterval(() => this.#passing(this.#current), 1_000);
    try {
      const result = await work((text) => {
        last = text;
        this.#passing(text);
      });
      this.#line('✓', last);
      return result;
    } catch (cause) {
      this.#line('✗', title);
      throw new StepError(title, cause);
    } finally {
      clearInterval(ticking);
    }
  }

  /** Shows the progress of the local Kubernetes within a step. */
  readonly progress: Progress = {
    elapsed: () => (this.#now() - this.#start) / 1000,
    note: (text) => this.#line(' ', text),
    now: (text) => {
      if (!this.#screen.isTTY && this.#now() - this.#last >= 60_000) this.#line(' ', text);
      this.#passing(text);
    },
    step: (title, work, options) => {
      if (options?.begin) this.#line(' ', title);
      else this.#passing(title);
      return work();
    },
  };

  /** Prints text between two steps. */
  say(text: string): void {
    this.#screen.write(`${text}\n`);
  }
}
