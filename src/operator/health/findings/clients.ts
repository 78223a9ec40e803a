/** Findings of certificates, users and clients. */

import { type AnyCluster, hibernates, isOwn } from '../../../api/cluster.ts';
import { REPORTED_FOR_MINUTES } from '../../../base/certificate-report.ts';
import { restartsForWatches } from '../../resources/clients/users-state.ts';
import { findAdvice } from '../../resources/conditions/advice.ts';
import { kubectlCommand, namedAs } from '../cluster-state.ts';
import { findWithStatus, quoteCondition } from './conditions.ts';
import { defineFinding, defineTrouble, NEEDS_YOU, NOTE } from './entry.ts';

export const certificatesFaulty = defineTrouble({
  id: 'CertificatesFaulty',
  weight: { ...NEEDS_YOU, followsOutage: false },
  manual: '[Certificates](connect.md#certificate-problems) are not in order.',
  find: (cluster: AnyCluster) =>
    quoteCondition(
      cluster,
      'Certificates are not in order',
      findWithStatus(cluster, 'CertificatesReady', 'False'),
      'describe',
    ),
});

export const usersFaulty = defineTrouble({
  id: 'UsersFaulty',
  weight: { ...NEEDS_YOU, followsOutage: false },
  manual: '[Users](clients.md#users-and-roles) are not in order.',
  find: (cluster: AnyCluster) =>
    quoteCondition(cluster, 'Users are not in order', findWithStatus(cluster, 'UsersReady', 'False'), 'describe'),
});

export const clientsRefused = defineTrouble({
  id: 'ClientsRefused',
  weight: NEEDS_YOU,
  manual:
    "Embedded members keep [refusing a client's certificate](connect.md#refused-certificates). It takes three refusals from one address. A member forgets an address after ten minutes, or when it accepts a connection from it. So behind a proxy, a good client can hide a refused one. A client that shows no certificate does not count.",
  find({ status }: AnyCluster) {
    const { refused = [] } = status?.clientCertificates ?? {};
    if (refused[0] === undefined) return undefined;
    const causes = [...Map.groupBy(refused, ({ reason }) => reason)].map(
      ([reason, refusals]) => `${refusals.map(({ address }) => address).join(', ')}: ${reason}`,
    );
    return {
      title: 'Members refuse client certificates',
      message: `${causes.join('; ')}. Find the client's pod, check its Secret, and restart it. This warning ends within ${REPORTED_FOR_MINUTES} minutes of the last refusal`,
      command: `kubectl get pods -A --field-selector status.podIP=${refused[0].address}`,
    };
  },
});

export const noClientReady = defineFinding({
  id: 'NoClientReady',
  // `status` and the web UI list each RaftClient with its reason.
  weight: { ...NOTE, place: 'none', check: 'clients', followsOutage: true },
  manual: 'It has [RaftClients](clients.md), and none is ready.',
  find(cluster: AnyCluster) {
    const { formed, clients: { total = 0, ready = 0 } = {} } = cluster.status ?? {};
    if (total === 0 || ready > 0 || !formed || hibernates(cluster)) return undefined;
    const message = 'applications may have no credentials that work';
    return { title: 'No RaftClient is ready', message, command: 'kubectl get raftclients -A' };
  },
});

export const certificatesEnd = defineFinding({
  id: 'CertificatesEnd',
  weight: { ...NOTE, place: 'clients' },
  manual:
    "A client's certificate ends within a week. Only embedded members report this, and they log its user and address.",
  find({ status }: AnyCluster) {
    const { expiringUsers = [] } = status?.clientCertificates ?? {};
    const message = `Connected with a certificate that ends within a week, or has ended: ${expiringUsers.join(', ')}. Restart those that do not read renewed files.`;
    return expiringUsers.length > 0 ? { title: 'Client certificates', message } : undefined;
  },
});

export const openWatches = defineFinding({
  id: 'OpenWatches',
  weight: { ...NOTE, place: 'clients' },
  manual: 'Members of etcd [have yet to restart](clients.md#changing-and-ending-rights).',
  find(cluster: AnyCluster) {
    const { pods = [], restarting = [] } = cluster.status?.openWatches ?? {};
    if (pods.length <= restarting.length || !isOwn(cluster)) return undefined;
    const when = restartsForWatches(cluster)
      ? 'The operator restarts them at most once an hour. To do it now:'
      : 'That interrupts a cluster of this size, so choose the time yourself:';
    return {
      title: 'Open watches',
      message: `A RaftClient has lost a right to read, but its watches continue until the members restart. ${when}`,
      command: kubectlCommand('rollout restart', 'StatefulSet', namedAs(cluster)),
    };
  },
});

export const rootPassword = defineFinding({
  id: 'RootPassword',
  weight: { ...NOTE, place: 'clients' },
  manual: "Root's Secret is [missing or wrong](clients.md#changing-roots-password).",
  find(cluster: AnyCluster) {
    const { words, steps: [first, ...steps] = [] } = findAdvice(cluster, 'UsersReady');
    return first && { title: "Root's password", message: `${words}:`, command: first.command, steps };
  },
});
