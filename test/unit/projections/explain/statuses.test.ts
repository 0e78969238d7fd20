/** The agent of a server in explanations: overruled claims, and the check that decides beside a missing heartbeat. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createGeography } from '../../../../src/dns/geography/geography.ts';
import type { NewEvent } from '../../../../src/events/event.ts';
import { explainService } from '../../../../src/history/explanation.ts';
import { explanationSchema } from '../../../../src/history/shapes/explanation.ts';
import * as given from '../../../support/given.ts';

const { a, app, at, checked, failing, overridden } = given;
const start = at(
  0,
  ...given.configured(given.oneDomain([], {}, { overwatch: { server_networks: given.server_networks } })),
  ...given.joined('web-1', a),
);

function serverAfter(...moments: readonly given.Moment[]) {
  const state = given.stateOf(start, ...moments);
  return explanationSchema.parse(explainService({ state, geography: createGeography(state) }, app)).candidates[0]?.servers[0];
}

const unhealthy = given.received(given.heartbeat(2, { claims: given.claims(given.claimed(a, { healthy: false })) }));
const rows: readonly (readonly [readonly NewEvent[], string | undefined])[] = [
  [[], undefined],
  [[checked(a, 'ok')], undefined],
  [[unhealthy, ...failing(a)], undefined],
  [[given.draining(a)], undefined],
  [[checked(a, 'ok'), given.cordoned()], undefined],
  [failing(a), 'healthy, but health checks take precedence'],
  [[unhealthy, checked(a, 'ok')], 'unhealthy, but health checks take precedence'],
  [[overridden(a, 'down')], 'healthy, but a human override takes precedence'],
  [[unhealthy, overridden(a, 'up', { authority: 'tool' })], 'unhealthy, but a tool override takes precedence'],
  [[given.draining(a), overridden(a, 'up')], 'draining, but a human override takes precedence'],
];

for (const [events, text] of rows) {
  test(`after ${events.map(({ type }) => type).join(', ') || 'a claim'}: ${text ?? 'no claim is overruled'}`, () => {
    assert.equal(serverAfter(at(1_000, ...events))?.overruled?.text, text && `agent web-1 reports it ${text}`);
  });
}

test('a stale agent has no claim', () => {
  assert.equal(serverAfter(at(200_000, ...failing(a)))?.overruled, undefined);
});

test('the server of a stale agent is out because of its failed check, which is cited', () => {
  const moments = [at(1_000, checked(a, 'ok')), at(200_000, checked(a, 'failed'))];
  const { status, reason = '', causes } = serverAfter(...moments)?.health ?? {};
  assert.equal(status, 'stale');
  assert.match(reason, /^no heartbeat .*, and its last check failed: status 500$/);
  assert.equal(causes?.at(-1), given.events(start, ...moments).length);
});
