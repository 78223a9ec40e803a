/**
 * The part of a failed container's log that the kubelet keeps (`FallbackToLogsOnError`): 80 lines, and at most 2048
 * bytes.
 */
export function kept(log: string): string {
  return Buffer.from(log.split('\n').slice(-81).join('\n')).subarray(-2048).toString();
}
