/**
 * Objects of one kind in a state share a hidden class. If a literal begins with a spread and adds properties after it, V8 creates another
 * class for each object, and every access to them takes several times longer. The remedy: write the added properties before the spread.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { setFlagsFromString } from 'node:v8';
import { runInThisContext } from 'node:vm';
import { monitorSettings } from '../../../src/events/settings/monitor.ts';
import { decodeState, encodeState } from '../../../src/projections/snapshot.ts';
import {
  at,
  checked,
  claims,
  configurationOf,
  configured,
  cpuPolicy,
  failing,
  heartbeat,
  joined,
  measuring,
  overridden,
  received,
  resolved,
  restated,
  stateOf,
} from '../../support/given.ts';

// Only permits this syntax, also for the other tests of the process.
setFlagsFromString('--allow-natives-syntax');
const haveSameClass = runInThisContext('(one, other) => %HaveSameMap(one, other)') as (one: object, other: object) => boolean;

/** Optional properties, and their types, lead to a few classes of one kind. */
const classesMax = 4;
const numbers = Array.from({ length: 40 }, (_, index) => index);
const names = numbers.map((number) => `s${number}.example.com`);
const addressOf = (number: number) => `192.0.2.${number + 1}`;
/** The first service has so many servers that the registry stores them as objects. */
const servers = [
  ...names.map((service, number) => ({ service, address: addressOf(number) })),
  ...numbers.map((number) => ({ service: names[0] as string, address: addressOf(100 + number) })),
];
const configuration = configurationOf({
  regions: [{ name: 'eu', servers }],
  domains: names.map((name) => ({ name, regions: ['eu'], routing_algorithm: 'failover', failback: 'manual' })),
});

const live = stateOf(
  at(1_000, ...configured(configuration), ...numbers.map((number) => resolved(`origin-${number}.example.com`, addressOf(number)))),
  at(2_000, ...servers.flatMap(({ service, address }) => [checked(address, 'ok', { service }), ...failing(address, { service })])),
  at(3_000, ...numbers.flatMap((number) => joined(`agent-${number}`, addressOf(number)))),
  at(
    4_000,
    ...numbers.map((number) => {
      const claimed = { ...claims(addressOf(number)), predictive: cpuPolicy };
      return received(heartbeat(2, { agent: `agent-${number}`, claims: claimed, signals: measuring(95) }));
    }),
  ),
  at(5_000, ...servers.map(({ service, address }) => overridden(address, 'drain', { service }))),
  at(
    6_000,
    ...names.map((id) => {
      const settings = monitorSettings.parse({ id, name: id, url: `http://${id}/`, interval: '1m' });
      return { type: 'monitor.defined', data: { source: 'configuration', settings } } as const;
    }),
  ),
);

/** The objects in a map, also in maps that it contains. */
function* objectsIn(value: unknown): Iterable<object> {
  if (value instanceof Map) for (const inner of value.values()) yield* objectsIn(inner);
  else if (typeof value === 'object' && value !== null && !Array.isArray(value)) yield value;
}

function classesOf(objects: Iterable<object>): number {
  const known: object[] = [];
  for (const object of objects) if (!known.some((one) => haveSameClass(one, object))) known.push(object);
  return known.length;
}

describe('the objects of a state share hidden classes', () => {
  for (const [name, state] of [
    ['after events', live],
    ['from a snapshot', decodeState(encodeState(live))],
    ['from a checkpoint', stateOf(at(7_000, restated(live)))],
  ] as const) {
    test(name, () => {
      const sections = { ...state, backends: new Map(Array.from(state.claims, ([agent, { backends }]) => [agent, backends])) };
      const { registry, health, overrides, claims: ofAgents, weightReductions, monitors, dnsNames, failoverStates } = state;
      for (const section of [registry, health, overrides, ofAgents, weightReductions, monitors, dnsNames, failoverStates])
        assert(section.size >= numbers.length);
      const classes = Object.entries(sections).map(([section, value]) => [section, classesOf(objectsIn(value))] as const);
      assert.deepEqual(
        classes.filter(([, count]) => count > classesMax),
        [],
      );
    });
  }
});
