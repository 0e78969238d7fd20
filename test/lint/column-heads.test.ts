import assert from 'node:assert/strict';
import { test } from 'node:test';
import { filesBelow, read } from '../house/source.ts';

test('a table calls a load-balanced name a name, not a domain or a service', () => {
  const heads = ['src/cli', 'src/dashboard'].flatMap(filesBelow).flatMap((file) => {
    const found = read(file).match(/[cC]olumns(?:\(\s*|=\{)\[[^\]]*\]|<th\b[^>]*>[^<{]+</g) ?? [];
    return found.map((head) => ({ file, head }));
  });
  assert(heads.length > 50, `only ${heads.length} heads were found`);
  assert.deepEqual(
    heads.filter(({ head }) => /['>]\s*(?:domain|service)s?\b/i.test(head)),
    [],
  );
});
