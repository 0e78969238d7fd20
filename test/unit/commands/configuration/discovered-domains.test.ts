/** Services that agents add below a wildcard: one row for each row of the truth tables of `discovered-domains.ts`. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { decide } from '../../../../src/commands/decide.ts';
import { discoveredDomainsMax } from '../../../../src/events/configuration/domains.ts';
import type { NewEvent } from '../../../../src/events/event.ts';
import type { Configuration, configuration as schema } from '../../../../src/events/settings/configuration.ts';
import { digest } from '../../../../src/projections/digest.ts';
import { decodeState, encodeState } from '../../../../src/projections/snapshot.ts';
import type { State } from '../../../../src/projections/state.ts';
import {
  a,
  agent1,
  app,
  applied,
  at,
  b,
  claimed,
  claims,
  configurationOf,
  heartbeat,
  order,
  pinned,
  received,
  registered,
  restated,
  stateOf,
  unchecked,
} from '../../../support/given.ts';

const [wildcard, closer] = ['*.example.com', '*.b.example.com'] as const;
const token = 'a token, long enough';
const tokens = { [wildcard]: token, [closer]: token };

type Input = Parameters<typeof schema.parse>[0] & object;
type Domains = NonNullable<Parameters<typeof configurationOf>[0]['domains']>;

/** A wildcard whose servers are reverse proxies, and other domains. */
function proxied(domains: Domains = [], proxies: Partial<Domains[number]> = {}, rest: Input = {}): Configuration {
  return configurationOf({
    overwatch: { ...unchecked.overwatch, agent_tokens: { [wildcard]: token } },
    regions: [{ name: 'eu' }],
    domains: [{ name: wildcard, regions: ['eu'], discover: true, ...proxies }, ...domains],
    ...rest,
  });
}

const proven = pinned(agent1, { services: [wildcard] });
const given = (configuration: Configuration, ...facts: readonly NewEvent[]) => stateOf(at(1_000, applied(configuration), proven, ...facts));

/** Type and subject of each event that follows from a claim. */
function follows(state: State, ...services: readonly string[]): readonly string[] {
  const backends = services.map((service) => claimed(a, { service }));
  const decision = decide(order({ kind: 'receiveClaims', heartbeat: heartbeat(9, { claims: claims(...backends) }) }), state);
  assert('facts' in decision, JSON.stringify(decision));
  return decision.facts.slice(1).map(({ type, data }) => {
    if (type === 'domain.discovered') return `${type} ${data.services.join(' ')} behind ${data.behind}`;
    return type === 'agent.rejected' ? `${data.reason} ${data.count}` : `${type} ${'service' in data ? data.service : ''}`;
  });
}

const discovered = (...services: string[]): NewEvent => ({
  type: 'domain.discovered',
  data: { agent: agent1, behind: wildcard, services },
});
const added = [`domain.discovered ${app} behind ${wildcard}`, `server.registered ${app}`];
const record = (name: string) => ({ dns: { zones: [{ name: 'example.com', records: [{ name, type: 'A', address: b }] }] } });

