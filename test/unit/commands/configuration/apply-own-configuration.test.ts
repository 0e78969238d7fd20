/** Applying a configuration: one row for each row of the table of differences; everything else stays unchanged. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { runSteps } from '../../../../src/base/steps.ts';
import { isRejection } from '../../../../src/commands/command.ts';
import { applyConfiguration } from '../../../../src/commands/configuration/apply-own-configuration.ts';
import type { AgentRejectionReason } from '../../../../src/events/agents/agents.ts';
import type { NewEvent } from '../../../../src/events/event.ts';
import type { Configuration } from '../../../../src/events/settings/configuration.ts';
import { configurationDigest } from '../../../../src/projections/configuration/configuration.ts';
import { evolve } from '../../../../src/projections/evolve.ts';
import { serverOf, serversOf } from '../../../../src/projections/servers/registry.ts';
import { initialState, type State } from '../../../../src/projections/state.ts';
import {
  a,
  a6,
  agent1,
  app,
  applied,
  applying,
  at,
  b,
  believing,
  byRule,
  configurationOf,
  configured,
  deregistered,
  draining,
  events,
  joined,
  oneDomain,
  pinned,
  registered,
  stateOf,
  updated,
} from '../../../support/given.ts';

function factsOf(configuration: Configuration, state: State = initialState()): readonly NewEvent[] {
  const decision = runSteps(applyConfiguration(applying(configuration), state));
  assert.ok(!isRejection(decision), JSON.stringify(decision));
  return decision;
}

/** The state after these configurations were applied in order. */
function after(...configurations: readonly Configuration[]): State {
  const state = initialState();
  for (const configuration of configurations) take(state, factsOf(configuration, state));
  return state;
}

function take(state: State, facts: readonly NewEvent[]): void {
  for (const event of events(at(state.at, ...facts))) evolve(state, { ...event, position: state.position + 1 });
}

const fromFile = { source: 'static' } as const;

interface Row {
  readonly name: string;
  readonly old: Configuration | undefined;
  readonly next: Configuration;
  /** The events after `configuration.applied`. */
  readonly facts: readonly NewEvent[];
}

const table: readonly Row[] = [
  { name: 'no, yes', old: undefined, next: oneDomain([a]), facts: [registered(a, fromFile)] },
  { name: 'no, yes', old: oneDomain([a]), next: oneDomain([a, b]), facts: [registered(b, fromFile)] },
  { name: 'yes, other weight', old: oneDomain([a]), next: oneDomain([{ address: a, weight: 7 }]), facts: [updated(a, { weight: 7 })] },
  {
    name: 'yes, other region',
    old: oneDomain([a]),
    next: oneDomain([{ address: a, region: 'us' }]),
    facts: [updated(a, { region: 'us' })],
  },
  { name: 'yes, other host', old: oneDomain([a]), next: oneDomain([{ address: a, host: 'web' }]), facts: [updated(a, { host: 'web' })] },
  {
    name: 'yes, other check',
    old: oneDomain([{ address: a, health_check: { path: '/a' } }]),
    next: oneDomain([{ address: a, health_check: { path: '/b' } }]),
    facts: [updated(a, { health_check: { path: '/b' } })],
  },
  { name: 'yes, same', old: oneDomain([a, b]), next: oneDomain([b, a]), facts: [] },
  { name: 'yes, no', old: oneDomain([a, b]), next: oneDomain([b]), facts: [deregistered(a)] },
  {
    name: 'another port is another server',
    old: oneDomain([a6]),
    next: oneDomain([{ address: a6, port: 81 }]),
    facts: [registered(a6, { port: 81, ...fromFile }), deregistered(a6)],
  },
];

