import assert from 'node:assert/strict';
import type { IncomingMessage } from 'node:http';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { evaluateResponse } from '../../../../../src/inputs/health/checks/conditions.ts';
import { readText } from '../../../../../src/inputs/health/checks/http-body.ts';

const gbk = '\xd6\xd0\xce\xc4';
const utf8 = Buffer.from('中文').toString('latin1');

/** `bytes`: one for each character. */
function failureOf(condition: string, type: string, bytes: string, size = Infinity): Promise<string | null> {
  const all = Buffer.from(bytes, 'latin1');
  const chunks = size === 1 ? [...all].map((byte) => Buffer.of(byte)) : [all];
  const response = Object.assign(Readable.from(chunks), { headers: { 'content-type': type } }) as IncomingMessage;
  const body = evaluateResponse({ method: 'GET', expectedStatus: [[200, 299]], conditions: [condition] }, 200, response.headers).body!;
  return new Promise((resolve) => readText(response, body.take, (problem) => resolve(body.finish(problem))));
}

test('the charset is that of the byte order mark, the Content-Type or the meta tag, however the body is split', async () => {
  const rows = [
    ['text/html', `<meta charset="gbk">${gbk}`],
    ['text/html', `<title>${gbk}</title><META http-equiv=Content-Type content="text/html; charset=gb2312">`],
    ['text/html', `<!-- <meta charset="koi8-r"> --><meta charset=gbk>${gbk}`],
    ['text/html', `<meta charset="utf-16">${utf8}`],
    ['text/html', utf8],
    ['text/html; charset=utf-8', `<meta charset="gbk">${utf8}`],
    ['text/plain', `<meta charset="gbk">${utf8}`],
    ['text/plain', '\xff\xfe\x2d\x4e\x87\x65'],
    ['text/plain', '\xfe\xff\x4e\x2d\x65\x87'],
    ['text/html; charset=gbk', `\xef\xbb\xbf${utf8}`],
  ] as const;
  for (const [type, bytes] of rows)
    for (const size of [1, Infinity])
      assert.equal(await failureOf('body does not contain 中文', type, bytes, size), 'body contains "中文"', bytes);
});

test('text that is not ASCII is not known to be absent from invalid UTF-8', async () => {
  const late = `${' '.repeat(1_024)}<meta charset="gbk">${gbk}`;
  for (const condition of ['body does not contain 中文', 'body does not match \\p{Han}', 'body != 中文'])
    for (const bytes of [late, 'caf\xe9'])
      assert.match((await failureOf(condition, 'text/html', bytes)) ?? '', /^cannot check .*not valid UTF-8/);
  assert.equal(await failureOf('body does not contain error', 'text/html', late), null);
  assert.equal(await failureOf('body does not contain 错误', 'text/plain', utf8, 1), null);
});
