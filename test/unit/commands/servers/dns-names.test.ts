/** Servers with a DNS name: from its addresses to registered servers and answers. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { runSteps } from '../../../../src/base/steps.ts';
import { type Command, isRejection } from '../../../../src/commands/command.ts';
import { applyConfiguration } from '../../../../src/commands/configuration/apply-own-configuration.ts';
import { decide } from '../../../../src/commands/decide.ts';
import type { NewEvent } from '../../../../src/events/event.ts';
import type { Configuration } from '../../../../src/events/settings/configuration.ts';
import { answerOf } from '../../../../src/projections/answers/answers.ts';
import type { ActiveConfiguration } from '../../../../src/projections/configuration/configuration.ts';
import { evolve } from '../../../../src/projections/evolve.ts';
import { checkSettingsOf } from '../../../../src/projections/health/check-settings.ts';
import { healthOf } from '../../../../src/projections/health/health.ts';
import { type Server, serverOf, serversOf } from '../../../../src/projections/servers/registry.ts';
import { initialState, type State } from '../../../../src/projections/state.ts';
import {
  a,
  a6,
  app,
  applying,
  at,
  b,
  b6,
  c,
  checked,
  configurationOf,
  deregistered,
  events,
  order,
  overridden,
  registered,
  resolved,
  restated,
  stateOf,
  times,
  unchecked,
  updated,
} from '../../../support/given.ts';

const balancer = 'my-alb-123.eu-central-1.elb.example.net';
const other = 'other-alb.example.net';

type ServerInput = Partial<Configuration['regions'][number]['servers'][number]>;

/** One domain with these servers, all in one region. */
const withServers = (...servers: readonly ServerInput[]): Configuration =>
  configurationOf({
    ...unchecked,
    regions: [{ name: 'eu', servers: servers.map((server) => ({ service: app, ...server })) }],
    domains: [{ name: app, regions: ['eu'], routing_algorithm: 'failover', answers: 'all' }],
  });

function take(state: State, facts: readonly NewEvent[]): readonly NewEvent[] {
  for (const event of events(at(state.at, ...facts))) evolve(state, { ...event, position: state.position + 1 });
  return facts;
}

/** Executes the command and returns its events without the actor. */
function execute(state: State, command: Command): readonly NewEvent[] {
  const decision = decide(order(command), state);
  assert.ok('facts' in decision, JSON.stringify(decision));
  return take(
    state,
    decision.facts.map(({ actor: _someone, ...fact }) => fact as NewEvent),
  );
}

const record = (state: State, name: string, ...addresses: readonly string[]) =>
  execute(state, { kind: 'recordDnsNames', names: [{ name, addresses }] });
const apply = (state: State, configuration: Configuration) => execute(state, applying(configuration, { force: true }));

function given(...servers: readonly ServerInput[]): State {
  const state = initialState();
  apply(state, withServers(...servers));
  return state;
}

const weightsOf = ({ registry }: State) =>
  Object.fromEntries(Array.from(serversOf(registry, app), ({ address, weight }) => [address, weight]));
const answered = (state: State) => answerOf(state, app)?.families.A?.answerSet.variants[0]?.addresses;

