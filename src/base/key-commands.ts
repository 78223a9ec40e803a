/**
 * The commands that add an encryption key to a Secret. Each is refused if the entry exists, so no advice ever
 * overwrites a key.
 */

/** The names of a Secret's entries. Undefined if the Secret does not exist. */
export type Entries = readonly string[] | undefined;

/** `wanted`, or that with a number, if the Secret has such an entry. */
export function findFreeId(wanted: string, entries: Entries): string {
  let id = wanted;
  for (let number = 2; entries?.includes(id); number++) id = `${wanted}-${number}`;
  return id;
}

/** `secret`: its name, perhaps with the flag for its namespace. */
export function newKeyIn(secret: string, entries: Entries, id: string): string {
  return entries === undefined
    ? `kubectl create secret generic ${secret} --from-literal=${id}="$(openssl rand -base64 32)"`
    : addEntry(secret, entries, id, `'"$(openssl rand -base64 32 | base64)"'`);
}

/** `value`: as in a Secret's `data`. A test for null passes only while the path does not exist. */
export function addEntry(secret: string, entries: readonly string[], id: string, value: string): string {
  const [path, added] = entries.length === 0 ? ['/data', `{"${id}":"${value}"}`] : [`/data/${id}`, `"${value}"`];
  return `kubectl patch secret ${secret} --type json -p '[{"op":"test","path":"${path}","value":null},{"op":"add","path":"${path}","value":${added}}]'`;
}
