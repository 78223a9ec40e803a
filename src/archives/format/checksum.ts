/**
 * The SHA-256 of an archive's compressed bytes has two spellings. HashiCorp's tools and our Jobs write `sha-256=` and
 * Base64 (NS-05). sha256sum, the API and everything within the operator write hex. The command line prints `sha-256=`
 * and hex.
 */

export function checksumOf(sha256: Uint8Array): string {
  return `sha-256=${Buffer.from(sha256).toString('base64')}`;
}

export function inHex(checksum: string): string {
  const [, base64, hex] = /^sha-256=(?:([A-Za-z0-9+/]{43}=)|([0-9a-f]{64}))$/.exec(checksum) ?? [];
  return base64 === undefined ? (hex ?? checksum) : Buffer.from(base64, 'base64').toString('hex');
}

export function inBase64(checksum: string): string {
  const hex = /^(?:sha-256=)?([0-9a-f]{64})$/.exec(checksum)?.[1];
  return hex === undefined ? checksum : checksumOf(Buffer.from(hex, 'hex'));
}
