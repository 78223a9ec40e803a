import { jobVerbs } from '../../archives/contract/job-verbs.ts';
import { progressPort } from '../../engines/member-containers.ts';

export const usage = `usage: raftsman job VERB REQUEST        what the operator runs in the pods of Jobs. REQUEST is JSON

verbs: ${Object.keys(jobVerbs).join(', ')}

These take words or flags instead:
  fetch    write an archive to a file, and verify it on the way
             --key KEY                  the key of the archive
             --output FILE              the file to write
             --checksum SHA-256         fail if the checksum differs; in hex, or as sha-256= and Base64
             --engine TYPE              fail if this engine cannot use the data (default Embedded)
             --extract                  write only the data, in the engine's own format
             --changes FOLDER           add the archived changes in FOLDER. The file then has only the data, as a member sends them
             --until N                  with --changes: the revision that they lead to
             --compact-above BYTES      with --changes: data up to this size keep their old revisions, if these are few
             --unless-exists PATH       do nothing if PATH exists
             --if-older DIR             do nothing unless the member in DIR has data older than RAFTSMAN_LINEAGE
             --clear PATH               first delete PATH, which an earlier attempt has left
  read     NAMESPACE/CLUSTER: pass that cluster's listings and stored bytes to the plugin, over stdout, until stdin closes
  prepare  prepare the disk of a member of Etcd. An empty disk is accepted only for a new cluster, or for a member that joins
             --data-dir DIR             the data folder of the member
             --adopt DIR                restored data to use, unless the member has data
             --remove FILE              delete FILE once the member has data
             --metrics HOST:PORT        the member's address for metrics: let members that join before it serve first, for 10 s
             --key KEY                  the archive to restore, if the disk is empty and the cluster is new
             --checksum                 as for fetch
             --until REVISION           with --key: take the data back to this revision
             --changes FOLDER           with --until: add the archived changes in FOLDER, up to that revision
             --token TOKEN              the --initial-cluster-token, for data that are made here

environment:
  RAFTSMAN_STORE             the spec of a RaftSnapshotStore, as JSON
  RAFTSMAN_STORE_MOUNT       the folder where the volume of the store is mounted (default /store)
  RAFTSMAN_STORE_CA          the folder with the ca.crt of an S3 store with a private CA (default /store-ca)
  RAFTSMAN_STORE_KEYS        the folder with the keys of encrypted archives (default /store-keys)
  AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_SESSION_TOKEN
  AZURE_STORAGE_ACCOUNT, and one of AZURE_STORAGE_KEY, AZURE_STORAGE_SAS_TOKEN, AZURE_STORAGE_CONNECTION_STRING
  GOOGLE_CREDENTIALS         the JSON key file of a service account, as text
  SOURCE_..., TARGET_...     any of these variables, for the two stores of copy and put-back. Each server gets only its own credentials
  COPY1_..., COPY2_...       the same for the stores to which follow copies. Then the variables of its own store begin with TARGET_
  RAFTSMAN_TERMINATION_LOG   the file for the result (default /dev/termination-log)
  RAFTSMAN_PROGRESS_PORT     the port of GET /progress (default ${progressPort})
  RAFTSMAN_CHECK_AFTER_MS    how long put-back waits before it checks its writes (default 10000)
  RAFTSMAN_INITIAL_CLUSTER_STATE  existing: fetch does nothing, and prepare requires data
  RAFTSMAN_JOINING, POD_NAME the members that may join with an empty disk, and the name of this one (prepare)
  RAFTSMAN_INITIAL_CLUSTER   the members of the cluster, in the format of etcd's --initial-cluster, for data that are made here (prepare)
  RAFTSMAN_LINEAGE           which history the member's data have to be of, and where they come from, as JSON (fetch, prepare)
  RAFTSMAN_KEEP_ASIDE        which data of earlier histories are kept, as JSON (prepare, fetch)

exit status: 0 succeeded, 1 failed, 2 wrong usage, 3 failed, and another attempt would fail too
`;
