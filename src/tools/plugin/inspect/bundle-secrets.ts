/** Removes from a support bundle what may be a password. In doubt it removes too much. */
import type { KubeObject } from '../../../kube/objects.ts';

const REMOVED = '(removed)';

/** How the name of a secret value ends. A name such as tokenKey or password-file only says where the value is. */
const SECRET = '(?:passw(?:or)?d|passphrase|token|(?:api|access|account|secret)[-_]?key|(?:client|api)[-_]?secret)';
const secretName = new RegExp(`${SECRET}$`, 'i');
const secretFlag = new RegExp(`^(--?[\\w.-]*${SECRET})(=.*)?$`, 'is');
/** Annotations in which kubectl and other tools repeat the whole manifest. */
const repeatsManifest = /\/(last-applied(-configuration)?|applied|original)$/;

/** A character of an address in a line of text, which may be JSON. */
const IN_ADDRESS = '(?!"[,:}\\]])\\S';
const inText: readonly RegExp[] = [
  // A user and password, up to the last @ before the path.
  new RegExp(`(?<=://)(?:(?!/)${IN_ADDRESS}){1,8192}(?=@)`, 'g'),
  // The same with a slash in the password. What follows the colon is no port.
  new RegExp(`(?<=://)[^\\s/:@"[]{0,256}:(?!\\d+(?![\\w@]))(?:${IN_ADDRESS}){1,8192}(?=@)`, 'g'),
  // The signatures of S3, Azure and Google in an address.
  /(?<=(?:[?&]|\\u0026)(?:sig|[\w-]{0,16}(?:signature|credential))=)[^\s&"]+/gi,
  new RegExp(`(?<=${SECRET}=)(?:"[^"\\n]*"|'[^'\\n]*'|(?:${IN_ADDRESS})+)`, 'gi'),
  new RegExp(`(?<=${SECRET}": ?")(?:\\\\.|[^"\\\\\\n])+`, 'gi'),
  new RegExp(`(?<=^[ \\t]{0,32}[\\w.-]{0,64}${SECRET}: )\\S.*`, 'gim'),
  /(?<=authorization\W{1,6}(?:bearer|basic) )[\w.~+/=-]+/gi,
  /(?<=PRIVATE KEY-----)(?=\s|\\n)[^-]+(?=-----END)/g,
];

/** For logs, events and other text. */
export const withoutPasswords = (text: string): string =>
  inText.reduce((left, secret) => left.replace(secret, REMOVED), text);

/** Without what may be secret in an object, and without what only takes room. */
export const withoutSecrets = (objects: readonly KubeObject[]): unknown[] => JSON.parse(JSON.stringify(objects, clean));

function clean(this: unknown, field: string, value: unknown): unknown {
  if (field === 'managedFields' || repeatsManifest.test(field)) return undefined;
  if (Array.isArray(value) && (field === 'env' || field === 'httpHeaders'))
    return value.map((named) => (named?.value === undefined ? named : { ...named, value: REMOVED }));
  if (typeof value !== 'string') return value;
  const before = Array.isArray(this) ? secretFlag.exec(String(this[Number(field) - 1])) : null;
  if (secretName.test(field) || (before && before[2] === undefined && !value.startsWith('--'))) return REMOVED;
  const flag = secretFlag.exec(value);
  if (flag?.[2] !== undefined) return `${flag[1]}=${REMOVED}`;
  // Here the address ends with the value, so its password may have any character, and its scheme may be forgotten.
  const withUser = /^((?:--?[\w.-]+=)?[a-z][a-z\d+.-]*:\/\/|--prometheus=)(?=[^/]*[:@]).*@/is;
  return cleanJson(value) ?? withoutPasswords(value.replace(withUser, `$1${REMOVED}@`));
}

/** An annotation may hold a part of a manifest. Undefined if the text is no JSON. */
function cleanJson(text: string): string | undefined {
  try {
    return /^\s*[{[]/.test(text) ? JSON.stringify(JSON.parse(text), clean) : undefined;
  } catch {
    return undefined;
  }
}
