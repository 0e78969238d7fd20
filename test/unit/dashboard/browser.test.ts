/** What replaces modules of Node in the browser gives the same results. */
import assert from 'node:assert/strict';
import * as crypto from 'node:crypto';
import { readFileSync } from 'node:fs';
import { describe, test } from 'node:test';
import * as url from 'node:url';
import { runInNewContext } from 'node:vm';
import { transformSync } from 'esbuild';
import * as fc from 'fast-check';
import { Buffer as BrowserBuffer } from '../../../src/dashboard/browser/buffer.ts';
import { createHash } from '../../../src/dashboard/browser/crypto.ts';
import { domainToASCII } from '../../../src/dashboard/browser/url.ts';

describe('in the browser', () => {
  test('SHA-256 is that of Node, for texts in any number of parts', async () => {
    await fc.assert(
      fc.property(fc.array(fc.string({ unit: 'binary', maxLength: 200 })), (parts) => {
        const [own, expected] = [createHash('sha256'), crypto.createHash('sha256')];
        for (const part of parts) {
          own.update(part);
          expected.update(part);
        }
        const digest = own.digest();
        assert.equal(digest.toString('hex'), expected.copy().digest('hex'));
        assert.equal(digest.readUIntBE(0, 6), expected.digest().readUIntBE(0, 6));
      }),
    );
  });

  test('bytes are read from text, compared and joined', () => {
    const [one, other] = [BrowserBuffer.from('00ff10', 'hex'), BrowserBuffer.from('ä')];
    assert.deepEqual([...BrowserBuffer.concat([one, other])], [0, 255, 16, 195, 164]);
    assert.equal(other.toString(), 'ä');
    assert.deepEqual([BrowserBuffer.compare(one, one.slice()), BrowserBuffer.compare(one, other)], [0, 1]);
  });

  test('the added functions of maps give the results of those of Node', () => {
    const source = readFileSync(new URL('../../../src/dashboard/browser/maps.ts', import.meta.url), 'utf8');
    const removal = 'delete Map.groupBy; delete Map.prototype.getOrInsertComputed; delete WeakMap.prototype.getOrInsertComputed;';
    const use = `
      const [map, weak, made] = [new Map(), new WeakMap(), []];
      const found = ['a', 'b', 'a'].map((key) => map.getOrInsertComputed(key, (given) => void made.push(given)));
      const kept = [1, 2].map((value) => weak.getOrInsertComputed(map, () => value));
      JSON.stringify([found, made, kept, [...Map.groupBy(new Set([5, 6, 7, 9]), (item, index) => (item + index) % 3)]]);`;
    assert.equal(runInNewContext(removal + transformSync(source, { loader: 'ts' }).code + use), runInNewContext(use));
  });

  test('names are converted as by Node', () => {
    for (const name of ['example.com', 'bücher.example', 'a b', '']) assert.equal(domainToASCII(name), url.domainToASCII(name), name);
  });
});
