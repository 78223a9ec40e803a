/** What the steps of a release share. */
import type { Tools } from './tools.ts';

export interface Commit {
  readonly id: string;
  /** It stands in for every time in the release. */
  readonly time: Date;
}

export interface Release {
  readonly tools: Tools;
  readonly commit: Commit;
  /** Their full names, with the host. */
  readonly repositories: Readonly<Record<Part, string>>;
  readonly key: string;
  /** The address of the registry in memory. */
  readonly staging: string;
  /** A temporary folder. */
  readonly work: string;
  /** The folder that becomes dist/release. */
  readonly files: string;
}

/** The repositories below a registry. */
export const IMAGE = 'raftsman';
export const CHART = 'charts/raftsman';
export const CLUSTER_CHART = `${CHART}-cluster`;

/** What a registry gets, in this order. */
export const parts = { image: IMAGE, clusterChart: CLUSTER_CHART, chart: CHART } as const;
export type Part = keyof typeof parts;

/** For `catch`: says what to do, and then what the tool has said. */
export const explain =
  (advice: string) =>
  (cause: Error): never => {
    throw new Error(`${advice}\n${cause.message}`, { cause });
  };
