/** Values that the configuration schema completes or rejects with one message. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { configuration } from '../../../../src/events/settings/configuration.ts';

const resolverOf = (written: string) => {
  const { data, error } = configuration.safeParse({ overwatch: { resolvers: [written] } });
  return error?.issues.map(({ message }) => message) ?? data?.overwatch.resolvers?.[0];
};

for (const [written, expected] of [
  ['127.0.0.1', '127.0.0.1:53'],
  ['127.0.0.1:5353', '127.0.0.1:5353'],
  ['2001:db8::2', '[2001:db8::2]:53'],
  ['[2001:db8::2]', '[2001:db8::2]:53'],
  ['[2001:db8::2]:5353', '[2001:db8::2]:5353'],
] as const) {
  test(`the resolver ${written} is ${expected}`, () => assert.equal(resolverOf(written), expected));
}

for (const written of ['dns.example.com', 'dns.example.com:53', '0.0.0.0', '10.0.0.2:0', '10.0.0.2:99999', '']) {
  test(`the resolver "${written}" has one error`, () => {
    const messages = resolverOf(written);
    assert(Array.isArray(messages) && messages.length === 1, String(messages));
    assert.match(String(messages[0]), /^expected an IP address such as 10\.0\.0\.2/);
  });
}

test('a nameserver of a parent zone has port 53 unless another is given', () => {
  const parents = [{ zone: 'com', servers: ['192.0.2.1', 'ns.example.com:5353'] }];
  const { dnssec } = configuration.parse({ overwatch: { dnssec: { parents } } }).overwatch;
  assert.deepEqual(dnssec.parents?.[0]?.servers, ['192.0.2.1:53', 'ns.example.com:5353']);
});
