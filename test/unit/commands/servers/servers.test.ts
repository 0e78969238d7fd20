/** Registering, updating and deregistering servers: one row for each row of the table in `servers.ts`, and each rejection. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type DeregisterServer, isRejection, type RegisterServer, type UpdateServer } from '../../../../src/commands/command.ts';
import { decide } from '../../../../src/commands/decide.ts';
import type { RejectionReason } from '../../../../src/commands/rejection-reasons.ts';
import { deregisterServer, registerServer, serversMax, updateServer } from '../../../../src/commands/servers/servers.ts';
import type { NewEvent } from '../../../../src/events/event.ts';
import { type Server, serversOf } from '../../../../src/projections/servers/registry.ts';
import { initialState, type State } from '../../../../src/projections/state.ts';
import {
  a,
  app,
  at,
  b,
  c,
  configured,
  deregistered,
  oneDomain,
  order,
  overridden,
  registered,
  stateOf,
  unchecked,
  updated,
} from '../../../support/given.ts';

const check = { type: 'tcp', interval: '5s', timeout: '1s' } as const;
/** `a` is from the configuration, `b` from the API with all optional fields. */
const ofB = { host: 'b.example', health_check: check, weight: 7 };
const known = () => stateOf(at(1_000, ...configured(oneDomain([a, { address: c, region: 'us' }], {}, unchecked)), registered(b, ofB)));

const registering = (address: string, words: Partial<RegisterServer> = {}): RegisterServer => {
  return { kind: 'registerServer', service: app, address, port: 80, region: 'eu', weight: 100, force: false, ...words };
};
const updating = (address: string, words: Partial<UpdateServer> = {}): UpdateServer => {
  return { kind: 'updateServer', service: app, address, port: 80, force: false, ...words };
};
const deregistering = (address: string, words: Partial<DeregisterServer> = {}): DeregisterServer => {
  return { kind: 'deregisterServer', service: app, address, port: 80, force: false, ...words };
};

type Expected = readonly NewEvent[] | RejectionReason;
const decisionOn = (command: RegisterServer | UpdateServer | DeregisterServer, state: State) => {
  if (command.kind === 'registerServer') return registerServer(command, state);
  return command.kind === 'updateServer' ? updateServer(command, state) : deregisterServer(command, state);
};

const slow = { interval: '1s', timeout: '2s' };
const other = 'other.example.com';
const rows: readonly (readonly [string, RegisterServer | UpdateServer | DeregisterServer, Expected])[] = [
  ['a new server', registering('192.0.2.9'), [registered('192.0.2.9')]],
  [
    'a new server with all optional fields',
    registering('192.0.2.9', { weight: 0, host: 'x', healthCheck: check, region: 'us' }),
    [registered('192.0.2.9', { weight: 0, host: 'x', health_check: check, region: 'us' })],
  ],
  ['another port of a server', registering(a, { port: 81 }), [registered(a, { port: 81 })]],
  ['a new server at a forbidden address', registering('127.0.0.1'), 'server-network'],
  [
    'a new server whose checks use a forbidden address',
    registering('192.0.2.9', { healthCheck: { address: '127.0.0.1' } }),
    'server-network',
  ],
  [
    'a new server whose checks use another address',
    registering('192.0.2.9', { healthCheck: { address: a } }),
    [registered('192.0.2.9', { health_check: { address: a } })],
  ],
  ['a new server without one of several regions', registering('192.0.2.9', { region: null }), 'unknown-region'],
  ['a new server in an unknown region', registering('192.0.2.9', { region: 'mars' }), 'unknown-region'],
  ['a server of the configuration again', registering(a), 'server-exists'],
  ['a server of the API again', registering(b), 'server-exists'],
  ['a new server of an unknown service', registering('192.0.2.9', { service: other }), 'unknown-service'],
  ['a new server with a timeout above the interval', registering('192.0.2.9', { healthCheck: slow }), 'check-inconsistent'],
  ['an unknown server', updating('192.0.2.9', { weight: 1 }), 'unknown-server'],
  ['an unknown port', updating(a, { port: 81, weight: 1 }), 'unknown-server'],
  ['an unknown service', updating(a, { service: other }), 'unknown-service'],
  ['an unknown region', updating(b, { region: 'mars' }), 'unknown-region'],
  ['another region', updating(b, { region: 'us' }), [updated(b, { ...ofB, region: 'us' })]],
  ['another weight, keeping other fields', updating(b, { weight: 8 }), [updated(b, { ...ofB, weight: 8 })]],
  ['another host', updating(b, { host: 'x' }), [updated(b, { ...ofB, host: 'x' })]],
  ['no host', updating(b, { host: null }), [updated(b, { weight: 7, health_check: check })]],
  ['another health check', updating(b, { healthCheck: { type: 'http' } }), [updated(b, { ...ofB, health_check: { type: 'http' } })]],
  ['no health check of its own', updating(b, { healthCheck: null }), [updated(b, { weight: 7, host: 'b.example' })]],
  ['a timeout above the interval', updating(b, { healthCheck: slow }), 'check-inconsistent'],
  ['a retry interval above the interval', updating(b, { healthCheck: { retry_interval: '1h' } }), 'check-inconsistent'],
  ['a forbidden address of the health checks', updating(b, { healthCheck: { address: '127.0.0.1' } }), 'server-network'],
  ['another address for checks of the configuration', updating(a, { healthCheck: { address: b } }), 'static-server'],
  ['unchanged fields', updating(b, { weight: 7, region: 'eu', host: 'b.example', healthCheck: check }), []],
  ['a server of the configuration', updating(a, { weight: 1 }), [updated(a, { weight: 1 })]],
  ['an unknown server', deregistering('192.0.2.9'), 'unknown-server'],
  ['an unknown service', deregistering(b, { service: other }), 'unknown-service'],
  ['a server of the configuration', deregistering(a), 'static-server'],
  ['a server of the API', deregistering(b), [deregistered(b)]],
];

