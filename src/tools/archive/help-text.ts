/**
 * Not in one file with the flags: this text needs the engines, whose schemas take longer to load than a small archive
 * takes to read.
 */
import { engineTypes } from '../../api/engine.ts';
import { lastByDefault } from './archive-flags.ts';
import { takesFlag, type Verb } from './flag-table.ts';

const verbs: Readonly<Record<Verb, { readonly usage: readonly string[]; readonly help: string }>> = {
  save: {
    usage: [
      'raftsman archive save    --endpoints URL[,URL...] FILE',
      'raftsman archive save    --endpoints URL[,URL...] --store store.yaml --cluster NAMESPACE/NAME',
      'raftsman archive save    --engine Vault|OpenBao|Nomad|Consul [--stale] FILE',
    ],
    help: `  save      take a snapshot of a cluster, and write it to a new archive. With --store and --cluster, it chooses a key that
            restores of that cluster find`,
  },
  inspect: {
    usage: ['raftsman archive inspect FILE'],
    help: `  inspect   verify an archive, and describe it as JSON`,
  },
  verify: {
    usage: ['raftsman archive verify  FILE'],
    help: `  verify    verify an archive. The exit status is the result`,
  },
  list: {
    usage: ['raftsman archive list    --store store.yaml [--namespace NAME] [--cluster NAME] [--last N] [-o json]'],
    help: `  list      list the archives in a store, the newest last, and show how to restore one. Then the archived changes:
            their moments and gaps. Nothing is verified`,
  },
  log: {
    usage: [
      'raftsman archive log     FILE [WHAT] [--since WHEN] [--until WHEN] [--what put,delete] [--diff] [-o json]',
    ],
    help: `  log       list the changes in an archive since the last compaction, the newest last: when keys were put and deleted. With
            --cluster, these are the newest archive of that cluster and the archived changes behind it, and --since goes further
            back. With --endpoints, it is a snapshot that a running cluster sends.
            Each change was made after the TIME beside it. With > it may have been made much later.
            --diff shows the changed lines, and for one object the command that undoes the last change`,
  },
  get: {
    usage: ['raftsman archive get     FILE [WHAT] [--at WHEN] [-o yaml|json|value] [--clean|--for-replace]'],
    help: `  get       list the keys or objects of a moment, or print them. Lists hide the values of Secrets`,
  },
  diff: {
    usage: ['raftsman archive diff    FILE [WHAT] --since WHEN [--until WHEN] [-o yaml|json]'],
    help: `  diff      list what was added, changed and deleted between two moments. -o yaml shows it line by line, and hides Secrets`,
  },
  usage: {
    usage: ['raftsman archive usage   FILE [--prefix KEY] [--at WHEN] [-o json]'],
    help: `  usage     show what fills the database: bytes, keys and writes by prefix, or by kind and namespace. No value is shown`,
  },
  'put-back': {
    usage: ['raftsman archive put-back FILE WHAT [--at WHEN] [--mode MODE] --into URL[,URL...] [--yes]'],
    help: `  put-back  write keys or deleted objects of a moment into a running cluster. Without --yes, it only shows what it would write`,
  },
  export: {
    usage: ['raftsman archive export  FILE [--at WHEN] --to FILE'],
    help: `  export    write a moment as a snapshot file of etcd, for etcdutl snapshot restore, k3s or Talos`,
  },
  'restore-kubeadm': {
    usage: ['raftsman archive restore-kubeadm FILE [--at WHEN] [--yes]'],
    help: `  restore-kubeadm  as root on a control plane node, replace the data of its etcd with a moment, and start Kubernetes again. Without
            --yes, it only checks that the moment builds, that every Secret decrypts and that the CA is the backup's`,
  },
  'delete-changes': {
    usage: ['raftsman archive delete-changes --store store.yaml --cluster NAMESPACE/NAME [--force] [--yes]'],
    help: `  delete-changes   verify the last moment of each history, and delete the archived changes that it does not need. Snapshots
            stay. Without --yes, it only shows what it would delete`,
  },
  convert: {
    usage: ['raftsman archive convert SOURCE FILE'],
    help: `  convert   make an archive of a snapshot that another program took. SOURCE is one of:
              etcd        a file of etcdctl snapshot save, from etcd or from Raftsman's own engine, also as etcd-druid, k3s,
                          RKE2 and kops store it (gzip, zlib, lzw, zip, zstd); or the data folder of an etcd that is stopped.
                          A cluster can be restored from the archive
              goraft      a .ss file, or a folder of them, of which the newest is used
              hashicorp   a folder with meta.json and state.bin from the file store of hashicorp/raft, or a folder of them, of
                          which the newest good one is used
              snap        a .snap file of Consul, Nomad or another program. One of Vault is only encrypted or decrypted
            Index, term, configuration and state do not change. Archives from the last three kinds can be verified and
            stored, and HashiCorp's programs can read them, but no cluster of etcd can be restored from them.`,
  },
};

