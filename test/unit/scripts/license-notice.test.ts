import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { licenseNotice } from '../../../scripts/licenses/license-notice.mjs';
import { licenseTexts } from '../../../scripts/packaging/libraries.ts';
import { architectures } from '../../../scripts/packaging/release.ts';
import { putFile } from '../../../scripts/packaging/tools.ts';
import { root } from '../../../scripts/ready.mjs';

const own = process.platform === 'linux' && architectures.find(({ cpu }) => cpu === process.arch);

test('every library of the packages has a license text', { skip: !own && 'needs Linux' }, () => {
  const text = licenseTexts(own, root);
  for (const name of ['pg-types', 'pgpass', 'abstract-logging', '@koromix/koffi-\\S+'])
    assert.match(text, new RegExp(`^${name} \\S+ \\(MIT\\)\\n(?:\\n\\n?.+)*\\s+Permission is hereby granted`, 'm'));
  assert.match(text, /leveldb, compiled into classic-level\n\nCopyright .* The LevelDB Authors/);
  assert.match(text, /snappy, compiled into classic-level\n\nCopyright 2011, Google/);
});

for (const [fault, files, message] of [
  ['only the name of a license', { 'README.md': '# a\n## License\nMIT\n## Warranty\n' }, /a has no license text/],
  ['an empty license file', { LICENSE: '\n', NOTICE: 'text' }, /a has no license text/],
  ['a library without a text', { LICENSE: 'text', 'deps/zip/zip.c': '' }, /zip is part of a, and has no license text/],
  ['an unknown binary', { LICENSE: 'text', 'build/a.node': '' }, /contains the binary/],
] as const)
  test(`rejects a package with ${fault}`, (context) => {
    const folder = mkdtempSync(join(tmpdir(), 'opengslb-license-'));
    context.after(() => rmSync(folder, { recursive: true }));
    for (const [path, text] of Object.entries({ ...files, 'package.json': '{"name":"a"}' })) putFile(join(folder, path), text);
    assert.throws(() => licenseNotice(folder), message);
  });
