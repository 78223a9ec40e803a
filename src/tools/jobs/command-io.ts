/** The environment and the output of a Job's command. */
export type Env = Readonly<Record<string, string | undefined>>;

export interface Output {
  readonly stdout: (text: string) => unknown;
  readonly stderr: (text: string) => unknown;
}
