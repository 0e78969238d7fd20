import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pemText, savedText } from '../../../src/base/saved-text.ts';

const text = 'a: 1\r\nb: Zürich 🏔\r\n';
const utf16 = (written: string) => Buffer.from(written, 'utf16le');
const utf32 = (written: string) => Buffer.from(Uint32Array.from([...written], (character) => character.codePointAt(0) ?? 0).buffer);
const unmarked = 'is neither UTF-8 nor UTF-16 with a byte order mark';

for (const [what, bytes] of [
  ['UTF-8', Buffer.from(text)],
  ['UTF-8 with a byte order mark', Buffer.from(`\ufeff${text}`)],
  ['UTF-16LE with a byte order mark', utf16(`\ufeff${text}`)],
  ['UTF-16BE with a byte order mark', utf16(`\ufeff${text}`).swap16()],
] as const) {
  test(`reads ${what}`, () => {
    assert.equal(savedText(bytes, 'file'), text);
    assert.equal(pemText(bytes, 'file'), text);
  });
}

for (const [what, bytes, message] of [
  ['Latin-1', Buffer.from(text, 'latin1'), 'file:2: is not UTF-8'],
  ['half a character in UTF-16', utf16('\ufeffa\n\n\ud83c\n'), 'file:3: is not UTF-16LE'],
  ['UTF-16 that is cut', utf16('\ufeffab').subarray(0, -1), 'file:1: is not UTF-16LE'],
  ['UTF-16LE without a mark', utf16('a: 1'), `file: ${unmarked}`],
  ['UTF-16BE without a mark', utf16('a: 1').swap16(), `file: ${unmarked}`],
  ['UTF-32', utf32(`\ufeff${text}`), `file: ${unmarked}`],
] as const) {
  test(`rejects ${what}`, () => assert.throws(() => savedText(bytes, 'file'), { message, remedy: 'save it as UTF-8' }));
}

test('accepts any bytes between the blocks of PEM, but skips no block in another encoding', () => {
  const block = '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n';
  assert.ok(pemText(Buffer.from(`Zürich\n${block}\0`, 'latin1'), 'file').includes(block));
  for (const bytes of [utf16(block), Buffer.concat([Buffer.from(block), utf16(block)])])
    assert.throws(() => pemText(bytes, 'file'), { message: `file: ${unmarked}` });
});