describe('a claim of a service below a wildcard', () => {
  for (const [name, configuration, service, expected] of [
    ['adds its domain before its server', proxied(), app, added],
    [
      'adds a name with several labels',
      proxied(),
      'a.b.example.com',
      [`domain.discovered a.b.example.com behind ${wildcard}`, 'server.registered a.b.example.com'],
    ],
    ['is rejected without discover', proxied([], { discover: false }), app, ['service-not-proven 1']],
    ['does not take over a domain of the configuration', proxied([{ name: app, regions: ['eu'] }]), app, ['service-not-proven 1']],
    ['does not take over an alias', proxied([{ name: 'other.test', aliases: [app], regions: ['eu'] }]), app, ['service-not-proven 1']],
    [
      'is accepted for a domain of the configuration behind the wildcard',
      proxied([{ name: app, behind: wildcard, regions: ['eu'] }]),
      app,
      [`server.registered ${app}`],
    ],
    ['is rejected for an underscore', proxied(), '_app.example.com', ['unknown-service 1']],
    ['is rejected if the name has records', proxied([], {}, record('app')), app, ['unknown-service 1']],
    ['is rejected if a name below it has records', proxied([], {}, record('_dmarc.app')), app, ['unknown-service 1']],
    [
      'is rejected if a name in between exists',
      proxied([{ name: 'b.example.com', regions: ['eu'] }]),
      'a.b.example.com',
      ['unknown-service 1'],
    ],
    ['is rejected for the default nameserver', proxied(), 'ns1.example.com', ['unknown-service 1']],
    [
      'adds no domain if its region is unknown',
      proxied([], { regions: ['us'] }, { regions: [{ name: 'eu' }, { name: 'us' }] }),
      app,
      ['region-unknown 1'],
    ],
  ] as const) {
    it(name, () => assert.deepEqual(follows(given(configuration), service), expected));
  }

  it('adds many domains with one event', () => {
    assert.deepEqual(follows(given(proxied()), app, 'b.example.com').slice(0, 1), [
      `domain.discovered ${app} b.example.com behind ${wildcard}`,
    ]);
  });

  const names = (count: number, of: string) => Array.from({ length: count }, (_, index) => `${of}-${index}.example.com`);
  const running = (agent: string, services: readonly string[]) => [
    discovered(...services),
    ...services.map((service) => registered(a, { service, source: 'agent', agent })),
  ];

  it('is rejected beyond the limit', () => {
    const others = ['web-2', 'web-3', 'web-4', 'web-5'].flatMap((agent) => running(agent, names(discoveredDomainsMax / 4, agent)));
    assert.deepEqual(follows(given(proxied(), ...others), app, 'b.example.com'), ['too-many-services 2']);
  });

  it('is rejected if the agent added a quarter of all', () => {
    const own = names(discoveredDomainsMax / 4 - 1, agent1);
    const [discovery, ...rest] = follows(given(proxied(), ...running(agent1, own)), ...own, app, 'b.example.com');
    assert.deepEqual([discovery, ...rest], [...added, 'too-many-services 1']);
  });

  it('replaces the domain that is unused for longest at the limit', () => {
    const state = given(proxied(), discovered(...names(discoveredDomainsMax, 'old')));
    assert.deepEqual(follows(state, 'old-0.example.com', app), [
      'domain.removed ',
      added[0],
      'server.registered old-0.example.com',
      `server.registered ${app}`,
    ]);
  });

  it('needs the token of the wildcard', () => {
    const other = stateOf(at(1_000, applied(proxied()), pinned(agent1, { services: ['x.test'] })));
    assert.deepEqual(follows(other, app), ['service-not-proven 1']);
  });

  it('has its own token if there is one', () => {
    const own = { overwatch: { ...unchecked.overwatch, agent_tokens: { [wildcard]: token, [app]: 'another token, long' } } };
    assert.deepEqual(follows(given(proxied([], {}, own)), app), ['service-not-proven 1']);
  });
});

const server = registered(a, { source: 'agent', agent: agent1 });
const running = [received(heartbeat(1, { claims: claims(a) })), discovered(app), server];

