/**
 * Any sequence of configuration files and changes at run time: the active configuration is that of the file with the changes, whether the
 * events are applied one by one, from a snapshot or from a checkpoint, and the answers are those of a file with the same content.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import type { Command } from '../../src/commands/command.ts';
import { decide } from '../../src/commands/decide.ts';
import { configurationProblems } from '../../src/commands/settings/validate.ts';
import { zoneSet } from '../../src/dns/zones/zones.ts';
import type { Event } from '../../src/events/event.ts';
import type { Configuration } from '../../src/events/settings/configuration.ts';
import { answerOf } from '../../src/projections/answers/answers.ts';
import { digest } from '../../src/projections/digest.ts';
import { evolve } from '../../src/projections/evolve.ts';
import { decodeState, encodeState } from '../../src/projections/snapshot.ts';
import { initialState, type State } from '../../src/projections/state.ts';
import { applying, changing, configurationOf, order, restated, unchecked } from '../support/given.ts';
import { tries } from '../support/tries.ts';

/** Valid, but too long for a zone. */
const long = `${'a.'.repeat(120)}example.com`;
const names = ['a.example.com', 'b.example.com', '*.example.com', 'c.b.example.com', long] as const;
const regionNames = ['eu', 'us', 'ap'] as const;
const regions = fc.subarray([...regionNames], { minLength: 1 });
const name = fc.constantFrom(...names);
const regionName = fc.constantFrom(...regionNames);

const settings = fc.oneof(
  { weight: 6, arbitrary: fc.record({ regions, ttl: fc.constantFrom(5, 60) }) },
  { weight: 1, arbitrary: fc.record({ regions, aliases: fc.constantFrom<string[][]>(['x.example.com'], ['b.example.com']) }) },
  { weight: 1, arbitrary: fc.record({ regions, behind: fc.constant('*.example.com') }) },
);
const ofRegion = fc.constantFrom<{ nearest?: string[]; countries?: string[] }[]>({}, {}, { nearest: ['eu'] }, { countries: ['DE'] });

/** Servers of each domain are in its first region. */
const file = fc
  .record({
    domains: fc.uniqueArray(fc.record({ name, settings }), { minLength: 1, maxLength: 3, size: 'max', selector: (domain) => domain.name }),
    listed: fc.shuffledSubarray([...regionNames], { minLength: 2 }),
    ofRegion,
    hasRecord: fc.boolean(),
    hasZone: fc.boolean(),
  })
  .map(({ domains, listed, ofRegion, hasRecord, hasZone }) => {
    const regionsOf = ({ settings }: (typeof domains)[number]) => {
      const known = settings.regions.filter((region) => listed.includes(region));
      return known.length > 0 ? known : listed.slice(0, 1);
    };
    const records = hasRecord ? [{ type: 'A' as const, name: 'c', address: '192.0.2.9' }] : [];
    return configurationOf({
      ...unchecked,
      dns: { zones: hasZone ? [{ name: 'example.com', nameservers: [{ name: 'ns.example.net' }], records }] : [] },
      regions: listed.map((region, index) => ({
        name: region,
        ...(index === 0 && !ofRegion.nearest?.includes(region) && ofRegion),
        servers: domains
          .filter((domain) => regionsOf(domain)[0] === region)
          .map((domain) => ({ service: domain.name, address: `192.0.2.${names.indexOf(domain.name) + 1}` })),
      })),
      domains: domains.map((domain) => ({ name: domain.name, ...domain.settings, regions: regionsOf(domain) })),
    });
  })
  .filter(isValid);

function isValid(configuration: Configuration): boolean {
  return configurationProblems(configuration).every(({ severity }) => severity !== 'error');
}

const command: fc.Arbitrary<Command> = fc.oneof(
  fc.tuple(file, fc.boolean()).map(([configuration, force]) => applying(configuration, { force })),
  fc
    .tuple(name, settings, fc.constantFrom('add' as const, 'replace' as const, 'update' as const), fc.boolean())
    .map(([domain, words, action, force]) => changing('domain', domain, { action, settings: words }, force)),
  fc
    .tuple(regionName, ofRegion, fc.constantFrom('add' as const, 'replace' as const, 'update' as const))
    .map(([region, words, action]) => changing('region', region, { action, settings: words })),
  fc
    .tuple(name, fc.constantFrom('remove' as const, 'reset' as const), fc.boolean())
    .map(([domain, action, force]) => changing('domain', domain, action, force)),
  fc.tuple(regionName, fc.constantFrom('remove' as const, 'reset' as const)).map(([region, action]) => changing('region', region, action)),
);

/** Executes a command; a rejected one changes nothing. */
function execute(state: State, wanted: Command): readonly Event[] {
  const decision = decide(order(wanted), state);
  if (!('facts' in decision)) return [];
  return decision.facts.map((fact) => {
    const event = { position: state.position + 1, at: 1_000, node: 'test', v: 1, ...fact } as Event;
    evolve(state, event);
    return event;
  });
}

/** What a file with this content says, in any order. */
function contentOf({ configuration }: State) {
  const active = configuration?.configuration;
  const sorted = <T extends { readonly name: string }>(items: readonly T[] = []) =>
    [...items].sort((one, other) => (one.name < other.name ? -1 : 1));
  return structuredClone({ domains: sorted(active?.domains), regions: sorted(active?.regions).map((region) => ({ ...region })) });
}

test('the active configuration is valid, and equals the file with the changes', () => {
  fc.assert(
    fc.property(file, fc.array(command, { maxLength: 10, size: 'max' }), fc.nat(9), (first, commands, cut) => {
      const state = initialState();
      let continued: State | undefined;
      for (const [index, each] of [applying(first, { force: true }), ...commands].entries()) {
        const events = execute(state, each);
        for (const event of events) if (continued !== undefined) evolve(continued, event);
        if (index === cut) continued = decodeState(encodeState(state));
      }
      const active = state.configuration?.configuration as Configuration;
      assert(isValid(active), JSON.stringify(configurationProblems(active).filter(({ severity }) => severity === 'error')));
      assert.deepEqual(zoneSet(active, '127.0.0.1:53').problems, []);
      if (continued !== undefined) assert.equal(digest(continued), digest(state));
      if (continued !== undefined) assert.deepEqual(contentOf(continued), contentOf(state));

      const restored = initialState();
      evolve(restored, { position: state.position + 1, at: state.at, node: 'test', v: 6, ...restated(state) } as Event);
      assert.deepEqual(contentOf(restored), contentOf(state));

      const fresh = initialState();
      execute(fresh, applying(structuredClone({ ...active, ...contentOf(state) }), { force: true }));
      assert.deepEqual(contentOf(fresh), contentOf(state));
      for (const service of names) assert.deepEqual(answerOf(fresh, service)?.families, answerOf(state, service)?.families, service);
    }),
    tries(100),
  );
});
