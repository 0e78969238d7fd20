import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encode, type Packet, TRUNCATED_RESPONSE } from 'dns-packet';
import { encodeQuery, isResponseTo } from '../../../../src/dns/resolution/exchange.ts';

const question = { type: 'A', name: 'app.example.com' } as const;
const query = encodeQuery(7, question, {});
const response = (packet: Packet = {}) => encode({ type: 'response', id: 7, questions: [question], ...packet });

for (const [what, message, belongs] of [
  ['the question', response(), true],
  ['the name in another case', response({ questions: [{ ...question, name: 'APP.example.com' }] }), true],
  ['no question, and REFUSED', response({ questions: [], flags: 5 }), true],
  ['no question, and TC', response({ questions: [], flags: TRUNCATED_RESPONSE }), true],
  ['no question, and NOERROR', response({ questions: [] }), false],
  ['no question, and NXDOMAIN', response({ questions: [], flags: 3 }), false],
  ['another ID', response({ id: 8 }), false],
  ['another name', response({ questions: [{ ...question, name: 'api.example.com' }] }), false],
  ['another type', response({ questions: [{ ...question, type: 'AAAA' }] }), false],
  ['another class', response({ questions: [{ ...question, class: 'CH' }] }), false],
  ['two questions', response({ questions: [question, question] }), false],
  ['half a question', response().subarray(0, -1), false],
  ['half a header', response().subarray(0, 5), false],
  ['the flags of a query', query, false],
] as const) {
  test(`a message with ${what} is ${belongs ? 'the' : 'no'} response to a query`, () =>
    assert.equal(isResponseTo(query, message), belongs));
}
