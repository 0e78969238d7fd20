import assert from 'node:assert/strict';
import { test } from 'node:test';
import { causeText } from '../../../../src/cli/terminal/event-text.ts';
import type { NewEvent } from '../../../../src/events/event.ts';
import { effectiveStatusOf } from '../../../../src/projections/servers/effective-status.ts';
import { type Server, serverOf } from '../../../../src/projections/servers/registry.ts';
import {
  a,
  a6,
  app,
  at,
  b,
  b6,
  c,
  checked,
  claimed,
  claims,
  configured,
  events,
  heartbeat,
  oneDomain,
  received,
  registered,
  stateOf,
} from '../../../support/given.ts';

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

test('the causes of a timeout omit the reply of another server', () => {
  const rows = [
    [a, c, other, 80, 'ok'],
    [a, c, other, 80, 'failed'],
    [a, c, app, 80, 'ok'],
    [a, a, other, 80, 'ok'],
    [a, a, app, 81, 'ok'],
    [a6, b6, other, 80, 'ok'],
  ] as const;
  for (const [address, replied, service, port, result] of rows) {
    const own = `check of ${address === a ? a : `[${a6}]`}:80 failed: no answer`;
    assert.deepEqual(causesOf(address, [registered(replied, { service, port }), checked(replied, result, { service, port })]), [own, own]);
  }
});

test('a check of another server says why it is there', () => {
  const [event] = events(at(0, checked(c, 'ok', { service: other })));
  assert.match(causeText(1, event, { service: app, address: a, port: 80 }), /IPv4 works from this overwatch, since another server replied/);
});

test('of a batch of heartbeats, a cause shows only what concerns the server', () => {
  const many = claims(b, c, '192.0.2.4', claimed(a, { healthy: false }));
  const [event] = events(at(0, received(heartbeat(1, { agent: 'web-2' }), heartbeat(1, { claims: many }))));
  assert.match(
    causeText(1, event, { service: app, address: a, port: 80, agent: 'web-1' }),
    /Z agent web-1 reports 192.0.2.1:80 unhealthy$/,
  );
  assert.match(causeText(1, event, { service: app, address: a, port: 81, agent: 'web-2' }), /Z agent web-2 sent a heartbeat$/);
});

test('a cause that is no check has no such label', () => {
  const server = { service: app, address: a, port: 81 };
  assert.match(causeText(1, events(at(0, registered(a)))[0], server), /Z server \S+ registered/);
});
