/**
 * The real Vault, Nomad, Consul and Krew, which conda-forge has ready built, and images of the servers like the public
 * ones.
 */
import { join } from 'node:path';
import type { Product } from '../../src/api/external.ts';
import { baseFiles } from './base-image.ts';
import { unpackDebian } from './debian.ts';
import { importImage } from './image-build.ts';
import { cachedImage, writeImage } from './images.ts';
import { cacheRoot } from './places.ts';
import { type Progress, silent } from './progress.ts';
import { unpackPackages } from './ready.ts';

export const productVersions: Readonly<Record<Product, string>> = { Vault: '2.0.1', Nomad: '1.11.3', Consul: '1.7.3' };

const productPackages = Object.entries(productVersions).map(([name, version]) => `${name.toLowerCase()}=${version}`);

/** The folder with `vault`, `nomad` and `consul`. */
export const productPrograms = (progress: Progress = silent): Promise<string> =>
  unpackPackages(productPackages, progress);

export const krewProgram = async (): Promise<string> =>
  join(await unpackPackages(['kubectl-krew=0.5.0'], silent), 'kubectl-krew');

/** Loads the image into the node of this cluster, under its public name. It has the program and a shell. */
export async function productImage(cluster: string, product: Product, progress: Progress): Promise<string> {
  const name = product.toLowerCase();
  const image = `hashicorp/${name}:${productVersions[product]}`;
  const archive = join(cacheRoot(), 'images', `${name}-${productVersions[product]}.tar`);
  const program = join(await productPrograms(progress), name);
  const base = await baseFiles(join(await unpackDebian('node', progress), 'bin', 'busybox'));
  // Nomad needs the C library. Node itself would only make the image larger.
  const files = [
    ...base.filter(({ path }) => !path.startsWith('/usr/local/bin/')),
    { path: `/bin/${name}`, from: program },
  ];
  await cachedImage(archive, () =>
    writeImage(archive, image, files, { Entrypoint: [name], Env: ['PATH=/bin:/usr/bin'] }),
  );
  await importImage(cluster, archive, progress);
  return image;
}
