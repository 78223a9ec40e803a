/**
 * Reads the variables of `vault`, `bao`, `nomad` and `consul` as these commands do. One that cannot be honoured is
 * refused by name.
 */
import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { Product } from '../../api/external.ts';
import { EngineError } from '../../base/engine-error.ts';
import { decodeText } from '../../base/saved-text.ts';
import type { Given } from '../../engines/connection-credentials.ts';
import type { Terminal } from './terminal.ts';

/** A variable that is set, under the name that the user has typed. */
export interface Variable {
  readonly name: string;
  readonly value: string;
}

export const refuse = (message: string): EngineError => new EngineError('ENGINE_ENDPOINT_INVALID', message);

/**
 * The variables of one command. Their names are given without its prefix: ADDR stands for VAULT_ADDR, BAO_ADDR or
 * NOMAD_ADDR, HTTP_ADDR for CONSUL_HTTP_ADDR, and TOKEN for NOMAD_TOKEN.
 */
export class Variables {
  readonly product: Product;
  readonly isOpenBao: boolean;
  readonly env: Terminal['env'];
  readonly #prefixes: readonly string[];

  /** `isOpenBao`: the user has said so. */
  constructor(product: Product, isOpenBao: boolean, env: Terminal['env']) {
    this.product = product;
    this.env = env;
    const hasAddress = (prefix: string) => Boolean(env[`${prefix}ADDR`] || env[`${prefix}AGENT_ADDR`]);
    this.isOpenBao = product === 'Vault' && (isOpenBao || (hasAddress('BAO_') && !hasAddress('VAULT_')));
    // With an address of its own, OpenBao is another server, and its token is not for Vault.
    const mayBeOpenBao = product === 'Vault' && !hasAddress('BAO_');
    this.#prefixes = this.isOpenBao
      ? ['BAO_', 'VAULT_']
      : [`${product.toUpperCase()}_`, ...(mayBeOpenBao ? ['BAO_'] : [])];
  }

  /** The first of these that has a value. For `bao`, an empty variable of its own hides that of Vault. */
  find(...keys: readonly string[]): Variable | undefined {
    for (const key of keys) {
      const names = this.#prefixes.map((prefix) => `${prefix}${key}`);
      const name = names.find((name) => (this.isOpenBao ? this.env[name] !== undefined : this.env[name]));
      if (name !== undefined && this.env[name]) return { name, value: this.env[name] };
    }
    return undefined;
  }

  /** For messages. */
  name(key: string): string {
    return this.find(key)?.name ?? `${this.#prefixes[0]}${key}`;
  }

  /** As Go reads a boolean. */
  readFlag(key: string): boolean | undefined {
    const found = this.find(key);
    if (found === undefined) return undefined;
    if (/^(1|t|true|0|f|false)$/i.test(found.value)) return /^[1t]/i.test(found.value);
    throw refuse(`${found.name} is "${found.value}": use true or false`);
  }

  /**
   * The CA, and the client's certificate with its key. Only `bao` has BAO_CLIENT_CERT_BYTES and BAO_CLIENT_KEY_BYTES.
   */
  async readCertificates(): Promise<Given> {
    const { product, isOpenBao } = this;
    const ca = this.find('CACERT', 'CAPATH', ...(product === 'Vault' ? ['CACERT_BYTES'] : []));
    const [cert, key] = ['CLIENT_CERT', 'CLIENT_KEY'].map((suffix) =>
      this.find(suffix, ...(isOpenBao ? [`${suffix}_BYTES`] : [])),
    );
    if ((cert === undefined) !== (key === undefined))
      throw refuse(
        `${(cert ?? key)!.name} is set, and ${this.name(cert ? 'CLIENT_KEY' : 'CLIENT_CERT')} is not: set both`,
      );
    return {
      'ca.crt': ca && (await readPem(ca)),
      'tls.crt': cert && (await readPem(cert)),
      'tls.key': key && (await readPem(key)),
    };
  }
}

/** The file that a variable names. */
export function readNamed({ name, value }: Variable): Promise<string> {
  return readFile(value).then(decodeText, (error: unknown) => Promise.reject(unreadable({ name, value }, error)));
}

const unreadable = ({ name, value }: Variable, error: unknown) =>
  refuse(
    `${name} names ${value}, which cannot be read (${(error as NodeJS.ErrnoException).code}): correct or unset it`,
  );

async function readPem(variable: Variable): Promise<Buffer> {
  const { name, value } = variable;
  const pem = name.endsWith('_BYTES') ? value : await (name.endsWith('_CAPATH') ? readFolder : readNamed)(variable);
  if (pem.includes('-----BEGIN ')) return Buffer.from(pem);
  throw refuse(`${name} gives no certificate or key in PEM form, which begins with -----BEGIN: correct or unset it`);
}

/** All files in a folder and below it. */
async function readFolder(variable: Variable): Promise<string> {
  const { value: folder } = variable;
  try {
    const names = (await stat(folder)).isFile() ? [''] : await readdir(folder, { recursive: true });
    const texts: string[] = [];
    for (const path of names.map((name) => join(folder, name)))
      if ((await stat(path)).isFile()) texts.push(decodeText(await readFile(path)));
    return texts.join('\n');
  } catch (error) {
    throw unreadable(variable, error);
  }
}
