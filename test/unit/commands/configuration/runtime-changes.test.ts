/** Changes of domains and regions at run time: one row for each row of the tables in `runtime-changes.ts` and `replaced-changes.ts`. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Command } from '../../../../src/commands/command.ts';
import { isRejection } from '../../../../src/commands/command.ts';
import { unknownService } from '../../../../src/commands/configuration/unknown-service.ts';
import { decide } from '../../../../src/commands/decide.ts';
import { configurationProblems } from '../../../../src/commands/settings/validate.ts';
import type { Event, NewEvent } from '../../../../src/events/event.ts';
import { configuration as schema } from '../../../../src/events/settings/configuration.ts';
import { overviewOf } from '../../../../src/history/overview.ts';
import { evolve } from '../../../../src/projections/evolve.ts';
import { serversOf } from '../../../../src/projections/servers/registry.ts';
import { initialState, type State } from '../../../../src/projections/state.ts';
import {
  a,
  agent1,
  app,
  applied,
  applying,
  at,
  b,
  c,
  changing,
  claimed,
  claims,
  configurationOf,
  domainChanged,
  heartbeat,
  order,
  pinned,
  regionChanged,
  reset,
  stateOf,
  unchecked,
} from '../../../support/given.ts';

type Input = Parameters<typeof schema.parse>[0] & object;

const other = 'www.example.com';

/** Two domains: `app` with a server in each region, and one without servers. */
const file = (domain: object = {}, rest: Input = {}, servers: readonly string[] = [a, b]) => {
  const regions = ['eu', 'us'].slice(2 - servers.length);
  return configurationOf({
    ...unchecked,
    dns: { zones: ['example.com'] },
    regions: regions.map((name, index) => ({ name, servers: [{ service: app, address: servers[index] }] })),
    domains: [
      { name: app, regions, ...domain },
      { name: 'api.example.com', regions: ['us'] },
    ],
    ...rest,
  });
};

/** Executes the commands and returns the state, and what each added to the log or why it was rejected. */
function run(...commands: (Command | readonly NewEvent[])[]): { readonly state: State; readonly outcomes: readonly string[] } {
  const state = initialState();
  const fold = (facts: readonly NewEvent[]) => {
    for (const fact of facts) evolve(state, { position: state.position + 1, at: 1_000, node: 'test', v: 1, ...fact } as Event);
  };
  const outcomes = commands.map((command) => {
    if (!('kind' in command)) {
      fold(command);
      return '';
    }
    const decision = decide(order(command), state);
    if (isRejection(decision)) return `${decision.rejected}: ${decision.error}`;
    assert('facts' in decision);
    fold(decision.facts);
    return decision.facts.map(described).join(', ');
  });
  return { state, outcomes };
}

function described({ type, data }: NewEvent): string {
  if ('address' in data) return `${type} ${data.address}`;
  return 'name' in data ? `${type} ${data.name}` : type;
}

type Commands = Parameters<typeof run>;
const last = (...commands: Commands) => run(applying(file(), { force: true }), ...commands).outcomes.at(-1);
const serversIn = (state: State, service = app) => [...serversOf(state.registry, service)].map(({ address }) => address);
const adding = (name: string, settings: Readonly<Record<string, unknown>> = { regions: ['eu'] }) =>
  changing('domain', name, { action: 'add', settings });

