/**
 * Overwatches with failover names whose servers never fail. In one seed, operators drain servers and choose primaries while overwatches are
 * away or restart. Then all run and reach each other:
 *
 *     commands are accepted                   result
 *     by overwatches that know all earlier    the same primaries
 *     also by separated ones (`isApart`)      the same primaries, or a problem on every overwatch whose command makes them the same
 */
import assert from 'node:assert/strict';
import { exchangeLimits } from '../../../src/cluster/peers/intent-protocol.ts';
import { type Command, isRejection } from '../../../src/commands/command.ts';
import { answerOf, hasHealthyServer } from '../../../src/projections/answers/answers.ts';
import { clearingOverride, order, settingOverride, unchecked } from '../../support/given.ts';
import { drain, drainHost, failover, undrain, undrainHost } from '../../support/traffic-moves.ts';
import { type Draws, drawsFrom } from '../../torture/chance.ts';
import { createGroup, type Overwatch } from './group.ts';

/** Three default check intervals. */
export const toleratedMs = 90_000;
export const [db, pool] = ['db.example.com', 'pool.example.com'];
const sites = {
  eu: ['192.0.2.1', '192.0.2.2', '2001:db8::1'],
  us: ['198.51.100.1', '198.51.100.2', '2001:db8::2'],
  ap: ['203.0.113.1'],
};
const [regions, addresses] = [Object.keys(sites), Object.values(sites).flat()];

/** Clients of `eu` have a view of their own. */
function fileFor(members: readonly Overwatch['member'][]) {
  const manual = { regions, routing_algorithm: 'failover', failback: 'manual' } as const;
  return {
    overwatch: { ...unchecked.overwatch, peers: [...members] },
    dns: { zones: ['example.com'] },
    regions: Object.entries(sites).map(([name, own]) => ({
      name,
      servers: [db, pool].flatMap((service) => own.map((address) => ({ service, address }))),
      ...(name === 'eu' && { allowed_regions: ['eu', 'us'] }),
    })),
    domains: [
      { name: db, ...manual },
      { name: pool, ...manual, failover_between: 'regions' },
    ],
  };
}

/** None of them runs yet. */
export async function createFailoverGroup(seed: number, size: number, draws: Draws, count = (_what: string) => {}) {
  const group = await createGroup({ seed, size, draws, count, hasApi: true });
  const file = fileFor(group.overwatches.map(({ member }) => member));
  return { ...group, wait: group.world.pass, start: (overwatch: Overwatch) => overwatch.start(file) };
}

/** The problems about different primaries that these overwatches report. */
export async function differencesOn(overwatches: readonly Overwatch[]) {
  const problems: Record<string, string>[] = [];
  for (const overwatch of overwatches) problems.push(...(await overwatch.problems()));
  return problems.filter(({ code }) => code === 'primaries-differ');
}

/** For all views and both families. */
export function answersOn({ state }: Overwatch, service: string): string {
  const { families } = answerOf(state, service);
  const views = Object.values(families).flatMap((family) => [family, ...family.views.map(({ answer }) => answer)]);
  const addressesIn = ({ answerSet }) => [...new Set(answerSet.variants.flatMap((variant) => variant.addresses))].sort();
  return views.map(addressesIn).join('; ');
}

/** A command, and the one that ends it. */
function randomCommands(draws: Draws): readonly [kind: string, start: Command, end?: Command] {
  const [service, address, region] = [draws.pick([db, pool]), draws.pick(addresses), draws.pick(regions)];
  const [over, expiring] = [{ overMs: 4_000 }, { expiresInMs: 5_000 }];
  return draws.pick<ReturnType<typeof randomCommands>>([
    ['failover', failover(region, { service })],
    ['failover to an address', failover(address, { service })],
    ['override', settingOverride(address, draws.pick(['drain', 'down']), { service }), clearingOverride(address, { service })],
    ['drain of an address', drainHost(address), undrainHost(address)],
    ['drain that expires', drainHost(address, expiring)],
    ['drain of a region', drain(region), undrain(region)],
    ['gradual drain', drain(region, over), undrain(region, draws.happens(0.5) ? over : {})],
  ]);
}

