/** docs/errors.md has one row for each error code of the source, and no other. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { errorReference, target } from '../../../scripts/error-reference.ts';
import { errorReasons } from '../../../src/api/http/errors.ts';
import { filesBelow, read } from '../../house/source.ts';

const page = readFileSync(target, 'utf8');
const source = filesBelow('src')
  .filter((path) => /\.tsx?$/.test(path) && !path.startsWith('src/demo/'))
  .map(read)
  .join('\n');
const listen = read('src/platform/listen.ts');

const captured = (text: string, pattern: RegExp) => [...text.matchAll(pattern)].map(([, part = '']) => part);

/** The members of the unions of literals whose names match. */
const membersOf = (text: string, names: string) =>
  captured(text, new RegExp(`\\btype (?:${names}) =(.*?);$`, 'gms')).flatMap((union) => captured(union, /'([a-z-]+)'/g));

test('the page is up to date', () => {
  assert.equal(page, errorReference(), 'docs/errors.md is outdated: run npm run documents');
});

test('the page lists exactly the codes of the source, each once', () => {
  const codes = new Set([
    ...errorReasons,
    ...membersOf(source, '\\w+ErrorCode|RejectionCode'),
    ...membersOf(listen, 'Cause').map((cause) => `*-${cause}`),
    ...captured(source, /(?:new CodedError\(\s*|\bcode: )'([a-z]+-[a-z-]+)'/g),
  ]);
  assert.deepEqual(captured(page, /^\| `(.+?)` \|/gm).sort(), [...codes].sort(), 'change scripts/error-codes.ts');
});

test('the codes of each class are a union named …ErrorCode, so that the comparison finds them', () => {
  const unions = captured(source, /extends CodedError<([^,>]+)/g);
  assert(unions.includes('LogErrorCode'));
  assert.deepEqual(
    unions.filter((name) => !/^\w+ErrorCode$/.test(name)),
    [],
  );
});

test('the page names every listener', () => {
  const listeners = captured(listen, /^ {2}'?([a-z-]+)'?: \{\n {4}name:/gm);
  assert.deepEqual(captured(/begins with the listener: (.*), as in/.exec(page)?.[1] ?? '', /`(.+?)`/g).sort(), listeners.sort());
});
