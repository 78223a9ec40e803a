/**
 * The operator and `raftsman archive` share the code that reads stores. No cure for Kubernetes may reach a person at a
 * terminal.
 */
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { cureWords, wordCuresForTerminal } from '../../../src/base/cure-words.ts';
import { reword } from '../../../src/tools/archive/terminal-words.ts';
import { filesBelow } from '../../architecture/imports.ts';

const needsKubernetes =
  /docs\/|\bmanual\b|kubectl raftsman|\bspec\.\w|(a|no|that) NetworkPolic|DNS of this Kubernetes|cluster's DNS/;

/** The texts in quotes, without comments and without what is filled in. */
function listTexts(source: string): string[] {
  const code = source.replace(/\/\*[\s\S]*?\*\/|^\s*\/\/.*$/gm, '').replace(/\$\{[^{}`']*\}/g, 's3');
  return code.match(/'[^'\n]*'|"[^"\n]*"|`[^`]*`/g)?.map((quoted) => quoted.slice(1, -1)) ?? [];
}

const { texts } = filesBelow(join(import.meta.dirname, '../../../src'), ['archives', 'base', 'tools/archive/kubeadm']);
// Only a command that writes can fill a volume, and its cure is in Kubernetes.
texts.delete('archives/stores/volume/volume-errors.ts');
texts.delete('base/cure-words.ts');
// Only keys from a Secret in Kubernetes get this.
texts.set(
  'archives/format/keys.ts',
  texts.get('archives/format/keys.ts')!.replace(/secretName === undefined \? '' : ".*"/, ''),
);
const forOperator = [...texts.values()].flatMap(listTexts).filter((text) => needsKubernetes.test(text));

test('no shared message names a page, the plugin or a spec once it is reworded', () => {
  expect(forOperator.length).toBeGreaterThan(50);
  expect(forOperator.map(reword).filter((text) => needsKubernetes.test(text))).toEqual([]);
});

test('the messages of restore-kubeadm need no rewording', () => {
  const own = [...texts].filter(([file]) => file.startsWith('tools/')).flatMap(([, source]) => listTexts(source));
  expect(own.filter((text) => needsKubernetes.test(text))).toEqual([]);
});

test('only the table of cures names the Secret of a store', () => {
  expect(forOperator.filter((text) => text.includes('credentialsSecret') && !text.includes('leave out'))).toEqual([]);
});

test('cures name no pod, Secret or spec while a command at a terminal runs, and again afterwards', () => {
  const listCures = () =>
    Object.values(cureWords()).map((words) => (typeof words === 'string' ? words : words('Consul')));
  const isForKubernetes = (text: string) =>
    needsKubernetes.test(text) || /\bpods?\b|NetworkPolic|(a|the|their) Secret/.test(text);
  {
    using _words = wordCuresForTerminal();
    expect(listCures().filter(isForKubernetes)).toEqual([]);
  }
  expect(listCures().filter(isForKubernetes).length).toBeGreaterThan(15);
});

test.each([
  'spec.yaml has no store, "spec.s3.x" is missing, and /tmp/spec.s3.yaml is a folder',
  'NetworkPolicy shop/web is invalid: spec.podSelector is missing',
])('the names of files, keys and objects stay: %s', (message) => {
  expect(reword(message)).toBe(message);
});