describe('a change of a domain at run time', () => {
  for (const [name, command, expected] of [
    ['adds one', adding(other), `domain.changed ${other}`],
    ['rejects a second one of that name', adding(app), `domain-exists: name ${app} already exists`],
    ['changes settings', changing('domain', app, { ttl: 5 }), `domain.changed ${app}`],
    ['records no change', changing('domain', app, { regions: ['eu', 'us'] }), ''],
    ['rejects an unknown one', changing('domain', other, { ttl: 5 }), `unknown-service: there is no name ${other}`],
    ['replaces or adds one', changing('domain', other, { action: 'replace', settings: { regions: ['eu'] } }), `domain.changed ${other}`],
    ['rejects to reset what was not changed', changing('domain', app, 'reset'), `unknown-change: name ${app} was not changed at run time`],
    ['rejects an unknown region', adding(other, { regions: ['ap'] }), 'configuration-inconsistent: regions.0: there is no region named ap'],
    [
      'rejects a name outside of all zones',
      adding('www.example.net'),
      'configuration-inconsistent: name: www.example.net is not in any zone',
    ],
    [
      'rejects an invalid value',
      changing('domain', app, { ttl: -1 }),
      'configuration-inconsistent: ttl: expected whole seconds from 0 to 604800, such as 60',
    ],
    [
      'removes one with its servers',
      changing('domain', app, 'remove', true),
      `domain.changed ${app}, server.deregistered ${a}, server.deregistered ${b}`,
    ],
    [
      'protects a name with healthy servers',
      changing('domain', app, 'remove'),
      `would-empty-service: ${app} would not exist any more, and has 2 healthy servers`,
    ],
    [
      'removes the servers of a region that it leaves',
      changing('domain', app, { regions: ['us'] }),
      `domain.changed ${app}, server.deregistered ${a}`,
    ],
  ] as const) {
    it(name, () => assert.equal(last(command), expected));
  }

  it('is a reset if the settings are those of the file again', () => {
    assert.equal(
      last([domainChanged(app, { regions: ['eu', 'us'], ttl: 5 })], changing('domain', app, { ttl: null })),
      `domain.reset ${app}`,
    );
  });

  it('restores the servers of the file with a reset', () => {
    const { state, outcomes } = run(
      applying(file(), { force: true }),
      changing('domain', app, 'remove', true),
      changing('domain', app, 'reset'),
    );
    assert.equal(outcomes.at(-1), `domain.reset ${app}, server.registered ${a}, server.registered ${b}`);
    assert.deepEqual(serversIn(state), [a, b]);
  });

  it('removes servers that were added by API with their domain', () => {
    const server = { kind: 'registerServer', service: other, address: c, port: 80, region: null, weight: 1, force: false } as const;
    const { state } = run(applying(file(), { force: true }), adding(other), server, changing('domain', other, 'remove', true));
    assert.deepEqual(serversIn(state, other), []);
    assert.deepEqual(state.runtimeChanges.domains, []);
  });

  it('is rejected if another domain needs the one that it removes', () => {
    const wildcard = '*.example.com';
    const configuration = configurationOf({
      ...unchecked,
      regions: [{ name: 'eu' }],
      domains: [
        { name: wildcard, regions: ['eu'] },
        { name: other, regions: ['eu'], behind: wildcard },
      ],
    });
    const { outcomes } = run(applying(configuration, { force: true }), changing('domain', wildcard, 'remove'));
    assert.equal(outcomes.at(-1), `configuration-inconsistent: name ${other}, behind: there is no name ${wildcard}`);
  });

  it('gives a removed domain back to the agents that may add it', () => {
    const wildcard = '*.example.com';
    const configuration = configurationOf({
      overwatch: { ...unchecked.overwatch, agent_tokens: { [wildcard]: 'a token, long enough' } },
      regions: [{ name: 'eu' }],
      domains: [{ name: wildcard, regions: ['eu'], discover: true }],
    });
    const heard = heartbeat(1, { claims: claims(claimed(a, { service: other })) });
    const { state, outcomes } = run(
      [applied(configuration), pinned(agent1, { services: [wildcard] })],
      { kind: 'receiveClaims', heartbeat: heard },
      changing('domain', other, 'remove'),
      changing('domain', other, { action: 'add', settings: { regions: ['eu'], behind: wildcard, routing_algorithm: 'weighted' } }),
      changing('domain', other, 'remove', true),
    );
    assert.match(outcomes[2] ?? '', /^discovered-domain: /);
    assert.equal(outcomes[3], `domain.changed ${other}`);
    assert.equal(outcomes[4], `domain.changed ${other}, domain.discovered`);
    assert.deepEqual(serversIn(state, other), [a]);
  });
});

