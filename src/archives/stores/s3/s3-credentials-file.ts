/** `~/.aws/credentials`. The SDK skips what it does not understand there, without a word. */

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { externalDataInterceptor, getHomeDir, getProfileName, loadSharedConfigFiles } from '@smithy/core/config';
import { bareText } from '../../../base/bare-text.ts';
import { decodeText } from '../../../base/saved-text.ts';
import type { Environment } from '../store.ts';

/** Hands the file to the SDK in the one spelling that it reads. Returns its path, if it exists. */
export async function loadCredentialsFile(env: Environment): Promise<string | undefined> {
  const path = (env['AWS_SHARED_CREDENTIALS_FILE'] || '~/.aws/credentials').replace(/^~\/(.*)/, (_, rest) =>
    join(getHomeDir(), rest),
  );
  const text = await readFile(path).then(decodeText, () => undefined);
  if (text === undefined) return undefined;
  // A command line needs its quotes.
  const respell = (_: string, name: string, value: string) =>
    `${name.toLowerCase()}=${/credential_process/i.test(name) ? value : bareText(value)}`;
  const lines = text.split(/\r\n?|\n/).map((line) => line.replace(/^(\s*\w+)\s*[=:](.*)/, respell));
  externalDataInterceptor.interceptFile(path, lines.join('\n'));
  return path;
}

/** The end of the sentence "there are no credentials". Empty if the profile has a key, or another way to get one. */
export async function describeLacking(path: string): Promise<string> {
  const name = getProfileName({});
  const profile = (await loadSharedConfigFiles()).credentialsFile[name];
  if (profile === undefined)
    return ` in ${path}, which has no keys under a line [${name}] (add it, or name another profile in AWS_PROFILE)`;
  if (Object.keys(profile).some((key) => /^(credential_process|role_arn|sso_)/.test(key))) return '';
  const missing = ['aws_access_key_id', 'aws_secret_access_key'].filter((key) => !profile[key]);
  return missing.length === 0 ? '' : ` in ${path}, whose profile [${name}] lacks ${missing.join(' and ')}`;
}
