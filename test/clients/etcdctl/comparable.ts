/** Removes from the output of two clusters what always differs: IDs, addresses, terms and times. */
import type { TestCluster } from '../../member/members.ts';
import type { Said } from './terminal.ts';

/** IDs of members, clusters and leases, in decimal or hexadecimal. Short ones have blanks before them. */
const longId = /(?<= ) *\b[0-9a-f]{13,16}\b|\b(?:\d{17,20}|[0-9a-f]{13,16})\b/g;

const moments: readonly (readonly [RegExp, string])[] = [
  [/("raft_?term" ?: ?)\d+/gi, '$1<term>'],
  [/("raft(?:Applied)?Index" ?: ?)\d+/gi, '$1<index>'],
  [/(took = |Took" ?: ?"?|took ?)[\d.]+(?:[µmn]?s)/gi, '$1<time>'],
  [/remaining\(\d+s\)/g, 'remaining(<time>)'],
  [/("ttl" ?: ?)\d+(?=,"granted-ttl")/g, '$1<time>'],
  [/("dbSize\w*" ?: ?)\d+/gi, '$1<size>'],
];

/**
 * Replaces each ID by a name, in the order in which the IDs occur. So it can still be compared whether two IDs are
 * equal.
 */
export function comparable(transcript: readonly Said[], { members, folder }: TestCluster): readonly Said[] {
  const names = new Map<string, string>();
  const nameOf = (text: string): string => {
    const id = /^\d{17,}$/.test(text) ? BigInt(text).toString(16) : text.replace(/^[ 0]+/, '');
    if (!names.has(id)) names.set(id, `<id ${names.size + 1}>`);
    return names.get(id)!;
  };
  const clean = (text: string): string => {
    let result = text.replaceAll(folder, '<folder>');
    for (const { name, clientUrl, peerUrl } of members) {
      for (const [url, kind] of [
        [clientUrl, 'client'],
        [peerUrl, 'peer'],
      ] as const)
        result = result.replaceAll(url, `<${name} ${kind}>`).replaceAll(new URL(url).host, `<${name} ${kind}>`);
    }
    for (const [pattern, to] of moments) result = result.replace(pattern, to);
    return result.replace(longId, nameOf);
  };
  return transcript.map((said) => ({
    ...said,
    command: clean(said.command),
    output: clean(said.output),
    error: clean(said.error),
  }));
}
