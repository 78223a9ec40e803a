/** The last release on a node. Its chart and its image come from the history of this repository. */
import { existsSync, renameSync } from 'node:fs';
import { basename, join } from 'node:path';
import { baseArchive } from '../../hack/kubernetes/base-image.ts';
import { run } from '../../hack/kubernetes/command.ts';
import { buildImage, importImage } from '../../hack/kubernetes/image-build.ts';
import { versions } from '../../hack/kubernetes/parts.ts';
import { cacheRoot } from '../../hack/kubernetes/places.ts';
import { toStderr } from '../../hack/kubernetes/progress.ts';
import { newFolder } from '../setup/folder.ts';
import { released } from '../setup/last-release.ts';
import { localName, root } from './namespace.ts';

/**
 * `spec.engine` for a cluster that meets a release. That has an older etcd as its default, whose image the node lacks.
 */
export const pinnedEngine = (type: string) => ({ type, ...(type === 'Etcd' && { version: versions.etcd }) });

export interface Released {
  readonly chart: string;
  readonly image: string;
}

/**
 * Loads the release's image into the node. It is built from the release's own Dockerfile, once, and stays in the cache.
 */
export async function bringReleased(): Promise<Released> {
  const { version, commit } = released;
  const progress = toStderr();
  const folder = newFolder();
  const sources = join(newFolder(), 'sources.tar');
  await run('git', ['archive', `--output=${sources}`, commit], { cwd: root }).catch((cause: unknown) => {
    throw new Error(`${version} is commit ${commit}, which a shallow clone lacks: git fetch --unshallow`, { cause });
  });
  await run('tar', ['-xf', sources, '-C', folder]);
  const image = `raftsman:${version}`;
  const archive = join(cacheRoot(), 'images', `released-${commit}-${basename(await baseArchive(progress))}`);
  if (!existsSync(archive)) {
    // Another run may build it at the same time, and must never see half a file.
    const aside = `${archive}.${process.pid}.new`;
    await buildImage({ file: join(folder, 'Dockerfile'), tag: image, output: aside }, progress);
    renameSync(aside, archive);
  }
  await importImage(localName(), archive, progress);
  return { chart: join(folder, 'charts/raftsman'), image };
}
