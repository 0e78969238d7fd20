/** Small changes of a configuration are published immediately, large ones in slices that leave time for other work. */
import assert from 'node:assert/strict';
import { describe, it, mock } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { isRejection } from '../../src/commands/command.ts';
import { createTableWriter } from '../../src/dns/compiled/table-writer.ts';
import { signMany } from '../../src/dns/dnssec/sign-many.ts';
import type { ZoneSigning } from '../../src/dns/dnssec/zone-signing.ts';
import { createPresigner, type Presigner } from '../../src/dns/publication/presigner.ts';
import { answerPublisher } from '../../src/dns/publication/published-answers.ts';
import { createStandbySignatures } from '../../src/dns/publication/standby-signatures.ts';
import { createEngine, type Listener } from '../../src/engine/engine.ts';
import { openMemoryLog } from '../../src/engine/log/memory-log.ts';
import { virtualClock } from '../../src/platform/clock.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { signedZones } from '../support/dnssec-keys.ts';
import { applying, configurationOf, order, unchecked } from '../support/given.ts';
import { until } from '../support/until.ts';

const nameAt = (index: number) => `s${index}.example.com`;

const [primary, standby] = ['192.0.2.1', '192.0.2.2'];

function configurationWith(names: number, ttl: number, hasStandby: boolean) {
  const regions = Object.entries({ eu: primary, ...(hasStandby && { us: standby }) });
  const services = Array.from({ length: names }, (_, index) => nameAt(index));
  return configurationOf({
    ...unchecked,
    dns: { zones: ['example.com'], default_ttl: ttl },
    regions: regions.map(([name, address]) => ({ name, servers: services.map((service) => ({ service, address })) })),
    domains: services.map((name) => ({ name, regions: regions.map(([region]) => region), routing_algorithm: 'failover' })),
  });
}

async function serving(names: number, zones = signedZones([]), presigner?: Presigner, hasStandby = false, queries = new Map()) {
  const world = { clock: virtualClock(1_000), random: () => 0, log: openMemoryLog({ node: 'test' }) };
  const listeners: Listener[] = [];
  const engine = createEngine(machine.time, world, listeners, (error) => assert.fail(String(error)));
  engine.start();
  const apply = async (ttl: number, of = names) => {
    const outcome = await engine.execute(order(applying(configurationWith(of, ttl, hasStandby), { force: true })));
    assert(!isRejection(outcome), `rejected: ${isRejection(outcome) && outcome.error}`);
  };
  await apply(30);
  const publisher = answerPublisher(machine, engine.state, undefined, presigner);
  listeners.push(publisher.listener);
  const writer = createTableWriter(publisher.firstTable(zones), { workers: 1 });
  publisher.begin(writer, () => queries);
  /** The number of names that have an answer with this TTL. */
  const answered = (ttl: number) =>
    Array.from({ length: names }, (_, index) => writer.answerOf(nameAt(index))).filter((answer) => answer?.ttlSeconds === ttl).length;
  return { apply, answered, writer, publisher, state: engine.state, listeners, engine };
}

describe('challenges', () => {
  const challenge = (name: string) => ({ name: `_acme-challenge.${name}`, value: 'v', holder: 'api', until: Infinity });

  it('count as served when the table has them, also behind a running build, and not after a stop', async () => {
    const { writer, publisher } = await serving(2_000);
    const { names } = writer.size();
    publisher.setChallenges([challenge(nameAt(1))]);
    await nextTurn();
    publisher.setChallenges([challenge(nameAt(1)), challenge(nameAt(2))]);
    assert.deepEqual([await publisher.challengesServed(), writer.size().names], [true, names + 2]);
    publisher.setChallenges([]);
    const served = publisher.challengesServed();
    publisher.stop();
    assert.equal(await served, false);
  });
});