describe('a domain or region that a file cannot contain', () => {
  const long = `${'a.'.repeat(121)}example.com`;
  const wildcard = '*.example.com';
  const record = { name: 'www', type: 'A', address: c } as const;
  const eu = { regions: ['eu'] };
  interface Row {
    readonly subject?: 'domain' | 'region';
    readonly name?: string;
    readonly settings?: Readonly<Record<string, unknown>>;
    /** Default: each domain is its own zone. */
    readonly zones?: NonNullable<Parameters<typeof configurationOf>[0]['dns']>['zones'];
  }
  const rows: Readonly<Record<string, Row>> = {
    'a name that is too long for a zone': { name: long },
    'an alias that is too long for a zone': { settings: { ...eu, aliases: [long] } },
    'a wildcard that is too long for a zone': { name: `*.${long.slice(2)}` },
    'a name outside of all zones': { name: 'www.example.net', zones: ['example.com'] },
    'an alias outside of all zones': { settings: { ...eu, aliases: ['www.example.net'] }, zones: ['example.com'] },
    'a name with an address record': { zones: [{ name: 'example.com', records: [record] }] },
    'a name with a CNAME': { zones: [{ name: 'example.com', records: [{ name: 'www', type: 'CNAME', target: 'example.net' }] }] },
    'a delegated name': { zones: [{ name: 'example.com', records: [{ name: 'www', type: 'NS', target: 'ns.example.net' }] }] },
    'the name of another domain as alias': { settings: { ...eu, aliases: [app] } },
    'its own name as alias': { settings: { ...eu, aliases: [other] } },
    'an unknown region': { settings: { regions: ['ap'] } },
    'a region twice': { settings: { regions: ['eu', 'eu'] } },
    'no region': { settings: { regions: [] } },
    'an unknown wildcard': { settings: { ...eu, behind: wildcard } },
    'a domain that is no wildcard': { settings: { ...eu, behind: app } },
    'discovery without a wildcard': { settings: { ...eu, discover: true } },
    'an unknown algorithm': { settings: { ...eu, routing_algorithm: 'fastest' } },
    'an unknown setting': { settings: { ...eu, colour: 'red' } },
    'an unknown neighbour': { subject: 'region', settings: { nearest: ['ap'] } },
    'an unknown country': { subject: 'region', settings: { countries: ['Germany'] } },
    'a check with an invalid interval': { subject: 'region', settings: { health_check: { interval: '5' } } },
    'a client certificate without its key': { subject: 'region', settings: { health_check: { client_cert_path: '/a.pem' } } },
  };

  for (const [name, { subject = 'domain', name: added = subject === 'domain' ? other : 'us', settings = eu, zones = [] }] of Object.entries(
    rows,
  )) {
    it(`is rejected at run time: ${name}`, () => {
      const input = { ...unchecked, dns: { zones }, regions: [{ name: 'eu' }], domains: [{ name: app, regions: ['eu'] }] };
      const item = { name: added, ...(subject === 'domain' && eu), ...settings };
      const section = subject === 'domain' ? 'domains' : 'regions';
      const parsed = schema.safeParse({ ...input, [section]: [...input[section], item] });
      assert(!parsed.success || configurationProblems(parsed.data).some(({ severity }) => severity === 'error'), 'the file is valid');
      const { outcomes } = run([applied(configurationOf(input))], changing(subject, added, { action: 'add', settings }));
      assert.match(outcomes.at(-1) ?? '', /^configuration-inconsistent: /);
    });
  }
});