describe('a discovered domain', () => {
  const domainOf = (state: State) => state.configuration?.domains.get(app);

  it('has the regions of its wildcard, also after these change, and is in no zone', () => {
    const state = given(
      proxied(),
      ...running,
      applied(proxied([], { regions: ['eu', 'us'] }, { regions: [{ name: 'eu' }, { name: 'us' }] })),
    );
    assert.deepEqual([domainOf(state)?.behind, domainOf(state)?.regions], [wildcard, ['eu', 'us']]);
    assert.deepEqual([...(state.configuration?.zones ?? [])], ['example.com']);
  });

  it('is the same after a checkpoint and in a snapshot', () => {
    const state = given(proxied(), ...running);
    const again = stateOf(at(1_000, restated(state)));
    assert.deepEqual([domainOf(again), again.discovered], [domainOf(state), state.discovered]);
    const stored = decodeState(encodeState(state));
    assert.deepEqual([domainOf(stored), digest(stored)], [domainOf(state), digest(state)]);
  });

  for (const [name, next, types, behind] of [
    [
      'stays with another configuration that allows it',
      proxied([{ name: 'b.example.com', regions: ['eu'] }]),
      ['configuration.applied'],
      wildcard,
    ],
    [
      'is removed with its servers by a configuration without discover',
      proxied([], { discover: false }),
      ['domain.removed', 'configuration.applied', 'agent.rejected', 'server.deregistered'],
      undefined,
    ],
    [
      'is removed by a configuration with records that hide the wildcard',
      proxied([{ name: `x.${app}`, regions: ['eu'] }]),
      ['domain.removed', 'configuration.applied', 'agent.rejected', 'server.deregistered'],
      undefined,
    ],
    [
      'is replaced by a domain of the configuration',
      proxied([{ name: app, behind: wildcard, ttl: 7, regions: ['eu'] }]),
      ['configuration.applied'],
      wildcard,
    ],
  ] as const) {
    it(name, () => {
      const state = given(proxied(), ...running);
      const decision = decide(order({ kind: 'applyConfiguration', configuration: next, force: true }), state);
      assert('facts' in decision, JSON.stringify(decision));
      assert.deepEqual(
        decision.facts.map(({ type }) => type),
        types,
      );
      const after = given(proxied(), ...running, ...decision.facts);
      assert.equal(domainOf(after)?.behind, behind);
      assert.equal(after.discovered.has(app), behind !== undefined && domainOf(after)?.ttl === undefined);
    });
  }

  for (const [name, service, before, after, types, behind] of [
    [
      'moves behind a new wildcard that is closer',
      'a.b.example.com',
      proxied(),
      proxied([{ name: closer, regions: ['eu'], discover: true }], {}, { overwatch: { ...unchecked.overwatch, agent_tokens: tokens } }),
      ['domain.removed', 'configuration.applied', 'domain.discovered'],
      closer,
    ],
    [
      'replaces a domain that the configuration no longer contains',
      app,
      proxied([{ name: app, behind: wildcard, regions: ['eu'] }]),
      proxied(),
      ['configuration.applied', 'domain.discovered'],
      wildcard,
    ],
  ] as const) {
    it(`${name}, and keeps its server`, () => {
      const agent = pinned(agent1, { services: [wildcard, closer] });
      const state = stateOf(at(1_000, applied(before), agent));
      const claim = heartbeat(1, { claims: claims(claimed(a, { service })) });
      const joined = decide(order({ kind: 'receiveClaims', heartbeat: claim }), state);
      assert('facts' in joined);
      const running = [applied(before), agent, ...joined.facts];
      const decision = decide(order({ kind: 'applyConfiguration', configuration: after, force: true }), stateOf(at(1_000, ...running)));
      assert('facts' in decision, JSON.stringify(decision));
      assert.deepEqual(
        decision.facts.map(({ type }) => type),
        types,
      );
      const { configuration, registry } = stateOf(at(1_000, ...running, ...decision.facts));
      assert.deepEqual([configuration?.domains.get(service)?.behind, registry.has(service)], [behind, true]);
    });
  }

  const unusedAfter = (ms: number) => {
    const gone: NewEvent = { type: 'server.deregistered', data: { service: app, address: a, port: 80 } };
    const state = stateOf(at(1_000, applied(proxied()), proven, ...running), at(5_000, gone), at(5_000 + ms, received(heartbeat(2))));
    const decision = decide(order({ kind: 'removeUnusedDomains' }), state);
    assert('facts' in decision);
    const after = stateOf(at(1_000, applied(proxied()), proven, ...running), at(5_000, gone, ...decision.facts));
    return [decision.facts.map(({ type }) => type), domainOf(after)?.behind];
  };
  it('is removed when it had no server for stale.remove_after', () => {
    assert.deepEqual(
      [unusedAfter(299_999), unusedAfter(300_000)],
      [
        [[], wildcard],
        [['domain.removed'], undefined],
      ],
    );
  });

  it('is removed with the last server of an agent that is stale for so long', () => {
    const state = stateOf(at(1_000, applied(proxied()), proven, ...running), at(302_000, applied(proxied([], { ttl: 9 }))));
    const decision = decide(order({ kind: 'forgetAgent', agent: agent1 }), state);
    assert('facts' in decision, JSON.stringify(decision));
    assert.deepEqual(
      decision.facts.map(({ type }) => type),
      ['server.deregistered', 'domain.removed'],
    );
  });

  it('stays with dns.return_last_healthy while none of its servers works', () => {
    const file = (ttl: number) => applied(proxied([], { ttl }, { dns: { return_last_healthy: true } }));
    const state = stateOf(at(1_000, file(8), proven, ...running), at(302_000, file(9)));
    const decision = decide(order({ kind: 'forgetAgent', agent: agent1 }), state);
    assert('facts' in decision, JSON.stringify(decision));
    assert.deepEqual(decision.facts, []);
  });
});
