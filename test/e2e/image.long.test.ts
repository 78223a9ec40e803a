/** Tests the image that was built from the Dockerfile. */
import { join } from 'node:path';
import { beforeAll, expect, test } from '@jest/globals';
import { openBuildah } from '../../hack/kubernetes/buildah.ts';
import { buildImage } from '../../hack/kubernetes/image-build.ts';
import { silent } from '../../hack/kubernetes/progress.ts';
import { version as raftsmanVersion } from '../../src/base/version.ts';
import { newFolder } from '../setup/folder.ts';
import { localName, root } from './namespace.ts';
import { expectSmallImage } from './small-image.ts';

const image = 'raftsman:small';

beforeAll(() => buildImage({ name: localName(), file: join(root, 'Dockerfile'), tag: image, small: true }, silent));

test('the image has labels with its version, licence and base image', async () => {
  const folder = newFolder();

  const buildah = await openBuildah(folder, silent);
  const { OCIv1 } = JSON.parse(await buildah(['inspect', '--type=image', image]));
  expect(OCIv1.config.Labels).toMatchObject({
    'org.opencontainers.image.title': 'raftsman',
    'org.opencontainers.image.licenses': 'Apache-2.0',
    'org.opencontainers.image.version': raftsmanVersion,
    'org.opencontainers.image.base.name': expect.stringMatching(/./),
  });
});

test('the image runs as any user, with few programs, its licences, and compiled modules', () =>
  expectSmallImage(image));
