/** `docs/publishing-records.md`: its configuration is valid, and its example is a real ownership record. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { parse } from 'yaml';
import { configurationProblems } from '../../../src/commands/configuration/validate.ts';
import { ownershipName, ownershipText } from '../../../src/publishers/records/ownership.ts';
import { a, app, oneDomain } from '../../support/given.ts';

const text = readFileSync(new URL('../../../docs/publishing-records.md', import.meta.url), 'utf8');
const block = (language: string) => new RegExp(`^\`\`\`${language}\\n(.*?)^\`\`\`$`, 'ms').exec(text)?.[1] ?? '';

test('shows a valid configuration', () => {
  const configuration = oneDomain([a], {}, { ...parse(block('yaml')), overwatch: { lease: { store: 'local' } } });
  assert.deepEqual([configuration.publishers.cloudflare.length, [...configurationProblems(configuration)]], [1, []]);
});

test('shows an ownership record', () => {
  assert.equal(block('text').trim(), ownershipText('opengslb'));
  assert.ok(text.includes(`\`${ownershipName({ name: app, type: 'A' }, 'example.com')}\``));
});