describe('answers that a deadline changes', () => {
  for (const [names, isSliced] of [
    [100, false],
    [1_000, true],
  ] as const) {
    it(`are published ${isSliced ? 'in slices' : 'at once'} if there are ${names}`, async () => {
      const { publisher, state } = await serving(names);
      const services = Array.from({ length: names }, (_, index) => nameAt(index));
      publisher.listener({ cause: { deadline: { kind: 'drain-step' } }, services } as never, state);
      await Promise.resolve();
      assert.equal(publisher.isCurrent(), !isSliced);
      await until(publisher.isCurrent, { pause: 0 });
    });
  }
});

const drain = { kind: 'drainRegion', region: 'eu', services: null, overMs: 0, reason: 'test', expiresInMs: null, force: false } as const;

it('publishes the busiest names of a drain first', async () => {
  const queries = new Map([
    [nameAt(7), 3],
    [nameAt(299), 40],
    [nameAt(150), 2 ** 33],
  ]);
  const { engine, writer, publisher } = await serving(300, undefined, undefined, true, queries);
  const published: string[] = [];
  const { publish } = writer;
  mock.method(writer, 'publish', (answers, ...rest) => {
    const all = [...answers];
    published.push(...all.map(({ service }) => service));
    publish(all, ...(rest as [number]));
  });
  assert(!isRejection(await engine.execute(order(drain))));
  await until(publisher.isCurrent);
  assert.deepEqual([published.slice(0, 4), published.length], [[150, 299, 7, 0].map(nameAt), 300]);
});

describe('many answers that need new signatures', () => {
  const names = 300;

  /** Failover names, whose standby is not signed yet. */
  async function draining(presignerOf: (real: Presigner) => Presigner, signsStandby = false) {
    const zones = signedZones(['example.com']);
    const presigner = presignerOf(createPresigner(machine, zones.signatures, (error) => assert.fail(String(error))));
    const { engine, writer, publisher } = await serving(names, zones, presigner, true);
    if (signsStandby) {
      const clock = virtualClock(0);
      const sign = mock.fn((records) => signMany(machine, zones.signatures, records));
      createStandbySignatures(machine.time, { state: engine.state, clock, table: writer, sign }).request(engine.state.registry.keys());
      await clock.moveTo(5_000);
      assert.equal(await sign.mock.calls[0]?.result, names);
    }
    const signing = mock.method((zones.signings.get('example.com') as ZoneSigning).dataKey, 'sign');
    assert(!isRejection(await engine.execute(order(drain))));
    const addressOf = (index: number) => writer.answerOf(nameAt(index))?.families.A?.answerSet.variants[0]?.addresses[0];
    return { engine, publisher, addressOf, signedInline: () => signing.mock.callCount() };
  }

  it('need none if the standby was signed before', async () => {
    const sign = mock.fn(async () => {});
    const { publisher, addressOf, signedInline } = await draining((real) => ({ ...real, sign }), true);
    await until(publisher.isCurrent);
    assert.deepEqual([addressOf(0), addressOf(names - 1), signedInline(), sign.mock.callCount()], [standby, standby, 0, 0]);
  });

  it('are signed in a thread, except for the first 32 and one in 16', async () => {
    const { publisher, addressOf, signedInline } = await draining((real) => real);
    await until(publisher.isCurrent);
    assert.deepEqual([addressOf(0), addressOf(names - 1), signedInline()], [standby, standby, 32 + Math.floor(names / 16)]);
  });

  it('do not replace an answer that changed while they were signed', async () => {
    const held: (() => void)[] = [];
    const { engine, publisher, addressOf, signedInline } = await draining((real) => ({
      ...real,
      sign: () => new Promise((resolve) => held.push(resolve)),
    }));
    await until(() => held.length > 0 && addressOf(47) === standby, { pause: 0 });
    assert.equal(addressOf(40), primary);
    assert(!isRejection(await engine.execute(order({ ...drain, kind: 'undrainRegion', services: [nameAt(40)] }))));
    assert.equal(publisher.isCurrent(), false);
    await until(() => {
      held.shift()?.();
      return publisher.isCurrent();
    });
    assert.deepEqual([addressOf(40), addressOf(41), signedInline()], [primary, standby, names - 1]);
  });
});