describe('a command about servers', () => {
  for (const [title, command, expected] of rows) {
    const outcome = typeof expected === 'string' ? expected : `${expected.map(({ type }) => type).join() || 'nothing'}`;
    it(`${command.kind}, ${title}: ${outcome}`, () => {
      const decision = decisionOn(command, known());
      assert.deepEqual(isRejection(decision) ? decision.rejected : decision, expected);
    });
  }

  it('requires no region if the service has only one', () => {
    const state = stateOf(at(1_000, ...configured(oneDomain([{ address: a, region: 'us' }], {}, unchecked))));
    assert.deepEqual(registerServer(registering(b, { region: null }), state), [registered(b, { region: 'us' })]);
  });

  it('is rejected before the first configuration', () => {
    const decision = registerServer(registering(a), initialState());
    assert.equal(isRejection(decision) && decision.rejected, 'unknown-service');
  });

  it('is rejected at the server limit', () => {
    const state = known();
    const [server] = [...serversOf(state.registry, app)];
    assert(server !== undefined);
    const many = new Map(Array.from({ length: serversMax - 1 }, (_, nth) => [`${nth}`, server as Server]));
    state.registry.set(app, many);
    assert.deepEqual(registerServer(registering('192.0.2.9'), state), [registered('192.0.2.9')]);
    many.set('one more', server as Server);
    const decision = registerServer(registering('192.0.2.9'), state);
    assert.equal(isRejection(decision) && decision.rejected, 'too-many-servers');
  });

  it('is rejected when it would leave a service without healthy servers, unless forced', () => {
    const state = stateOf(at(1_000, ...configured(oneDomain([a], {}, unchecked)), registered(b), overridden(a, 'down')));
    for (const command of [deregistering(b), updating(b, { weight: 0 })]) {
      const ruling = decide(order(command), state);
      assert.equal(isRejection(ruling) && ruling.rejected, 'would-empty-service');
      assert('facts' in decide(order({ ...command, force: true }), state));
    }
  });

  it('reports the known regions and the affected server', () => {
    const region = registerServer(registering('192.0.2.9', { region: 'mars' }), known());
    assert(isRejection(region));
    assert.deepEqual([region.error.includes('mars'), region.remedy], [true, 'use one of eu, us']);
    const unknown = deregisterServer(deregistering('2001:db8::9'), known());
    assert(isRejection(unknown) && unknown.error === `${app} has no server [2001:db8::9]:80`);
  });
});
