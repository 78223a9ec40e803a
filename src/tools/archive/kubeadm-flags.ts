/** The flags of `raftsman archive restore-kubeadm`. */
import { isIP } from 'node:net';
import { resolve } from 'node:path';
import { type FlagValues, UsageError } from './flag-table.ts';
import { type ExportCommand, parseWholeMoment } from './history-flags.ts';

export const KUBERNETES_FOLDER = '/etc/kubernetes';

export interface KubeadmCommand extends Pick<ExportCommand, 'source' | 'keys' | 'at'> {
  readonly verb: 'restore-kubeadm';
  /**
   * The words that name backup and moment. `--at 30m` means another time at each run, and is still the same request.
   */
  readonly request: string;
  /** `/etc/kubernetes`, or a copy of it. */
  readonly kubernetesFolder: string;
  readonly encryptionConfig: string | undefined;
  readonly dataFolder: string | undefined;
  /** Of a new machine. */
  readonly address: string | undefined;
  readonly allowsUnreadable: boolean;
  readonly allowsOtherCa: boolean;
  readonly areOthersMoved: boolean;
  /** An earlier run is not continued. */
  readonly isAgain: boolean;
  readonly isConfirmed: boolean;
}

const requestFlags = ['store', 'store-name', 'mount', 'cluster', 'cluster-id', 'key', 'at', 'address'] as const;

/** The words that `request` was made of. It is stored without quotes. */
export const toRequestWords = (request: string): string[] =>
  request.split(new RegExp(`(?:^| )(--(?:${requestFlags.join('|')})) `)).filter((word) => word !== '');

export function parseKubeadm(values: FlagValues, words: readonly string[], now: number): KubeadmCommand {
  const verb = 'restore-kubeadm';
  const { address, 'kubernetes-dir': kubernetesFolder = KUBERNETES_FOLDER } = values;
  // An unset variable of a shell must not mean the current folder.
  for (const flag of ['kubernetes-dir', 'data-dir', 'encryption-config'] as const)
    if (values[flag] === '') throw new UsageError(`--${flag} is empty: name a path, or leave it out`);
  if (address !== undefined && isIP(address) === 0)
    throw new UsageError(`--address is "${address}": use an IP address of this machine, such as 10.0.0.5`);
  const named = requestFlags.flatMap((flag) =>
    values[flag] === undefined || (flag === 'at' && values.at === 'last') ? [] : `--${flag} ${values[flag]}`,
  );
  return {
    verb,
    ...parseWholeMoment(verb, values, words, now),
    request: [...words.map((word) => resolve(word)), ...named].join(' '),
    kubernetesFolder: resolve(kubernetesFolder),
    encryptionConfig: values['encryption-config'] && resolve(values['encryption-config']),
    dataFolder: values['data-dir'] && resolve(values['data-dir']),
    address,
    allowsUnreadable: values['allow-unreadable'] ?? false,
    allowsOtherCa: values['allow-other-ca'] ?? false,
    areOthersMoved: values['others-moved-away'] ?? false,
    isAgain: values.again ?? false,
    isConfirmed: values.yes ?? false,
  };
}
