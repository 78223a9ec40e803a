/** Decides where the image and the charts of a release go. */
import { CHART, IMAGE, type Release } from './release.ts';

/** A first part without a dot or a port would mean an account on Docker Hub. */
const PLACE = /^(?=[^/]*[.:])[a-z0-9.-]+(:\d+)?(\/[a-z0-9][a-z0-9._-]*)*$/;
const DOCKER_HUB = /^((index|registry-1)\.)?docker\.io(?=\/)/;

/** The arguments are REGISTRY and CHART_REPOSITORY, as they were typed. */
export function chooseRepositories(registry: string, chart: string): Release['repositories'] {
  if (!PLACE.test(registry))
    throw new Error(
      `REGISTRY=${registry}: name a host and perhaps a path, in lower case, such as registry.example.com/team`,
    );
  const chosen = { image: `${registry}/${IMAGE}`, chart: chart.replace(/^oci:\/\//, '') || `${registry}/${CHART}` };
  const both = Object.values(chosen);
  const isShared = new Set(both.map((name) => name.replace(DOCKER_HUB, 'docker.io'))).size === 1;
  if (!PLACE.test(chosen.chart) || !chosen.chart.includes('/') || isShared)
    throw new Error(
      `CHART_REPOSITORY=${chart}: name a repository other than the image's, with its host and in lower case, such as ${chosen.image}-chart`,
    );
  const refused = both.find((name) => DOCKER_HUB.test(name) && name.split('/').length !== 3);
  if (refused !== undefined)
    throw new Error(
      `Docker Hub cannot hold ${refused}, because its repositories are named ACCOUNT/NAME: use REGISTRY=docker.io/ACCOUNT CHART_REPOSITORY=docker.io/ACCOUNT/raftsman-chart`,
    );
  return { ...chosen, clusterChart: `${chosen.chart}-cluster` };
}
