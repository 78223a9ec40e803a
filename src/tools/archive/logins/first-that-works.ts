import type { TokenSource } from '../../../archives/stores/access-token.ts';
import { StoreError } from '../../../archives/stores/store.ts';

interface Login {
  readonly name: string;
  readonly tokens: TokenSource;
  /** `why`: what was wrong with the logins before it. */
  readonly onChosen: (why: string) => void;
}

/** The login that gives the first token also gives all later ones, so a command never changes its identity halfway. */
export function firstThatWorks(logins: readonly Login[]): TokenSource {
  let chosen: TokenSource | undefined;
  return async (options) => {
    if (chosen) return chosen(options);
    const failures: string[] = [];
    let cause: StoreError | undefined;
    for (const { name, tokens, onChosen } of logins) {
      try {
        const token = await tokens(options);
        if (!chosen) onChosen(failures.join('. '));
        chosen ??= tokens;
        return token;
      } catch (error) {
        if (!(error instanceof StoreError)) throw error;
        cause = error;
        failures.push(`${name}: ${error.message.replace(/\.$/, '')}`);
      }
    }
    throw new StoreError(cause?.code ?? 'STORE_ACCESS_DENIED', `no login works. ${failures.join('. ')}`, { cause });
  };
}