describe('answers that a configuration changes', () => {
  it('are published before the acknowledgement if there are few', async () => {
    const { apply, answered } = await serving(100);
    await apply(60);
    assert.equal(answered(60), 100);
  });

  for (const waitsFor of ['its slice', 'signatures']) {
    it(`reach a new alias before it is served, while its domain waits for ${waitsFor}`, async () => {
      const neverSigns = { add: () => true, sign: () => new Promise<void>(() => {}), rest() {} };
      // At most 2,048 answers wait for signatures.
      const { engine, writer, publisher } = await serving(2_100, undefined, neverSigns);
      const changed = configurationWith(2_100, 60, false);
      const aliased = waitsFor === 'signatures' ? 2_000 : 2_099;
      const domains = changed.domains.with(aliased, { ...changed.domains[aliased], aliases: ['www.example.com'] });
      assert(!isRejection(await engine.execute(order(applying({ ...changed, domains }, { force: true })))));
      assert(await publisher.challengesServed());
      assert.equal(writer.answerOf('www.example.com')?.ttlSeconds, 60);
      publisher.stop();
    });
  }

  it('are published once: later changes do not rebuild the zones', async () => {
    const { apply, answered, writer, publisher } = await serving(3);
    assert.equal(answered(30), 3, 'the new table contains every answer');
    await apply(60);
    const { zones } = writer;
    publisher.listener({ cause: { deadline: { kind: 'none' } }, services: [nameAt(0), nameAt(2)] } as never, undefined as never);
    await nextTurn();
    assert.equal(writer.zones, zones);
    assert.equal(answered(60), 3);
  });

  it('are published at the start of the table if they changed while it was built', async () => {
    const { apply, answered, writer, publisher, state, listeners } = await serving(3);
    publisher.stop();
    const late = answerPublisher(machine, state);
    listeners.push(late.listener);
    await apply(60);
    assert.equal(answered(60), 0);
    late.begin(writer);
    assert.equal(answered(60), 3);
    assert.equal(writer.publication.position, state.position);
  });

  it('are published in slices if there are many', async () => {
    const names = 2_000;
    const { apply, answered } = await serving(names);
    await apply(60);
    const counts = new Set([answered(60)]);
    while (answered(60) < names) {
      await nextTurn();
      counts.add(answered(60));
    }
    assert(counts.size > 3, `published in ${counts.size} slices`);
  });

  it('of many new names are published in slices, and exist as soon as their zone does', async () => {
    const { apply, writer, publisher } = await serving(10);
    const names = 3_000;
    const known = () => Array.from({ length: names }, (_, index) => writer.answerOf(nameAt(index))).filter(Boolean).length;
    await apply(60, names);
    // Answers that are not published yet are published with the next configuration. Slices also run while it is decided.
    const next = apply(70, names);
    const counts = new Set([known()]);
    while ([...writer.names()].length < names) {
      await nextTurn();
      counts.add(known());
    }
    assert(counts.size > 3, `published in ${counts.size} slices`);
    assert.equal(known(), names);
    await next;
    publisher.stop();
  });

  it('are those of the latest of several configurations', async () => {
    const { apply, answered } = await serving(1_000);
    for (const ttl of [60, 70, 80]) await apply(ttl);
    await until(() => answered(80) >= 1_000, { pause: 0 });
  });

  it('are not published after a stop', async () => {
    const { apply, answered, publisher } = await serving(1_000);
    await apply(60);
    publisher.stop();
    const published = answered(60);
    for (let turn = 0; turn < 10; turn += 1) await nextTurn();
    assert.equal(answered(60), published);
    assert(published < 1_000);
  });
});
