/** What a user has to do so that servers can decrypt an archive that other keys have sealed. */
import type { ArchiveResult, ProductComparison } from '../../../archives/contract/job-result.ts';

type Seal = NonNullable<ArchiveResult['seal']>;

/**
 * Vault keeps the type of its seal and its key counts until it restarts, and then wants the seal of its configuration
 * to be that of its data.
 * `present`: undefined if the comparison did not find it out.
 */
export function describeUnsealing(isOpenBao: boolean, archived: Seal = {}, present: Seal = archived): string {
  const [name, command] = isOpenBao ? ['OpenBao', 'bao operator unseal'] : ['Vault', 'vault operator unseal'];
  const type = archived.type ?? 'shamir';
  const presentType = present.type ?? 'shamir';
  const other = `Other keys have sealed the archive than this ${name} has`;
  if (type !== 'shamir') {
    const block = `the seal "${type}" block of the day of the snapshot`;
    const migrate = `To keep the present seal instead, add that block with disabled = "true", restart each server, and run ${command} -migrate on each with the old recovery keys`;
    if (type === presentType)
      return `${other}. Only the auto-unseal (${type}) with the key of the day of the snapshot opens it. If this ${name} has that key, it unseals itself. Otherwise it stays sealed: then give each server ${block} in place of its own, and restart it. ${migrate}`;
    const has = presentType === 'shamir' ? 'unseal keys' : `the auto-unseal ${presentType}`;
    return `${other}. So ${name} seals itself with it, and only the auto-unseal (${type}) with the key of the day of the snapshot opens it. This ${name} has ${has}: once it is sealed, give each server ${block} as its only seal, and restart each server. Without that block, a server does not start. ${migrate}`;
  }
  const opens = `${other}. So ${name} seals itself with it, and only ${formatCounts(archived)} unseal keys of the day of the snapshot open it`;
  if (presentType !== 'shamir')
    return `${opens}. This ${name} has the auto-unseal ${presentType}: once it is sealed, restart each server first, and then run ${command} -migrate on each with those keys. They become its recovery keys`;
  if (archived.shares === present.shares && archived.threshold === present.threshold) return opens;
  return `${opens}. This ${name} asks for ${formatCounts(present)} keys until it restarts: once it is sealed, restart each server first, and then unseal it`;
}

const formatCounts = ({ shares, threshold }: Seal): string =>
  threshold === undefined ? 'the' : `${threshold} of the ${shares}`;

/** Before a restore into Nomad. Undefined if nothing suggests that the servers lack a key. */
export function describeKeyringNeeds({ keyring }: ProductComparison): string | undefined {
  if (keyring?.lackedKms)
    return `A KMS wraps the keys of the archive, and these servers wrap none with it. Before you agree, give each server ${keyring.lackedKms} of the day of the snapshot, and restart it. Otherwise Nomad can read no variable afterwards`;
  return keyring?.lacksKeystore
    ? 'The keys of the archive are not in it. Before you agree, copy the files in the folder keystore of the old servers to each server, and restart it. Otherwise Nomad can read no variable afterwards'
    : undefined;
}

/** After a restore into a Nomad that cannot use the keys. */
export function describeUnusableKeyring({ keyring }: ProductComparison): string {
  const cure = keyring?.kms
    ? `Give each server ${keyring.kms} of the day of the snapshot, with access to that KMS, and restart it`
    : keyring?.isInKeystore
      ? 'Copy the files in the folder keystore of the old servers to each server, and restart it'
      : 'Give each server a block keyring "aead" beside its other keyring blocks, and restart it';
  return `Nomad has the data of the archive, but cannot use their root keys, so it can read no variable. ${cure}`;
}
