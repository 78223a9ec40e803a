/** Finds the token where the product's own command finds it. */
import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { decodeText } from '../../base/saved-text.ts';
import { readNamed, refuse, type Variables } from './product-variables.ts';

/** `place`: where a user puts another one, for messages. */
export async function findToken(
  variables: Variables,
  signal: AbortSignal | undefined,
): Promise<{ readonly token: string | undefined; readonly place: string }> {
  const key = variables.product === 'Consul' ? 'HTTP_TOKEN' : 'TOKEN';
  const file = variables.product === 'Consul' ? variables.find('HTTP_TOKEN_FILE') : undefined;
  const inFile = file && (await readNamed(file)).trim();
  if (inFile) return { token: inFile, place: `the file that ${file.name} names` };
  const token =
    variables.find(key)?.value ?? (variables.product === 'Vault' ? await findLogin(variables, signal) : undefined);
  return { token, place: variables.name(key) };
}

/**
 * `vault login` gives its token to the token helper of its configuration, or else leaves it in the home folder or at
 * BAO_TOKEN_PATH.
 */
async function findLogin(variables: Variables, signal: AbortSignal | undefined): Promise<string | undefined> {
  const { isOpenBao, env } = variables;
  const inHome = (name: string) => env['HOME'] && join(env['HOME'], name);
  const read = async (path: string | undefined) =>
    path ? readFile(path).then(decodeText, () => undefined) : undefined;
  const configuration = variables.find('CONFIG_PATH')?.value ?? inHome(isOpenBao ? '.bao' : '.vault');
  const helper = findHelper((await read(configuration)) ?? '');
  if (helper === undefined)
    return read((isOpenBao ? variables.find('TOKEN_PATH')?.value : undefined) ?? inHome('.vault-token'));
  try {
    const running = promisify(execFile)(helper, ['get'], { env, signal });
    running.child.stdin?.end();
    return (await running).stdout;
  } catch (error) {
    const { stderr, code } = error as { readonly stderr?: string; readonly code?: string | number };
    throw refuse(
      `token_helper in ${configuration} names ${helper}, which has failed (${stderr?.trim() || code}): correct it, or set ${variables.name('TOKEN')}`,
    );
  }
}

/** The only setting of that file, in HCL or JSON. */
export function findHelper(configuration: string): string | undefined {
  const parts = configuration.matchAll(/\/\*[\s\S]*?\*\/|(?:#|\/\/).*|"?token_helper"?\s*[=:]\s*"((?:[^"\\]|\\.)*)"/g);
  return [...parts].findLast(([, path]) => path !== undefined)?.[1]?.replace(/\\(.)/g, '$1') || undefined;
}
