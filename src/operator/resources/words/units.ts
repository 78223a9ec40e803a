/** `1 key`, `2 keys`. */
export function counted(count: number, what: string): string {
  return `${count} ${what}${count === 1 ? '' : 's'}`;
}

export const entries = (count: number): string => (count === 1 ? '1 entry' : `${count} entries`);

/**
 * What an archive holds: `revision 7, 2 keys`, or for Vault, Nomad and Consul `index 41, 33 entries`. Empty if that is
 * unknown.
 */
export function describeContents({
  revision,
  index,
  keys,
}: Partial<Record<'revision' | 'index' | 'keys', number>>): string {
  if (keys === undefined) return '';
  return revision === undefined ? `index ${index}, ${entries(keys)}` : `revision ${revision}, ${counted(keys, 'key')}`;
}

/** A member by its ID. That is hexadecimal, except in the output of `etcdctl alarm list`. */
export function listedMember(id: string): string {
  return /^[0-9a-f]+$/.test(id) ? `member ${id} (memberID:${BigInt(`0x${id}`)} in etcdctl alarm list)` : `member ${id}`;
}

/** In a unit that people can read: `12.5 MiB`. */
export function formatSize(bytes: number): string {
  if (bytes === 1) return '1 byte';
  const units = ['bytes', 'KiB', 'MiB', 'GiB', 'TiB'];
  let unit = 0;
  let value = bytes;
  while (value >= 1024 && unit < units.length - 1) {
    value /= 1024;
    unit++;
  }
  return `${unit === 0 ? value : value.toFixed(1)} ${units[unit]}`;
}
