/** Holds docs/reference/labels.md to the labels, annotations and finalizers of the source and the chart. */
import { globSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, test } from '@jest/globals';
import { apiVersion } from '../../src/api/meta.ts';

/** The operator's own records. Users neither set them nor select by them. */
const internal = `agrees archive-server claim-node
  asked attempt awaits-users base before-version began credentials made-from refusals ca-first-start ca-generation ca-of ca-since ca-step cluster-token clusters copied-from copies data-version extent extra formed found-by-store grown hold image inherited-in-store interim last-template lineage
  inherited-annotations inherited-labels
  made-at member next-resources no-claim node-disk outcome outdated replacement restore-revision restore-template restore-uid restored-cluster-id restores runs saved-stores scheduled-at served-with store taken-at template-keys trust`
  .split(/\s+/)
  .map((name) => `raftsman.dev/${name}`);

const root = resolve(import.meta.dirname, '../..');
const read = (file: string) => readFileSync(join(root, file), 'utf8');
const findNames = (text: string) => [...new Set(text.match(/raftsman\.dev\/[a-z][a-z0-9-]*/g))].sort();
const page = read('docs/reference/labels.md');
const labelsSource = read('src/operator/resources/labels.ts');

test('each name below raftsman.dev is either on the page or internal, and the page has no other', () => {
  const files = globSync(['src/**/*.ts', 'charts/raftsman/templates/*'], { cwd: root });
  const used = findNames(files.map(read).join('\n')).filter((name) => name !== apiVersion);
  expect([...findNames(page), ...internal].sort()).toEqual(used);
});

test('the page lists as annotations for users exactly those that the source calls so', () => {
  const setByUsers = [...labelsSource.matchAll(/\/\*\*\s+(?:\* )?Set by users [\s\S]*?\*\/\n(.*)/g)].map(
    ([, line]) => line,
  );
  const section = page.split(/^## /m).find((text) => text.startsWith('Annotations that you set\n'))!;
  expect(findNames(section)).toEqual(findNames(setByUsers.join('\n')));
});

test('the page names every component', () => {
  const components = /export type Component = (.*);/.exec(labelsSource)![1]!.match(/\w+/g)!;
  const row = page.split('\n').find((line) => line.startsWith('| `app.kubernetes.io/component`'))!;
  expect(components.filter((component) => !row.includes(`\`${component}\``))).toEqual([]);
});