describe('the addresses of a DNS name', () => {
  it('are registered as servers with the settings of the name', () => {
    const state = given({ dns_name: balancer, port: 443, weight: 0, host: app, health_check: { type: 'https' } });
    const words = { source: 'static', port: 443, weight: 0, host: app, health_check: { type: 'https' }, dns_name: balancer } as const;
    assert.deepEqual(record(state, balancer, b, a), [resolved(balancer, a, b), registered(a, words), registered(b, words)]);
    assert.equal(serverOf(state.registry, app, a, 443)?.dnsName, balancer);
  });

  it('are recorded only if they changed, and never as none', () => {
    const state = given({ dns_name: balancer });
    record(state, balancer, a, b);
    assert.deepEqual(record(state, balancer, b, a, b), []);
    assert.deepEqual(record(state, balancer), []);
  });

  it('are recorded with the rotation of the name, also if only that changed', () => {
    const state = given({ dns_name: balancer });
    record(state, balancer, a);
    const names = [{ name: balancer, addresses: [a] }];
    const rotates = { ...resolved(balancer, a).data, rotates: true as const };
    const recordWith = (rotating: boolean) =>
      execute(state, { kind: 'recordDnsNames', names: names.map((name) => ({ ...name, rotates: rotating })) });
    assert.deepEqual(recordWith(false), []);
    assert.deepEqual(recordWith(true), [{ type: 'dns_name.resolved', data: rotates }]);
    assert.deepEqual(recordWith(true), []);
    assert.equal(stateOf(at(0, restated(state))).dnsNames.get(balancer)?.rotates, true);
    assert.deepEqual(recordWith(false), [resolved(balancer, a)]);
  });

  it('replace the earlier ones, and servers that stay keep their health and overrides', () => {
    const state = given({ dns_name: balancer });
    record(state, balancer, a, b);
    take(state, [...times(2, checked(b, 'ok')), overridden(b, 'drain')]);
    const words = { source: 'static', weight: 50, dns_name: balancer } as const;
    assert.deepEqual(record(state, balancer, b, c), [resolved(balancer, b, c), registered(c, words), deregistered(a)]);
    assert.equal(healthOf(state.health, app, b, 80)?.run, 2);
    assert.deepEqual(answered(state), [c]);
  });

  for (const [what, weight, addresses, expected] of [
    ['one gets all of it', 100, [a], { [a]: 100 }],
    ['each gets an equal part', 100, [a, b, c], { [a]: 33, [b]: 33, [c]: 33 }],
    ['families do not share, because a client gets one', 100, [a, a6, b6], { [a]: 100, [a6]: 50, [b6]: 50 }],
    ['no part is less than 1', 1, [a, b], { [a]: 1, [b]: 1 }],
    ['0 drains all', 0, [a, b], { [a]: 0, [b]: 0 }],
  ] as const) {
    it(`share its weight: ${what}`, () => {
      const state = given({ dns_name: balancer, weight });
      record(state, balancer, ...addresses);
      assert.deepEqual(weightsOf(state), expected);
    });
  }

  for (const [what, down, expected] of [
    ['all of them are healthy', [], { [a]: 25, [b]: 25, [a6]: 100, [c]: 50 }],
    ['one is down', [a], { [b]: 50, [a6]: 100, [c]: 50 }],
    ['all are down', [a, b], { [a6]: 100, [c]: 50 }],
  ] as const) {
    it(`leave no part of it to addresses that are down: ${what}`, () => {
      const state = given({ dns_name: balancer, weight: 50 }, { address: c, weight: 50 }, { dns_name: other, weight: 100 });
      record(state, balancer, a, b);
      record(state, other, a6);
      take(
        state,
        down.map((address) => overridden(address, 'down')),
      );
      const answering = answerOf(state, app)?.candidates.filter(({ answers }) => answers) ?? [];
      assert.deepEqual(Object.fromEntries(answering.map(({ address, weight }) => [address, weight])), expected);
    });
  }

  it('update the weights of those that stay if their number changes', () => {
    const state = given({ dns_name: balancer });
    record(state, balancer, a);
    const added = registered(b, { source: 'static', weight: 50, dns_name: balancer });
    assert.deepEqual(record(state, balancer, a, b), [resolved(balancer, a, b), updated(a, { weight: 50 }), added]);
  });

  it('leave an address to its own entry, and to the name that has it', () => {
    const servers = [{ address: a, weight: 7 }, { dns_name: balancer }, { dns_name: other }];
    const state = given(...servers);
    const nameOf = (address: string) => serverOf(state.registry, app, address, 80)?.dnsName;
    record(state, other, a, b, c);
    assert.deepEqual(record(state, balancer, a, b), [resolved(balancer, a, b)], 'a name earlier in the file takes no address');
    assert.deepEqual([nameOf(a), nameOf(b), nameOf(c)], [undefined, other, other]);
    assert.equal(apply(state, withServers(...servers, { address: a6 })).filter(({ type }) => type !== 'configuration.applied').length, 1);
    record(state, other, c);
    assert.equal(nameOf(b), balancer, 'the other name no longer has it');
    record(state, other, b, c);
    assert.equal(nameOf(b), balancer);
  });

  it('belong to the first name in the file if several names get them at once', () => {
    const state = given({ dns_name: balancer }, { dns_name: other });
    execute(state, { kind: 'recordDnsNames', names: [other, balancer].map((name) => ({ name, addresses: [a] })) });
    assert.equal(serverOf(state.registry, app, a, 80)?.dnsName, balancer);
  });

  it('take the place of the name in the order of failover', () => {
    const state = given({ address: c }, { dns_name: balancer }, { address: a });
    record(state, balancer, b);
    assert.deepEqual(answered(state), [c, b, a]);
  });
});