describe('applying a configuration', () => {
  for (const { name, old, next, facts } of table) {
    it(`server in the old, in the new (${name}): ${facts.map(({ type }) => type).join(', ') || 'nothing'}`, () => {
      const state = old === undefined ? initialState() : after(old);
      assert.deepEqual(factsOf(next, state), [applied(next), ...facts]);
    });
  }

  it('records nothing when it is already active', () => {
    assert.deepEqual(factsOf(oneDomain([a]), after(oneDomain([a]))), []);
  });

  it('records one event with its digest when no server changes', () => {
    const next = oneDomain([a], { ttl: 5 });
    assert.deepEqual(factsOf(next, after(oneDomain([a]))), [
      { type: 'configuration.applied', data: { digest: configurationDigest(next), configuration: next } },
    ]);
  });

  it('records only the differences in a region with many servers and in others', () => {
    const many = Array.from({ length: 300 }, (_, index) => `198.51.100.${index % 250}`).map((address, index) => ({
      address,
      port: 1_000 + index,
    }));
    const [first, ...rest] = many as [(typeof many)[0], ...typeof many];
    const old = oneDomain([...many, { address: b, region: 'us' }]);
    const rows: readonly [Configuration, readonly NewEvent[]][] = [
      [oneDomain([...many, { address: a, region: 'us' }]), [registered(a, { region: 'us', ...fromFile }), deregistered(b)]],
      [oneDomain([...rest, { address: b, region: 'us' }]), [deregistered(first.address, { port: first.port })]],
      [
        oneDomain([...rest, { address: b, region: 'us' }, { ...first, region: 'us' }]),
        [updated(first.address, { port: first.port, region: 'us' })],
      ],
    ];
    for (const [next, facts] of rows) assert.deepEqual(factsOf(next, after(old)).slice(1), facts);
  });

  it('results in the servers of the last configuration, whatever was applied before', () => {
    const last = oneDomain([b, { address: a6, weight: 3, region: 'us' }]);
    const addresses = (state: State) => [...serversOf(state.registry, app)].map(({ address, weight }) => `${address} ${weight}`).sort();
    assert.deepEqual(addresses(after(oneDomain([a, b]), oneDomain([a6]), last)), addresses(after(last)));
  });

  it('keeps servers and changes of the API', () => {
    const state = after(oneDomain([a]));
    take(state, [registered(b), updated(a, { weight: 1 })]);
    take(state, factsOf(oneDomain([a], { ttl: 5 }), state));
    assert.equal(serverOf(state.registry, app, b, 80)?.source, 'api');
    assert.equal(serverOf(state.registry, app, a, 80)?.weight, 1);
  });

  describe('removes servers that stale agents may no longer claim', () => {
    const withTerms = (servers: Parameters<typeof oneDomain>[0], terms: object) =>
      oneDomain(
        servers,
        {},
        { overwatch: { ...believing.overwatch, agent_tokens: { [app]: { token: 'a token, long enough', ...terms } } } },
      );
    const before = withTerms([b], {});
    const rejected = (reason: AgentRejectionReason): NewEvent => ({
      type: 'agent.rejected',
      data: { agent: agent1, reason, address: `${app} ${a}:80`, count: 1 },
    });
    const removed = (reason: AgentRejectionReason) => [rejected(reason), byRule(reason, deregistered(a))];
    const state = stateOf(at(1_000, ...configured(before), ...joined(agent1, a), draining(a)));
    for (const [what, next, facts] of [
      ['keeps servers that the agent may still claim', withTerms([b], { max_share: 10 }), []],
      ['replaces servers that the configuration lists now', withTerms([b, a], {}), [rejected('address-held'), registered(a, fromFile)]],
      [
        'keeps servers that the configuration lists for this agent',
        withTerms([b, a], { addresses: { [agent1]: [a] } }),
        [registered(a, { ...fromFile, agent: agent1 })],
      ],
      ['removes servers that are listed for another agent', withTerms([b], { addresses: { 'web-2': [a] } }), removed('address-held')],
      ['removes servers outside the networks of the token', withTerms([b], { networks: ['10.0.0.0/8'] }), removed('address-not-allowed')],
      ['removes servers of a service without a token', oneDomain([b]), removed('unknown-service')],
    ] as const) {
      it(what, () => assert.deepEqual(factsOf(next, state).slice(1), facts));
    }

    it('removes servers of legacy agents when these are refused', () => {
      const gossip = { encryption_key: Buffer.alloc(32).toString('base64') };
      const accepting = (legacy_agents: 'accept' | 'refuse') =>
        oneDomain([b], {}, { overwatch: { ...believing.overwatch, gossip: { ...gossip, legacy_agents } } });
      const [, ...others] = joined(agent1, a);
      const old = pinned(agent1, { legacy: true, fingerprint: null, certificate: null });
      const legacy = stateOf(at(1_000, ...configured(accepting('accept')), old, ...others));
      assert.deepEqual(factsOf(accepting('refuse'), legacy).slice(1), removed('legacy-refused'));
    });
  });

  it('rejects an inconsistent configuration with the first error and its path', () => {
    const inconsistent = configurationOf({ domains: [{ name: app, regions: ['nowhere'] }] });
    const decision = runSteps(applyConfiguration(applying(inconsistent), stateOf()));
    assert.ok(isRejection(decision));
    assert.equal(decision.rejected, 'configuration-inconsistent');
    assert.match(decision.error, /^domains\.0\.regions/);
    assert.match(decision.error, /nowhere/);
    assert.ok(decision.remedy.length > 0);
  });

  it('accepts a configuration with warnings', () => {
    assert.equal(factsOf(oneDomain([])).length, 1);
  });
});