describe('a change of a region at run time', () => {
  const secret = { health_check: { headers: { Authorization: `hmac-sha256:${'0'.repeat(64)}` }, interval: '30s' } };
  const withSecret = configurationOf({ ...unchecked, regions: [{ name: 'eu', ...secret }], domains: [{ name: app, regions: ['eu'] }] });

  for (const [name, command, expected] of [
    ['adds one', changing('region', 'ap', { action: 'add', settings: {} }), 'region.changed ap'],
    [
      'rejects a second one of that name',
      changing('region', 'eu', { action: 'add', settings: {} }),
      'region-exists: region eu already exists',
    ],
    ['rejects an unknown one', changing('region', 'ap', 'remove'), 'unknown-region: there is no region named ap'],
    [
      'rejects to remove one that a domain uses',
      changing('region', 'eu', 'remove'),
      `configuration-inconsistent: name ${app}, regions.0: there is no region named eu`,
    ],
  ] as const) {
    it(name, () => assert.equal(last(command), expected));
  }

  it('keeps the secrets of its health checks', () => {
    const { state, outcomes } = run([applied(withSecret)], changing('region', 'eu', { health_check: { interval: '5s' } }));
    assert.equal(outcomes.at(-1), 'region.changed eu');
    assert.deepEqual(state.configuration?.regions.get('eu')?.health_check, { ...secret.health_check, interval: '5s' });
  });

  it('does not send them elsewhere', () => {
    for (const health_check of [{ address: c }, { type: 'tcp' }, { verify_tls: false }, { host: 'example.net' }]) {
      const { outcomes } = run([applied(withSecret)], changing('region', 'eu', { health_check }));
      assert.match(outcomes.at(-1) ?? '', /^static-region: health_check\./);
    }
  });
});

