/** The responses that BIND does not give. `test/integration/zones-compare.test.ts` has the others. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AUTHORITATIVE_ANSWER, encode } from 'dns-packet';
import * as fc from 'fast-check';
import { judgeName } from '../../../../src/dns/comparison/judge-name.ts';
import { outcomeOfResponse } from '../../../../src/dns/comparison/outcome.ts';
import { readCompressedName, wireNameOf } from '../../../../src/dns/protocol/names.ts';

const text = 'www.example.com';
const [zone, name] = [wireNameOf('example.com'), wireNameOf(text)];
const response = (flags: number, answers: readonly object[] = [], authorities: readonly object[] = []) =>
  encode(Object({ type: 'response', flags, questions: [{ type: 'A', name: text }], answers, authorities }));
const aa = AUTHORITATIVE_ANSWER;
const a = { type: 'A', name: 'WWW.example.com', data: '192.0.2.1' };
const cname = { type: 'CNAME', name: text, data: 'lb.example.net' };
const [address, nodata, nxdomain, servfail] = [response(aa, [a]), response(aa), response(aa | 3), response(2)];

for (const [title, role, before, after, expected] of [
  ['an answer from a cache', 'static', response(0, [a]), address, ['differences response']],
  ['a referral to the root', 'static', response(0, [], [{ type: 'NS', name: '.', data: 'a.example' }]), nodata, ['differences response']],
  ['SERVFAIL on both sides', 'static', servfail, servfail, ['not_compared both-fail']],
  ['a response that is cut', 'static', address.subarray(0, -1), address, ['not_compared no-response']],
  ['the response code after a CNAME', 'static', response(aa | 3, [cname]), response(aa, [cname]), []],
  ['an empty name that the old side denies', 'empty', nxdomain, nodata, ['expected empty-name']],
  ['an empty name that hides an old wildcard', 'empty', address, nodata, ['differences missing']],
  ['a load-balanced name without a server', 'changing', address, servfail, ['differences response']],
  ['an alias without addresses in place of a CNAME', 'changing', response(aa, [cname]), nodata, ['differences missing']],
  ['an address family that the old side lacks', 'changing', nodata, address, ['differences extra']],
] as const) {
  test(`judges ${title}`, () => {
    const findings = { differences: [], ttl_differences: [], expected: [], not_compared: [] };
    const side = (message: Buffer) => [{ server: 'a', outcomes: [outcomeOfResponse(message, zone, name, 1)] }];
    judgeName({ name, asked: name, types: [1], role, isApex: false }, side(before), side(after), findings);
    assert.deepEqual(
      Object.entries(findings).flatMap(([list, all]) => all.map(({ kind, reason }) => `${list} ${kind ?? reason}`)),
      expected,
    );
  });
}

test('reads any response without an exception, and follows no loop of pointers', async () => {
  assert.equal(readCompressedName(Buffer.from([1, 97, 0xc0, 0]), 0), undefined);
  const data = fc.uint8Array({ maxLength: 24, max: 5 });
  const damage = fc.array(fc.tuple(fc.nat(60), fc.nat(255)), { maxLength: 2 });
  const property = fc.property(fc.constantFrom(1, 2, 6, 15, 16, 17, 28, 35, 43, 65, 257), data, damage, (type, bytes, changes) => {
    const message = response(aa, [{ type: 'NULL', name: text, data: Buffer.from(bytes) }]);
    message.writeUInt16BE(type, message.length - bytes.length - 10);
    for (const [at, value] of changes) message[at] = value;
    outcomeOfResponse(message, zone, name, type);
  });
  await fc.assert(property, { numRuns: 3_000, seed: 1 });
});
