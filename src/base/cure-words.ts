/**
 * The words of cures that depend on the reader. The operator, its Jobs and `raftsman archive` share the code that reads
 * stores. In Kubernetes, the user edits a Secret or a spec. At a terminal, the user has a file and variables, and
 * perhaps no Kubernetes.
 */

const s3Secret = 'the Secret that spec.s3.credentialsSecret names';

const inKubernetes = {
  s3Secret,
  checkKeyId: `: check it in ${s3Secret}, and that it belongs to this server`,
  checkBothKeys: `: check both in ${s3Secret}`,
  renewKeys: `: renew them in ${s3Secret}, or use a key that does not expire`,
  checkIdentity: ': check the Secret, or the identity of the pod',
  sessionToken: 'the key that spec.s3.credentialsSecret.sessionTokenKey names',
  nameKeysAnd: 'name them in spec.s3.credentialsSecret, and ',
  giveS3Identity: ': name a Secret in spec.s3.credentialsSecret, or give the pods of the store a cloud identity',
  giveGcsIdentity: ': name a Secret in spec.gcs.credentialsSecret, or give the pods a workload identity',
  giveAzureIdentity:
    ': name a Secret in spec.azure.credentialsSecret, or give the pods a workload identity, by the label azure.workload.identity/use and a ServiceAccount with azure.workload.identity/client-id',
  nameAzureSecret: ': name their Secret in spec.azure.credentialsSecret',
  inPodEnv: ', in env of spec.podTemplate',
  andMount: ' and spec.podTemplate should mount',
  encryptionKeys:
    'the Secret that has it in spec.encryption of the RaftSnapshotStore, or its folder or file with --keys',
  restoreProduct: (product: string) =>
    `. Restore it into a running ${product}, by spec.target.cluster of a RaftRestore`,
  historyFields: 'clusterId in spec.source.moment or spec.source.newest, or with --cluster-id',
  historyField: 'clusterId or --cluster-id',
  listBackups:
    'kubectl raftsman snapshots lists the backups, and raftsman archive log (in the npm package) the changes in one',
  ownDns: 'the DNS of this Kubernetes',
  clusterDns: "the cluster's DNS",
  checkDns: "check the cluster's DNS, and that NetworkPolicies allow port 53",
  refuser: 'NetworkPolicy',
  dropper: 'NetworkPolicy or firewall',
};

/** `watched-store.ts` adds the cure for credentials here, since it knows where they came from. */
const atTerminal: typeof inKubernetes = {
  s3Secret: "the store's Secret",
  checkKeyId: '',
  checkBothKeys: '',
  renewKeys: '',
  checkIdentity: '',
  sessionToken: 'AWS_SESSION_TOKEN',
  nameKeysAnd: '',
  giveS3Identity: '',
  giveGcsIdentity: '',
  giveAzureIdentity: '',
  nameAzureSecret: '',
  inPodEnv: '',
  andMount: '',
  encryptionKeys: 'its folder or file with --keys',
  restoreProduct: () => '',
  historyFields: '--cluster-id',
  historyField: '--cluster-id',
  listBackups: 'raftsman archive list shows the backups, and raftsman archive log the changes in one',
  ownDns: 'the DNS of this machine',
  clusterDns: 'the DNS of this machine',
  checkDns: 'check the DNS of this machine, and that firewalls allow port 53',
  refuser: 'firewall',
  dropper: 'firewall',
};

/** A process has one kind of reader. It is a count because tests run several commands at once. */
let terminalCommands = 0;

/** Call it when the error happens. A constant of a module would keep the words for Kubernetes. */
export const cureWords = (): typeof inKubernetes => (terminalCommands > 0 ? atTerminal : inKubernetes);

/** Until this is disposed, cures have the words for a terminal. */
export function wordCuresForTerminal(): Disposable {
  terminalCommands++;
  return { [Symbol.dispose]: () => void terminalCommands-- };
}
