/**
 * Why a key or an object is not put back, and what a preview warns of. A Job reports the word, and the operator, the
 * web UI and the command lines show its sentence. A sentence holds for one object and for many, and names none.
 */

export const kmsAdvice =
  'With a KMS, only an API server can read the values: start one on a file from `raftsman archive export` (docs/recover/what-changed.md#look-at-any-moment)';

const leftOutReasons = {
  Leased: 'The key has a lease, or had one at that moment. It would come back as a permanent key.',
  OtherValue: 'The key exists with another value. The modes Overwrite and Exact give it its old one.',
  ChangedSince: 'A client has changed the key since it was put back, so the undo leaves it alone.',
  Exists:
    'The object still exists. To undo a change of it, add --diff to `kubectl raftsman changes` or `raftsman archive log`.',
  MadeAgain:
    'A new object has this name. To get the old one, pause the tool that made the new one, delete the new one, and name the earlier time.',
  DeletedLater: 'The object was deleted after the end of the selected time.',
  DeletedBefore:
    'The object was deleted shortly before that moment. To get it too, select the deletions since an earlier one.',
  Expired: 'The Job had finished, and its time to live has run out. Kubernetes would delete it again at once.',
  Generated: 'Kubernetes makes these again. The old ones belong to pods that are gone.',
  PodWithoutOwner: 'No controller makes this pod again. Create it from the output of `raftsman archive get --clean`.',
  DescribesPresent: 'Such objects are not restored: they only record what ran or happened then.',
  WasTerminating: 'The deletion of the object had already begun at that moment. Name an earlier one to get it.',
  WouldActAgain:
    'This work of Raftsman had not ended at that moment. It would run again, with its old acknowledgement.',
  PerhapsOwned:
    'The object is gone too, and encrypted, so its owners are unknown. If it belongs to the selected objects, select it too.',
  StoredElsewhere:
    'Another API server stored the object, under a key that Raftsman cannot assign to this Kubernetes. ' +
    'Find the key with `raftsman archive log --what delete`, and read it with `raftsman archive get`.',
  OwnerMissing:
    'Its owner is gone or was made again, so Kubernetes would delete the object at once. Select the owner too, if it is gone.',
  NamespaceMissing:
    'Its namespace cannot come back from that moment, or a new one of that name is still being deleted.',
  DefinitionMissing:
    'Its CustomResourceDefinition cannot come back from that moment, or was replaced. If a new one defines the same kind, undelete again.',
  AddressTaken:
    'Another Service has its cluster IP or node port. Create it from the output of `raftsman archive get --clean`, without a `nodePort` that is taken.',
  VolumeDeleted: 'The volume had the reclaim policy Delete, so its data are gone.',
  EncryptionKeyUnused:
    'No live object of its kind is encrypted in the same way. If the API server has lost that key, one such object makes every list of the kind fail. ' +
    `Create the object from the output of \`raftsman archive get --clean --encryption-config FILE\`. ${kmsAdvice}.`,
  VersionDropped:
    'The object is stored in a version that the API server may not read any more. One such object makes every list of its kind fail.',
  Unreadable:
    'The object is encrypted, and objects of its kind are only safe to put back after a look at their content.',
  Damaged: 'The stored value is damaged. One such object makes every list of its kind fail. Try another snapshot.',
} as const;

const warningReasons = {
  RestartNeeded:
    'Restart kube-controller-manager now. Its garbage collector may remember the object as deleted. ' +
    'An ordinary change, such as a scale-down, can then delete all that the object owns, also volumes.',
  ClaimLost:
    'The volume of the claim was deleted, or belongs to another claim now. The claim will be Lost: its data are not in etcd.',
  VolumeTerminating:
    'The volume of the claim is still bound and has its data, but it stays Terminating. To stop its deletion, undelete the volume too.',
  VolumeReleased:
    'The volume of the claim has the reclaim policy Delete and was released, so its data may be gone. Set its policy to Retain now.',
  BackendNeeded:
    'The object needs a webhook or an API server in a pod. Requests that need that pod fail until it runs, which can keep that very pod from starting.',
  BackendNotReady:
    'The object was not written, since its Service has no ready endpoint. When its pods run, undelete the object alone.',
  PerhapsDeletedLater:
    'The source has no revision for the end of the selected time, so the object may have been deleted after it.',
  DeletionNotInSource:
    'The source ends before the deletion. The object may have been changed since, or deleted after the end of the selected time.',
  DeletedTwice:
    'The object was deleted more than once in the selected time. It comes back as it was before the first deletion.',
  NamespaceTerminating: 'The namespace is still being deleted. Its deletion is stopped, and what is left in it stays.',
  NamespaceMadeAgain:
    'The namespace was made again. Objects come back into the new one, where controllers may be quicker and make empty ones.',
  OwnersUnknown: 'The object is encrypted, so its owners are unknown. If they are gone, Kubernetes deletes it again.',
  NodePortUnreserved:
    'Kubernetes needs up to three minutes to reserve the node port again. Create no Service with a node port until then.',
  LoadBalancerDeleted: 'The load balancer of the Service was probably deleted. A new one may get another address.',
  JobRunsAgain: 'The Job had not finished at that moment, so it starts pods again.',
  SecretReplaced:
    'A controller made a new Secret during the run, and the old one has replaced it. Restart pods that may have read the new one.',
} as const;

export type LeftOutReason = keyof typeof leftOutReasons;
export type WarningReason = keyof typeof warningReasons;

const sentences: ReadonlyMap<string, string> = new Map(Object.entries({ ...leftOutReasons, ...warningReasons }));

/** A word that only a newer version knows stands for itself. */
export const explainPutBackReason = (reason: string): string => sentences.get(reason) ?? reason;

export interface UnknownQuota {
  readonly neededBytes: number;
  readonly usedBytes?: number | undefined;
}
