/** Aliases of a domain: DNS answers them like the domain, and everything else knows only the domain. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isRejection } from '../../../../src/commands/command.ts';
import { configurationProblems } from '../../../../src/commands/settings/validate.ts';
import { createTableWriter } from '../../../../src/dns/compiled/table-writer.ts';
import { answerPublisher } from '../../../../src/dns/publication/published-answers.ts';
import { createEngine, type Listener } from '../../../../src/engine/engine.ts';
import { openMemoryLog } from '../../../../src/engine/log/memory-log.ts';
import type { Configuration } from '../../../../src/events/settings/configuration.ts';
import { virtualClock } from '../../../../src/platform/clock.ts';
import { machine } from '../../../../src/platform/host/machine.ts';
import { signedZones } from '../../../support/dnssec-keys.ts';
import { a, applying, b, configurationOf, order, settingOverride, unchecked } from '../../../support/given.ts';
import { until } from '../../../support/until.ts';

const [www, apex, shop] = ['www.example.com', 'example.com', 'shop.example.net'] as const;

function withAliases(aliases: readonly string[], zones: readonly string[] = [], more: readonly string[] = []): Configuration {
  return configurationOf({
    ...unchecked,
    dns: { zones: [...zones] },
    regions: [{ name: 'eu', servers: [a, b].map((address) => ({ service: www, address })) }],
    domains: [
      { name: www, regions: ['eu'], answers: 'all', ...(aliases.length > 0 && { aliases: [...aliases] }) },
      ...more.map((name) => ({ name, regions: ['eu'] })),
    ],
  });
}

async function serving(first: Configuration) {
  const world = { clock: virtualClock(1_000), random: () => 0, log: openMemoryLog({ node: 'test' }) };
  const listeners: Listener[] = [];
  const engine = createEngine(machine.time, world, listeners, (error) => assert.fail(String(error)));
  engine.start();
  const execute = async (command: Parameters<typeof order>[0]) => assert(!isRejection(await engine.execute(order(command))));
  await execute(applying(first, { force: true }));
  const publisher = answerPublisher(machine, engine.state);
  listeners.push(publisher.listener);
  const writer = createTableWriter(publisher.firstTable(signedZones([])), { workers: 1 });
  publisher.begin(writer);
  /** The addresses that DNS answers; undefined: the name is not served. */
  const answered = (name: string) => writer.answerOf(name)?.families.A?.answerSet.variants[0]?.addresses;
  /** The new zones are built in slices: waits until `removed` is no longer served. */
  const applyWithout = async (removed: string, configuration: Configuration) => {
    await execute(applying(configuration, { force: true }));
    await until(() => answered(removed) === undefined, { pause: 0 });
  };
  return { execute, applyWithout, answered, state: engine.state };
}

for (const [what, zones] of [
  ['zones of their own', []],
  ['configured zones', [apex, 'example.net']],
] as const) {
  test(`aliases in ${what} have the answers of their domain`, { timeout: 60_000 }, async () => {
    const { execute, applyWithout, answered, state } = await serving(withAliases([apex, shop], zones));
    for (const name of [www, apex, shop]) assert.deepEqual(answered(name), [a, b], name);
    await execute(settingOverride(a, 'drain', { service: www }));
    for (const name of [www, apex, shop]) assert.deepEqual(answered(name), [b], name);
    assert.deepEqual([...state.registry.keys()], [www]);

    await applyWithout(apex, withAliases([shop], zones));
    assert.deepEqual([answered(www), answered(shop)], [[b], [b]]);
    await applyWithout(shop, withAliases([apex], zones));
    assert.deepEqual([answered(www), answered(apex)], [[b], [b]]);
  });
}

test('an alias is unique, in a zone, and without addresses of its own', () => {
  const messagesOf = (configuration: Configuration) =>
    configurationProblems(configuration).flatMap(({ severity, path, message }) =>
      severity === 'error' ? [`${path.join('.')}: ${message}`] : [],
    );
  assert.deepEqual(messagesOf(withAliases([apex], [apex])), []);
  assert.deepEqual(messagesOf(withAliases([apex, www], [apex])), [`domains.0.aliases.1: the name ${www} is listed twice`]);
  assert.deepEqual(messagesOf(withAliases([apex], [apex], [apex])), [`domains.1.name: the name ${apex} is listed twice`]);
  assert.deepEqual(messagesOf(withAliases([shop], [apex])), [`domains.0.aliases.0: ${shop} is not in any zone`]);
  const { dns, ...rest } = withAliases([apex], [apex]);
  const records = [{ type: 'A' as const, name: '@', address: a }];
  const zones = dns.zones.map((zone) => ({ ...zone, records }));
  assert.deepEqual(messagesOf({ ...rest, dns: { ...dns, zones } }), [
    `dns.zones.0.records.0.type: ${apex} is a load-balanced name, whose addresses are its servers`,
  ]);
});
