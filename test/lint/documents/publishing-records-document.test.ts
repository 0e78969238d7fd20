/** The pages about published records: the configuration is valid, and the example is a real ownership record. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parse } from 'yaml';
import { configurationProblems } from '../../../src/commands/settings/validate.ts';
import { ownershipName, ownershipText } from '../../../src/outputs/publishers/records/ownership.ts';
import { read } from '../../house/source.ts';
import { a, app, oneDomain } from '../../support/given.ts';

const text = read('docs/publishing-records.md') + read('docs/reference/publishers.md');
const block = (language: string) => new RegExp(`^\`\`\`${language}\\n(.*?)^\`\`\`$`, 'ms').exec(text)?.[1] ?? '';

test('shows a valid configuration', () => {
  const configuration = oneDomain([a], {}, { ...parse(block('yaml')), overwatch: { lease: { store: 'local' } } });
  assert.deepEqual([configuration.publishers.cloudflare.length, [...configurationProblems(configuration)]], [1, []]);
});

test('shows an ownership record', () => {
  assert.equal(block('text').trim(), ownershipText('opengslb'));
  assert.ok(text.includes(`\`${ownershipName({ name: app, type: 'A' }, 'example.com')}\``));
});