export async function playPrimaries(seed: number, isApart: boolean, count: (what: string) => void): Promise<void> {
  const draws = drawsFrom(seed);
  const { overwatches, wait, start, ...group } = await createFailoverGroup(seed, 2 + (seed % 3), draws, count);
  const steps: string[] = [];
  const ends: Command[] = [];
  const running = () => overwatches.filter(({ isRunning }) => isRunning);
  const settle = () => wait(exchangeLimits.compareMsMax + 2 * exchangeLimits.compareEveryMs);
  function note(what: string, overwatch: Overwatch, detail: unknown = ''): void {
    count(what);
    steps.push(`${overwatch.node}: ${what} ${JSON.stringify(detail)}`);
  }

  async function send(overwatch: Overwatch, kind: string, command: Command): Promise<boolean> {
    const isAccepted = !isRejection(await overwatch.change(order(command)));
    if (isAccepted) note(kind, overwatch, command);
    if (isAccepted && running().length < overwatches.length) count('command while a peer is away');
    return isAccepted;
  }

  async function operate(overwatch: Overwatch): Promise<void> {
    if (ends.length > 0 && draws.happens(0.45)) {
      await send(overwatch, 'end of a drain', ends.splice(draws.whole(ends.length), 1)[0]);
      return;
    }
    const [kind, command, end] = randomCommands(draws);
    if ((await send(overwatch, kind, command)) && end !== undefined) ends.push(end);
  }

  async function disturb(overwatch: Overwatch): Promise<void> {
    if (draws.happens(0.3)) {
      assert(await overwatch.system({ kind: 'takeCheckpoint' }));
      await overwatch.deleteOldEvents();
    } else if (draws.happens(0.4)) await overwatch.takeSnapshot();
    if (running().length === 1 && !isApart) return;
    if (isApart && draws.happens(0.5)) return separate(overwatch);
    await overwatch.crash();
    note('crash', overwatch);
  }

  function separate(overwatch: Overwatch): void {
    group.connect();
    group.separate([overwatch]);
    note('separated', overwatch);
  }

  const differs = (service: string) => new Set(overwatches.map((overwatch) => answersOn(overwatch, service))).size > 1;

  async function followAdvice(service: string): Promise<void> {
    const differences = (await differencesOn(overwatches)).filter(({ subject }) => subject === service);
    assert.equal(differences.length, overwatches.length, `the difference of ${service} is not reported everywhere`);
    const to = differences[0].command.split(' ').at(-1);
    assert(await send(overwatches[0], 'command of the problem', failover(to, { service })));
    await settle();
  }

  try {
    for (const overwatch of overwatches) await start(overwatch);
    await settle();
    for (let step = 0; step < 30; step += 1) {
      const overwatch = draws.pick(overwatches);
      if (overwatch.isRunning) await (draws.happens(0.25) ? disturb(overwatch) : operate(overwatch));
      else if (draws.happens(0.3)) {
        await start(overwatch);
        note('start', overwatch);
      }
      await wait(draws.pick(isApart ? [0, 10, 1000, 6000] : [1_500, 6_000]));
    }
    for (const overwatch of overwatches) if (!overwatch.isRunning) await start(overwatch);
    group.connect();
    await group.endRequests();
    await settle();
    // Separated overwatches can drain all servers together, and then no primary can be chosen.
    if ([db, pool].some((service) => !hasHealthyServer(answerOf(overwatches[0].state, service)))) {
      for (const end of ends) await send(overwatches[0], 'end of a drain', end);
      await settle();
    }
    if (isApart && [db, pool].some(differs)) await wait(toleratedMs + 10_000);
    for (const service of [db, pool].filter(differs)) if (isApart) await followAdvice(service);
    for (const service of [db, pool]) assert(!differs(service), overwatches.map((each) => answersOn(each, service)).join(' | '));
    assert.deepEqual(await differencesOn(overwatches), []);
    for (const overwatch of overwatches) await overwatch.assertReplays();
  } catch (error) {
    throw new Error(`seed ${seed} failed after these steps:\n${steps.join('\n')}`, { cause: error });
  }
}
