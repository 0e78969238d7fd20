import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { resolverResultOf } from '../../../src/dns/delegation/resolver-answer.ts';
import { currentAnswersOf, originsOf } from '../../../src/history/answer-origins.ts';
import { timelineBetween } from '../../../src/history/past-timeline.ts';
import { machine } from '../../../src/platform/host/machine.ts';
import { a, app, at, b, c, configured, events, oneDomain, overridden, stateOf, unchecked } from '../../support/given.ts';

const start = Date.UTC(2026, 10, 21, 3);
const drainedAt = start + 12 * 60_000;
const zones = [{ name: 'example.com', records: [{ name: 'mail', type: 'A', address: c }] }];
const domain = { answers: 'all', ttl: 30, aliases: ['*.www.example.com'] };
const moments = [
  at(start, ...configured(oneDomain([a, b], domain, { ...unchecked, dns: { zones } }))),
  at(drainedAt, overridden(b, 'drain')),
];
const state = stateOf(...moments);

async function originOf(answer: string, seconds: number, { name = app, position = 1, ofPeers = [] } = {}) {
  const source = {
    async *readEvents({ from = 1 } = {}) {
      yield events(...moments).slice(from - 1);
    },
  };
  const current = { ...currentAnswersOf(machine.network, state, 'test', 'example.com', name), ofPeers };
  const reach = { oldest: { position, at: start }, now: drainedAt + seconds * 1_000 };
  const [{ origin, text }] = await originsOf([answer], current, reach, (...period) => timelineBetween(source, ...period));
  return `${origin} | ${text}`;
}

describe('the origin of an answer', () => {
  for (const [what, answer, seconds, options, expected] of [
    ['that is current', a, 5, {}, /^current \| ours now$/],
    ['within its TTL', b, 30, {}, /^cached \| ours until 2026-11-21 03:12:00Z \(.*\); the TTL of 30s has not passed$/],
    ['after its TTL', b, 31, {}, /^expired \| ours until 2026-11-21 03:12:00Z .*has passed$/],
    ['of yesterday', b, 86_400, {}, /^expired \| ours until 2026-11-21 03:12:00Z/],
    ['below a wildcard that is an alias', b, 5, { name: 'shop.www.example.com' }, /^cached/],
    ['of a static record', c, 5, { name: 'mail.example.com' }, /^current/],
    ['that no static record has now', a, 5, { name: 'mail.example.com' }, /^unknown .*static records/],
    ['that the log lacks', c, 5, {}, /^never \| never ours: .* begins 2026-11-21 03:00:00Z$/],
    [
      'that a shortened log lacks',
      c,
      5,
      { position: 900 },
      /^unknown \| unknown: not ours since 2026-11-21 03:00:00Z, and earlier events are deleted$/,
    ],
    ['that a peer may have given', c, 5, { ofPeers: [c] }, /^unknown .*a peer may have$/],
  ] as const) {
    it(what, async () => assert.match(await originOf(answer, seconds, options), expected));
  }
});

describe('the result for a resolver', () => {
  for (const [what, answer, origins, hasAnswers, expected] of [
    ['with current and cached answers', { answers: [a, b] }, ['current', 'cached'], true, 'matches'],
    ['with an expired answer', { answers: [a, b] }, ['unknown', 'expired'], true, 'differs'],
    ['with a foreign answer', { answers: [a] }, ['never'], true, 'differs'],
    ['with an answer beyond the log', { answers: [a] }, ['unknown'], true, 'unknown'],
    ['with SERVFAIL', { answers: [], rcode: 'SERVFAIL' }, [], true, 'differs'],
    ['without an address', { answers: [] }, [], true, 'differs'],
    ['without an address, like this node', { answers: [], rcode: 'NXDOMAIN' }, [], false, 'matches'],
    ['that cannot be asked', { answers: [], failure: 'timeout' }, [], true, 'unknown'],
  ] as const) {
    it(what, () => assert.equal(resolverResultOf(answer, origins, hasAnswers), expected));
  }
});
