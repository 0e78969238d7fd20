import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { readMetadata, writeMetadata } from '../../../../src/cluster/identity/member-metadata.ts';

const at = Date.UTC(2026, 10, 21, 14, 0, 0, 7);
const text = (bytes: Uint8Array) => Buffer.from(bytes).toString('utf8');

describe('member metadata', () => {
  it('has the format of the original OpenGSLB', () => {
    const whole = writeMetadata({ role: 'overwatch', region: 'eu', version: '1.0.0' }, at);
    assert.equal(text(whole), '{"role":"overwatch","region":"eu","version":"1.0.0","timestamp":"2026-11-21T14:00:00.007Z"}');
    const without = writeMetadata({ role: 'agent', region: '', version: '1.0.0' }, at);
    assert.equal(text(without), '{"role":"agent","version":"1.0.0","timestamp":"2026-11-21T14:00:00.007Z"}');
  });
  it('omits the region above 512 bytes', () => {
    const written = writeMetadata({ role: 'agent', region: 'ä'.repeat(250), version: 'v'.repeat(500) }, at);
    assert.ok(written.length <= 512);
    assert.deepEqual(readMetadata(written), { role: 'agent', region: '', version: 'v'.repeat(64) });
  });

  const rows: readonly (readonly [string, unknown, ReturnType<typeof readMetadata>])[] = [
    ['all fields', { role: 'agent', region: 'eu', version: '2', timestamp: 'x' }, { role: 'agent', region: 'eu', version: '2' }],
    ['only a role', { role: 'overwatch' }, { role: 'overwatch', region: '', version: '' }],
    ['wrong types', { role: 'agent', region: 7, version: null }, { role: 'agent', region: '', version: '' }],
    ['another role', { role: 'admin' }, undefined],
    ['an array', ['agent'], undefined],
    ['null', null, undefined],
    ['a string', 'agent', undefined],
    ['a region above the limit', { role: 'agent', region: 'x'.repeat(600) }, undefined],
  ];
  for (const [what, json, metadata] of rows)
    it(`reads ${what}`, () => assert.deepEqual(readMetadata(Buffer.from(JSON.stringify(json))), metadata));
  it('rejects empty input and invalid JSON', () => {
    assert.equal(readMetadata(new Uint8Array()), undefined);
    assert.equal(readMetadata(Buffer.from('{"role":"agent"')), undefined);
  });
});