describe('a configuration with a DNS name', () => {
  it('uses the known addresses at once', () => {
    const state = initialState();
    assert.deepEqual(record(state, balancer, a), [resolved(balancer, a)]);
    const [, ...servers] = apply(state, withServers({ dns_name: balancer }));
    assert.deepEqual(servers, [registered(a, { source: 'static', dns_name: balancer })]);
  });

  it('keeps the health of a server that was listed with the same address', () => {
    const state = given({ address: a });
    take(state, times(2, checked(a, 'ok')));
    record(state, balancer, a);
    const [, ...servers] = apply(state, withServers({ dns_name: balancer }));
    assert.deepEqual(servers, [registered(a, { source: 'static', dns_name: balancer })]);
    assert.equal(healthOf(state.health, app, a, 80)?.run, 2);
    const [, ...back] = apply(state, withServers({ address: a }));
    assert.deepEqual(back, [registered(a, { source: 'static' })]);
    assert.equal(serverOf(state.registry, app, a, 80)?.dnsName, undefined);
  });

  it('updates its servers if its settings change', () => {
    const state = given({ dns_name: balancer });
    record(state, balancer, a, b);
    const [, ...servers] = apply(state, withServers({ dns_name: balancer, weight: 10 }));
    assert.deepEqual(servers, [updated(a, { weight: 5 }), updated(b, { weight: 5 })]);
  });

  it('checks the addresses with the name as the host, unless another one is configured', () => {
    const hostOf = (server: ServerInput, host?: string) => {
      const { regions, ...rest } = withServers({ dns_name: balancer, ...server });
      const state = initialState();
      apply(state, { ...rest, regions: regions.map((region) => ({ ...region, health_check: host === undefined ? {} : { host } })) });
      record(state, balancer, a);
      return checkSettingsOf(state.configuration as ActiveConfiguration, serverOf(state.registry, app, a, 80) as Server).host;
    };
    assert.deepEqual([hostOf({}), hostOf({}, app), hostOf({ host: 'own.example.com' }, app)], [balancer, app, 'own.example.com']);
  });

  it('removes the servers and the addresses of a name that it no longer has', () => {
    const state = given({ dns_name: balancer }, { address: c });
    record(state, balancer, a);
    const [, ...servers] = apply(state, withServers({ address: c }));
    assert.deepEqual(servers, [deregistered(a)]);
    assert.equal(state.dnsNames.size, 0);
  });

  it('changes no server whose region is skipped because it is large and unchanged', () => {
    const many = Array.from({ length: 300 }, (_, index) => ({ service: app, address: `198.51.${index >> 8}.${index & 255}` }));
    const regions = (weight: number) => [
      { name: 'large', servers: many },
      { name: 'eu', servers: [{ service: app, dns_name: balancer, weight }] },
    ];
    const domains = [{ name: app, regions: ['large', 'eu'] }];
    const state = initialState();
    apply(state, configurationOf({ regions: regions(1), domains }));
    record(state, balancer, '198.51.0.7', a);
    const decision = runSteps(applyConfiguration(applying(configurationOf({ regions: regions(4), domains })), state));
    assert.ok(!isRejection(decision));
    assert.deepEqual(decision.slice(1), [updated(a, { weight: 2 })]);
  });
});
