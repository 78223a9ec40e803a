/** Golden manifests: `UPDATE_GOLDEN=1` rewrites them. Commit a change only when you understand what caused it. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect } from '@jest/globals';
import { stringify } from 'yaml';
import { version } from '../../../src/base/version.ts';

export function expectGolden(file: string, objects: readonly unknown[]): void {
  const text = objects
    .map((object) => stringify(object, { version: '1.1', lineWidth: 0, aliasDuplicateObjects: false }))
    .join('---\n')
    // A release changes only this label in the manifests.
    .replaceAll(`app.kubernetes.io/version: ${version}`, 'app.kubernetes.io/version: VERSION');
  expectGoldenText(file, text);
}

export function expectGoldenText(file: string, text: string): void {
  const path = join(import.meta.dirname, 'testdata', file);
  if (process.env['UPDATE_GOLDEN']) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
  }
  expect(text).toBe(readFileSync(path, 'utf8'));
}
