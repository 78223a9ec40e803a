import { expect, test } from '@jest/globals';
import { chooseRepositories } from '../../../hack/release/repositories.ts';

test.each([
  ['example.com/team', '', 'example.com/team/charts/raftsman'],
  ['example.com/team', 'oci://charts.example.com/raftsman', 'charts.example.com/raftsman'],
  ['docker.io/me', 'docker.io/me/raftsman-chart', 'docker.io/me/raftsman-chart'],
])('REGISTRY=%s CHART_REPOSITORY=%s puts the chart into %s', (registry, typed, chart) => {
  expect(chooseRepositories(registry, typed)).toEqual({
    image: `${registry}/raftsman`,
    chart,
    clusterChart: `${chart}-cluster`,
  });
});

test.each([
  ['docker.io/me', '', /Docker Hub cannot hold docker.io\/me\/charts\/raftsman.*CHART_REPOSITORY=/],
  ['registry-1.docker.io/me', '', /Docker Hub cannot hold/],
  ['docker.io', '', /Docker Hub cannot hold docker.io\/raftsman,/],
  ['docker.io/me', 'index.docker.io/me/raftsman', /other than the image's/],
  ['example.com', 'example.com', /such as example.com\/raftsman-chart/],
  ['example.com', 'charts/raftsman', /with its host/],
  ['example.com', 'example.com/chart:1', /CHART_REPOSITORY=/],
])('REGISTRY=%s CHART_REPOSITORY=%s is refused', (registry, typed, message) => {
  expect(() => chooseRepositories(registry, typed)).toThrow(message);
});
