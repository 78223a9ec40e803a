/** Tests the image that was built from the Dockerfile. */
import { expect, test } from '@jest/globals';
import { openBuildah } from '../../hack/kubernetes/buildah.ts';
import { silent } from '../../hack/kubernetes/progress.ts';
import { version as raftsmanVersion } from '../../src/base/version.ts';
import { newFolder } from '../setup/folder.ts';
import { newNamespace, removeNamespace } from './namespace.ts';
import { image } from './setup.ts';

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

test('the image runs as any user, with few programs, its licences, and compiled modules', async () => {
  const kubectl = await newNamespace('e2e-image');
  const script =
    'id -u; node /app/main.mjs version; busybox du -sm /app; ls /app/*LICENSE*; NODE_DEBUG_NATIVE=COMPILE_CACHE node /app/main.mjs node --help 2>&1';
  try {
    await kubectl.apply(
      JSON.stringify({
        apiVersion: 'v1',
        kind: 'Pod',
        metadata: { name: 'any' },
        spec: {
          restartPolicy: 'Never',
          securityContext: {
            runAsNonRoot: true,
            runAsUser: 1_000_650_000,
            runAsGroup: 0,
            seccompProfile: { type: 'RuntimeDefault' },
          },
          containers: [
            {
              name: 'any',
              image,
              command: ['sh', '-c', script],
              securityContext: {
                allowPrivilegeEscalation: false,
                readOnlyRootFilesystem: true,
                capabilities: { drop: ['ALL'] },
              },
            },
          ],
        },
      }),
    );
    await kubectl.run(['wait', '--for=jsonpath={.status.phase}=Succeeded', 'pod/any', '--timeout=60s']);
    const said = await kubectl.run(['logs', 'any']);
    const [user, version, size, ...more] = said.split('\n');
    expect([user, version]).toEqual(['1000650000', raftsmanVersion]);
    expect(Number.parseInt(size!, 10)).toBeLessThan(12);
    expect(more).toEqual(expect.arrayContaining(['/app/LICENSE', '/app/THIRD-PARTY-LICENSES.txt']));
    expect(said).toContain('main.mjs was accepted');
  } finally {
    await removeNamespace(kubectl);
  }
}, 180_000);