const sources = `To read or write an archive in a store, use --store store.yaml --key KEY instead of FILE. log, get, diff, usage and put-back also read
--store store.yaml --cluster NAMESPACE/NAME (its snapshots and archived changes), and
--endpoints URL[,URL...] or --local (a running cluster). export and restore-kubeadm read --store and --cluster too.`;

const words = `WHAT is KEY..., or --prefix KEY. For objects of Kubernetes, it is KIND[,KIND] or KIND/NAME..., or --in NAMESPACE, or both.
WHEN is a revision, a time such as 2026-12-21T18:00:00Z or "14:03 Europe/Berlin", or 30m, 2h or 1d for a time ago. get, diff
and put-back also take before-deletion: the moment before the last deletion of the one KEY, KIND/NAME or NAMESPACE. They,
export and restore-kubeadm take last: the newest moment, without writes that a restore has given up.`;

const others = `inspect, verify, log, get, diff, usage, put-back, export and restore-kubeadm also accept snapshots of etcd that were not converted.
inspect and verify also accept an object of archived changes.`;

/** By the first flag that each explains. */
const flags = {
  endpoints: `  --endpoints URL[,URL...]   the URLs of the members for clients. The first one that sends a whole snapshot is used`,
  local: `  --local                    instead of --endpoints: the etcd of this node, of kubeadm, k3s or RKE2. It needs root. For put-back, it
                             also stands for --into local and --at before-deletion`,
  cluster: `  --cluster NAME             save: the name of the cluster, which is stored in the archive. With --store,
                             write NAMESPACE/NAME. list: only archives of this cluster`,
  'cluster-id': `  --cluster-id ID            one of several histories under the name in --cluster, such as that of a lost cluster that was
                             created again. A command that needs it lists the IDs`,
  engine: `  --engine TYPE              the engine of the members, ${engineTypes.join(' or ')} (default: detected). For Etcd, state.bin in the
                             archive is the file that etcdctl snapshot save writes
                             save also takes Vault, OpenBao, Nomad and Consul. The archive is the file that their own commands
                             write. Address, token and certificates come from their variables, such as VAULT_ADDR, BAO_TOKEN,
                             VAULT_CACERT, NOMAD_REGION and CONSUL_HTTP_TOKEN`,
  stale: `  --stale                    save, for Nomad and Consul: take the data that the server has, also without a leader. They may lack
                             the newest writes`,
  'tls-dir': `  --tls-dir FOLDER           the folder with tls.crt, tls.key and ca.crt, for https URLs. Also that of kubeadm
                             (/etc/kubernetes/pki/etcd), k3s or RKE2 (server/tls/etcd)`,
  user: `  --user NAME[:PASSWORD]     the user of the members. The password may be in ETCDCTL_PASSWORD instead`,
  compression: `  --compression FORM         save, convert: zstd, or gzip, which HashiCorp's programs can read too (default: that of the store,
                             or gzip for a name with .gz. Otherwise zstd for etcd's keys, and gzip for other data)`,
  keys: `  --keys PATH                the keys of encrypted archives: a folder with one file for each key, named after the key's ID, a
                             single key file, or the manifest of their Secret. save encrypts with them. (default: the Secret that
                             the store names, if --store has it too)`,
  'key-id': `  --key-id ID                save, convert: the key in --keys to encrypt the new archive with`,
  force: `  --force                    save, export: replace an existing archive or file. delete-changes: delete all changes`,
  to: `  --to FILE                  export: the file to write. It is not encrypted`,
  'with-history': `  --with-history             export: keep the revision, and all old ones. The file may then exceed etcd's quota`,
  'raise-revision': `  --raise-revision=false     export: keep the revision. Default: an etcd begins above every revision that its clients have seen`,
  from: `  --from KIND                convert: the kind of SOURCE: etcd, goraft, hashicorp or snap (default: detected)`,
  store: `  --store FILE               the manifest of a RaftSnapshotStore, or the file of kubectl raftsman save-secrets.
                             Credentials come from AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY
                             and AWS_SESSION_TOKEN, or else from the store's Secret, if FILE has it too. For Google and Azure,
                             the login of gcloud or az works too, and so does the identity of this machine`,
  'store-name': `  --store-name NAME          one of several stores in that file (default: the first)`,
  key: `  --key KEY                  the name of the archive in the store, with or without the store's prefix`,
  mount: `  --mount FOLDER             the folder where the volume of the store is mounted (default /store)`,
  namespace: `  -n, --namespace NAME       list: only archives of this namespace. Otherwise the same as --in`,
  last: `  --last N                   list: the number of archives to show, the newest ones (default ${lastByDefault})`,
  output: `  -o, --output FORM          list, log, usage: json. get, diff: json or yaml. get: also value, for the bytes of one key`,
  prefix: `  --prefix KEY               only keys that begin with this`,
  since: `  --since WHEN, --until WHEN   log: only these changes. diff: the two moments (default of --until: the newest revision).
                             put-back: --until selects the objects deleted between --at and then, each as it was before its deletion`,
  at: `  --at WHEN                  get, usage, put-back: the moment (default: the newest revision). export, restore-kubeadm: the same
                             (default: last)`,
  in: `  --in NAMESPACE[,NAMESPACE]   only objects in these namespaces`,
  'etcd-prefix': `  --etcd-prefix PREFIX       the Kubernetes whose keys begin with this, such as /registry. Needed if the data hold several`,
  'encryption-config': `  --encryption-config FILE   log, get, diff: the API server's EncryptionConfiguration, to read encrypted objects.
                             restore-kubeadm: the file that you saved (default: the file that kube-apiserver names)`,
  clean: `  --clean                    get: leave out what a cluster has added to an object, for kubectl create`,
  'for-replace': `  --for-replace              get: the same for kubectl replace, but with uid, owners and what the cluster has allocated`,
  'last-applied': `  --last-applied             get: the file that kubectl had last applied, for kubectl apply set-last-applied`,
  into: `  --into URL[,URL...]        put-back: the members to write to, or local`,
  'into-tls-dir': `  --into-tls-dir FOLDER, --into-user NAME[:PASSWORD]   put-back: for those members (default: --tls-dir and --user)`,
  mode: `  --mode MODE                put-back, for keys: Missing creates what is gone (default). Overwrite also resets changed keys.
                             Exact also deletes keys that were created since`,
  undo: `  --undo REVISION            put-back, for keys: undo an earlier run, which has printed this command`,
  'kubernetes-dir': `  --kubernetes-dir FOLDER    restore-kubeadm: the folder with pki and manifests, or where you saved them (default /etc/kubernetes)`,
  'data-dir': `  --data-dir FOLDER, --address IP   restore-kubeadm, on a new machine: etcd's folder and address (default: those of the backup)`,
  'allow-unreadable': `  --allow-unreadable         restore-kubeadm: continue although kube-apiserver could not decrypt some objects`,
  'allow-other-ca': `  --allow-other-ca           restore-kubeadm: continue although the CA is not the backup's`,
  'others-moved-away': `  --others-moved-away        restore-kubeadm: no other member of the old etcd can return with its data`,
  again: `  --again                    restore-kubeadm: restore once more what the same command has restored before`,
  yes: `  -y, --yes                  put-back: write. delete-changes: delete. restore-kubeadm: restore`,
  what: `  --what KIND[,KIND]         log: put or delete (default: both)`,
  diff: `  --diff                     log: show each change line by line. Secrets stay hidden`,
  'with-status': `  --with-status              log: the same, also for status, managedFields and the other fields that Kubernetes keeps`,
};

/** Without a verb, of all. */
export function formatHelp(verb?: Verb): string {
  const shown = verb ? [verbs[verb]] : Object.values(verbs);
  const takes = (flag: string) => verb === undefined || takesFlag(verb, flag);
  const parts = [
    `usage: ${shown.flatMap(({ usage }) => usage).join('\n       ')}`,
    sources,
    (takes('at') || takes('since')) && words,
    shown.map(({ help }) => help).join('\n'),
    verb === undefined && others,
    Object.entries(flags)
      .flatMap(([flag, help]) => (takes(flag) ? help : []))
      .join('\n'),
    'exit status: 0 the archive is good, or the command succeeded; 1 it failed; 2 wrong usage',
  ];
  return `${parts.filter(Boolean).join('\n\n')}\n`;
}
