/**
 * Where clients reach members. Apart from the names, because the port needs the code of all engines, which the plugin
 * does not load.
 */
import type { RaftCluster } from '../../../api/cluster.ts';
import { profileOf } from '../../../engines/register.ts';
import { avoidOddMembers } from '../members/odd-members.ts';
import { memberHost, memberNames, schemeOf } from '../names.ts';

/** By a member's stable host name, or by the IP address of its pod, without a Service in between. */
export function clientUrl(cluster: Pick<RaftCluster, 'spec'>, host: string): string {
  const { client } = profileOf(cluster.spec.engine.type).ports;
  return `${schemeOf(cluster)}://${host.includes(':') ? `[${host}]` : host}:${client}`;
}

/** The URLs of the present members that Jobs may read: more or fewer than spec asks for, while members come and go. */
export function clientUrls(cluster: RaftCluster): string[] {
  const { metadata, spec, status } = cluster;
  const { name, namespace = 'default' } = metadata;
  const members = memberNames(name, status?.size ?? spec.replicas);
  return avoidOddMembers(cluster, members).map((member) => clientUrl(cluster, memberHost(name, namespace, member)));
}