describe('a new configuration file', () => {
  const changed = [domainChanged(app, { regions: ['eu', 'us'], ttl: 5 }), domainChanged(other), regionChanged('ap')];
  const reload = (next: ReturnType<typeof file>, force = false) =>
    run(applying(file(), { force: true }), changed, applying(next, { force }));

  it('keeps the changes of what it does not change', () => {
    const { state, outcomes } = reload(file({}, { dns: { zones: ['example.com'], default_ttl: 7 } }));
    assert.equal(outcomes.at(-1), 'configuration.applied');
    assert.equal(state.configuration?.domains.get(app)?.ttl, 5);
    assert.deepEqual([...(state.configuration?.domains.keys() ?? [])], [app, 'api.example.com', other]);
    assert.deepEqual([...(state.configuration?.regions.keys() ?? [])], ['eu', 'us', 'ap']);
  });

  for (const [name, ttl, reason] of [
    ['replaces the change of a name that it changes, with a reason', 9, 'the configuration file changed it'],
    ['ends a change that it contains without a reason', 5, null],
  ] as const) {
    it(name, () => {
      const state = stateOf(at(1_000, applied(file()), ...changed));
      const decision = decide(order(applying(file({ ttl }))), state);
      assert('facts' in decision, JSON.stringify(decision));
      assert.deepEqual(
        decision.facts.map(({ type, data }) => ({ type, data })).filter(({ type }) => type.endsWith('.reset')),
        [reset('domain', app, reason)],
      );
    });
  }

  const withoutEu = file({}, {}, [b]);

  it('is rejected if a change does not fit to it', () => {
    const [, , outcome] = run(applying(file(), { force: true }), [domainChanged(other)], applying(withoutEu)).outcomes;
    const expected = `the file does not fit what was changed at run time (name ${other}): name ${other}, regions.0: there is no region named eu`;
    assert.equal(outcome, `configuration-inconsistent: ${expected}`);
  });

  describe('that does not fit to a change, with force as at a start,', () => {
    const force = { force: true };
    const suspending: Commands = [applying(file(), force), changing('domain', other, { action: 'add', settings: { regions: ['eu'] } })];
    const missing = `name ${other}, regions.0: there is no region named eu`;
    const names = (state: State) => [...(state.configuration?.domains.keys() ?? [])];

    it('suspends the change with the reason', () => {
      const { state, outcomes } = run(...suspending, applying(withoutEu, force));
      assert.equal(outcomes.at(-1), `domain.suspended ${other}, configuration.applied, server.deregistered ${a}`);
      assert.deepEqual(names(state), [app, 'api.example.com']);
      assert.equal(state.runtimeChanges.domains[0]?.suspended, missing);
    });

    it('gives the reason where the domain is missing then', () => {
      const { state } = run(...suspending, applying(withoutEu, force));
      const { error } = unknownService(state, other);
      assert.equal(error, `there is no name ${other}, because its change at run time is suspended: ${missing}`);
      assert.deepEqual(overviewOf(state).suspended_changes, [{ subject: 'domain', name: other, reason: missing, removed: true }]);
    });

    it('applies it again with the next file that fits, with its servers', () => {
      const server = { kind: 'registerServer', service: other, address: c, port: 80, region: 'eu', weight: 1, force: false } as const;
      const other7 = file({}, { dns: { zones: ['example.com'], default_ttl: 7 } }, [b]);
      const { state, outcomes } = run(
        ...suspending,
        server,
        applying(withoutEu, force),
        applying(other7),
        applying(other7),
        applying(file()),
      );
      assert.deepEqual(outcomes.slice(-3), [
        'configuration.applied',
        '',
        `configuration.applied, domain.changed ${other}, server.registered ${a}`,
      ]);
      assert.deepEqual(names(state), [app, 'api.example.com', other]);
      assert.equal(state.runtimeChanges.domains[0]?.suspended, undefined);
      assert.deepEqual(serversIn(state, other), [c]);
    });

    it('applies it again with the same file after another change at run time made it fit', () => {
      const { outcomes } = run(
        ...suspending,
        applying(withoutEu, force),
        changing('region', 'eu', { action: 'add', settings: {} }),
        applying(withoutEu, force),
      );
      assert.equal(outcomes.at(-1), `configuration.applied, domain.changed ${other}`);
    });

    it('suspends a region and the domains that use it, and restores both', () => {
      const ap = [regionChanged('ap', { nearest: ['eu'] }), domainChanged(other, { regions: ['ap'] })];
      const { state, outcomes } = run(applying(file(), force), ap, applying(withoutEu, force), applying(file()));
      assert.equal(outcomes.at(-2), `region.suspended ap, domain.suspended ${other}, configuration.applied, server.deregistered ${a}`);
      assert.equal(outcomes.at(-1), `configuration.applied, region.changed ap, domain.changed ${other}, server.registered ${a}`);
      assert.deepEqual(state.configuration?.domains.get(other)?.regions, ['ap']);
    });

    it('keeps a region whose name is a word of the reason', () => {
      const { outcomes } = run(...suspending, [regionChanged('no', {})], applying(withoutEu, force));
      assert.equal(outcomes.at(-1), `domain.suspended ${other}, configuration.applied, server.deregistered ${a}`);
    });

    it('prefers changes that apply to suspended ones', () => {
      const alias = { regions: ['us'], aliases: [other] };
      const { state, outcomes } = run(
        ...suspending,
        applying(withoutEu, force),
        changing('domain', 'new.example.com', { action: 'add', settings: alias }),
        applying(file()),
      );
      assert.match(outcomes.at(-1) ?? '', new RegExp(`^domain.suspended ${other}, configuration.applied, server`));
      assert.deepEqual(names(state), [app, 'api.example.com', 'new.example.com']);
      assert.match(state.runtimeChanges.domains.find(({ name }) => name === other)?.suspended ?? '', /is listed twice/);
    });

    it('ends it when the file changes the domain itself', () => {
      const withOther = configurationOf({ ...withoutEu, domains: [...withoutEu.domains, { name: other, regions: ['us'] }] } as Input);
      const { state } = run(...suspending, applying(withoutEu, force), applying(withOther));
      assert.deepEqual([state.runtimeChanges.domains, state.configuration?.domains.get(other)?.regions], [[], ['us']]);
    });

    for (const action of ['remove', 'reset'] as const) {
      it(`ends it with ${action}`, () => {
        const { state, outcomes } = run(...suspending, applying(withoutEu, force), changing('domain', other, action), applying(file()));
        assert.equal(outcomes.at(-2), `domain.reset ${other}`);
        assert.deepEqual(names(state), [app, 'api.example.com']);
      });
    }
  });
});
