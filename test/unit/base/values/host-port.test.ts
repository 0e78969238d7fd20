import assert from 'node:assert/strict';
import { it } from 'node:test';
import { hostOf, joinHostPort, splitHostPort } from '../../../../src/base/values/host-port.ts';

for (const [text, host, port] of [
  ['192.0.2.7:80', '192.0.2.7', 80],
  ['ns.example.com:65535', 'ns.example.com', 65_535],
  ['[2001:db8::7]:80', '2001:db8::7', 80],
  ['[fe80::1%eth0]:0', 'fe80::1%eth0', 0],
  [':53', '', 53],
] as const) {
  it(`joins and splits ${text}`, () => {
    assert.equal(joinHostPort(host, port), text);
    assert.deepEqual(splitHostPort(text), { host, port });
    assert.equal(hostOf(text), host);
  });
}

it('removes the brackets of an address without a port', () => {
  assert.deepEqual(splitHostPort('[2001:db8::7]'), { host: '2001:db8::7', port: undefined });
});

for (const text of ['', 'name', '2001:db8::7', '::1:53', 'name:', 'name:http', 'name:-1', 'name:123456', '[::1', '[::1]53']) {
  it(`finds no port in "${text}"`, () => assert.deepEqual(splitHostPort(text), { host: text, port: undefined }));
}
