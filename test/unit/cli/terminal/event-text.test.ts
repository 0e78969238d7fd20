import assert from 'node:assert/strict';
import { test } from 'node:test';
import { causeText } from '../../../../src/cli/terminal/event-text.ts';
import type { NewEvent } from '../../../../src/events/event.ts';
import { effectiveStatusOf } from '../../../../src/projections/effective-status.ts';
import { type Server, serverOf } from '../../../../src/projections/registry.ts';
import { a, a6, app, at, b6, c, checked, configured, events, oneDomain, registered, stateOf } from '../../../support/given.ts';

const other = 'other.example.com';

/** The causes of the status of `address`, without position and time, if `between` happens between two timeouts. */
function causesOf(address: string, between: readonly NewEvent[]): string[] {
  const timeout = checked(address, 'failed', { status: null, firstByteUs: null, error: 'no answer' });
  const domain = oneDomain([{ address, health_check: { failure_threshold: 2 } }]);
  const moment = at(0, ...configured(domain), timeout, ...between, timeout);
  const state = stateOf(moment);
  const log = events(moment);
  const server = serverOf(state.registry, app, address, 80) as Server;
  return effectiveStatusOf(state, server).causes.map((position) => causeText(position, log[position - 1], server).replace(/^.*?Z /, ''));
}

test('a check of another server among the causes says why it is there', () => {
  const rows = [
    [a, 'IPv4', c, other, 80, 'ok', `${c}:80 succeeded in 1.1 ms`],
    [a, 'IPv4', c, other, 80, 'failed', `${c}:80 failed: status 500`],
    [a, 'IPv4', c, app, 80, 'ok', `${c}:80 succeeded in 1.1 ms`],
    [a, 'IPv4', a, other, 80, 'ok', `${a}:80 succeeded in 1.1 ms`],
    [a, 'IPv4', a, app, 81, 'ok', `${a}:81 succeeded in 1.1 ms`],
    [a6, 'IPv6', b6, other, 80, 'ok', `[${b6}]:80 succeeded in 1.1 ms`],
  ] as const;
  for (const [address, family, replied, service, port, result, text] of rows) {
    const own = `check of ${address === a ? a : `[${a6}]`}:80 failed: no answer`;
    assert.deepEqual(causesOf(address, [registered(replied, { service, port }), checked(replied, result, { service, port })]), [
      own,
      `${family} works from this overwatch, since another server replied (${service}): check of ${text}`,
      own,
    ]);
  }
});

test('a cause that is no check has no such label', () => {
  const server = { service: app, address: a, port: 81 };
  assert.match(causeText(1, events(at(0, registered(a)))[0], server), /Z server \S+ registered/);
});
