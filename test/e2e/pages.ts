/** Follows pages of the manual: types their commands into a shell, unchanged. */
import { deepStrictEqual } from 'node:assert';
import { copyFileSync, globSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { run } from '../../hack/kubernetes/command.ts';
import { tool } from '../../hack/kubernetes/go-build.ts';
import { newFolder } from '../setup/folder.ts';

const root = join(import.meta.dirname, '../..');

const toAnchor = (heading: string): string =>
  heading
    .toLowerCase()
    .replace(/[^\w -]/g, '')
    .replaceAll(' ', '-');

/** With an anchor, only that section, as if it were a page of its own. */
export function pageOf(link: string): string {
  const [file = '', anchor] = link.split('#');
  const page = readFileSync(join(root, file), 'utf8');
  if (anchor === undefined) return page;
  const section = page.split(/^## /m).find((text) => toAnchor(text.split('\n', 1)[0]!) === anchor);
  if (section === undefined) throw new Error(`${file} has no section #${anchor}`);
  return `# ${section.replace(/^#(?=##+ )/gm, '')}`;
}

/** The first block of YAML on a page. */
export const manifestOn = (page: string): string => /^```yaml\n(.*?)^```/ms.exec(pageOf(page))![1]!;

/** The blocks of commands below a heading of a page. */
export function commandsOf(page: string, heading: string): string[] {
  const section = page.split(/^## /m).find((one) => one.startsWith(`${heading}\n`));
  if (section === undefined) throw new Error(`the page has no heading "${heading}"`);
  return [...section.matchAll(/^```sh\n(.*?)^```/gms)].map(([, text]) => text!);
}

/**
 * The block of commands that follows `<!-- recipe: NAME -->` in the manual. Write the name literally: commands.test.ts
 * looks for it.
 */
export function recipe(name: string): string {
  const marked = new RegExp(`^( *)<!-- recipe: ${name} -->\\n *\`\`\`sh\\n(.*?)^ *\`\`\``, 'ms');
  for (const file of globSync(['README.md', 'docs/**/*.md'], { cwd: root })) {
    const [, indent, block] = marked.exec(pageOf(file)) ?? [];
    if (block !== undefined) return block.replace(new RegExp(`^${indent}`, 'gm'), '');
  }
  throw new Error(`the manual has no recipe ${name}`);
}

/** The lines that build nothing, for a node that already has the image. */
export const withoutBuild = (block: string): string => block.replace(/^(docker|kind|make release) .*\n/gm, '');

/** A user with a shell, a kubeconfig and a clone of this repository, who follows pages. */
export class Reader {
  readonly folder: string;
  readonly kubeconfig: string;
  readonly #path: string;
  readonly #places: Readonly<Record<string, string>>;
  /** The variable `ns` of the pages. A user's shell keeps it from one block to the next. */
  #namespace = '';

  private constructor(folder: string, path: string, places: Readonly<Record<string, string>>) {
    this.folder = folder;
    this.kubeconfig = join(folder, 'kubeconfig');
    this.#path = path;
    this.#places = places;
  }

  /**
   * `places`: texts on the pages that each reader replaces, such as an address, with their values here. `files` are
   * copied to the reader's folder.
   */
  static async of(
    kubeconfig: string,
    places: Readonly<Record<string, string>> = {},
    files: readonly string[] = [],
  ): Promise<Reader> {
    const tools = await Promise.all([tool('kubectl'), tool('helm'), tool('etcdctl'), tool('etcdutl')]);
    const folder = newFolder();
    const path = [...tools.map((file) => dirname(file)), process.env['PATH']].join(':');
    const reader = new Reader(folder, path, places);
    copyFileSync(kubeconfig, reader.kubeconfig);
    for (const own of ['examples', 'charts']) symlinkSync(join(root, own), join(folder, own));
    for (const file of files) copyFileSync(file, join(folder, basename(file)));
    return reader;
  }

  /** The variables of the reader's shell. */
  get env(): NodeJS.ProcessEnv {
    return { ...process.env, PATH: this.#path, KUBECONFIG: this.kubeconfig, ns: this.#namespace };
  }

  /** Types a whole block at once, as users paste it. */
  type(block: string): Promise<string> {
    const own = Object.entries(this.#places).reduce((text, [place, here]) => text.replaceAll(place, here), block);
    this.#namespace = /^ns=(\S+)$/m.exec(own)?.[1] ?? this.#namespace;
    return run('bash', ['-euc', own], { cwd: this.folder, env: this.env });
  }

  /**
   * Types a setup step, and then again. The second time, commands may be refused, but must change no object that the
   * reader has made.
   */
  async typeTwice(block: string, read = () => this.#readSetup()): Promise<string> {
    const said = await this.type(block);
    const before = await read();
    // A user's shell continues after an error.
    await this.type(`set +e\n${block}\ntrue`);
    deepStrictEqual(await read(), before);
    return said;
  }

  async #readSetup(): Promise<unknown> {
    const kinds = 'secrets,serviceaccounts,raftclusters,raftsnapshotstores,raftsnapshotpolicies,raftcompactionpolicies';
    const columns = '.kind,.metadata.name,.metadata.uid,.metadata.labels,.spec,.data'.replace(/\.[^,]+/g, 'X:$&');
    // The clusters of restore tests come and go.
    const own = "--selector='app.kubernetes.io/managed-by!=raftsman'";
    return (await this.type(`kubectl get -n "$ns" ${kinds} ${own} --output=custom-columns=${columns}`)).split('\n');
  }

  /** Types the blocks below these headings of a page. Returns the output of the last command. */
  async follow(file: string, ...headings: readonly string[]): Promise<string> {
    const page = pageOf(file);
    let said = '';
    for (const block of headings.flatMap((heading) => commandsOf(page, heading))) said = await this.type(block);
    return said;
  }

  leave(): void {
    rmSync(this.folder, { recursive: true, force: true });
  }
}
