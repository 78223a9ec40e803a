/**
 * `kubectl replace` writes the whole manifest into the record of the last apply, so the next apply would remove the
 * owners, and all that other programs have added. Without a record, it would remove nothing. So the old one follows.
 * `formatGet`: the command that prints the earlier object, with one more flag.
 */
export function formatReplace(
  formatGet: (flag: string) => string,
  manifest: '--for-replace' | '--clean',
  hasRecord: boolean,
): string {
  const replace = `${formatGet(manifest)} | kubectl replace -f -`;
  if (!hasRecord) return replace;
  return `${replace} && ${formatGet('--last-applied')} | kubectl apply set-last-applied --create-annotation -f -`;
}
