/** The rule by which a store's histories and the operator's records both tell that an etcd was restored. */

/**
 * The backups from before a Kubernetes was first backed up. It continues all others: only a restore brings its ID into
 * another history, and that restore has left the ones in between on purpose. `earlier`: the newest first.
 */
export function listBeforeKubernetes<T>(
  id: string | undefined,
  earlier: readonly T[],
  readId: (item: T) => string | undefined,
): readonly T[] {
  return id ? earlier.slice(earlier.findLastIndex((item) => readId(item) === id) + 1) : earlier;
}
