/** A day of healthy servers at distances of 1 to 250 ms, with `outlier_detection`. Deployments drain, stop, start and undrain them in turn. */
import assert from 'node:assert/strict';
import { runCommandLine } from '../../../src/cli/command-line.ts';
import { watchAnswers } from './answers.ts';
import { createDraws } from './draws.ts';
import { down } from './illnesses.ts';
import { type Nodes, startNodes } from './nodes.ts';
import { addressOf, type Pool, serviceOf } from './pools.ts';
import type { Report } from './text.ts';

/** These routings answer all healthy servers. `distancesMs`: of the servers, by region. */
const layouts = [
  { routing: 'round-robin', answers: 'all', intervalSeconds: 5, hasAgents: false, distancesMs: [[1], [250]] },
  { routing: 'weighted', answers: 1, intervalSeconds: 10, hasAgents: true, distancesMs: [[2, 3], [120]] },
  { routing: 'geolocation', answers: 1, intervalSeconds: 10, hasAgents: false, distancesMs: [[1, 5], [80], [240, 250]] },
  { routing: 'sticky', answers: 1, intervalSeconds: 30, hasAgents: false, distancesMs: [[1, 10, 40, 100, 180, 250]] },
] as const;

/** Shorter than the hold of an outlier. */
const problemsEverySeconds = 120;
const actor = { kind: 'tool', name: 'deployment' } as const;

function poolsOf(seed: number): readonly Pool[] {
  const draw = createDraws(seed, 'jitter');
  return layouts.map(({ distancesMs, ...layout }, number) => {
    const own = layouts.length * seed + number;
    const servers = distancesMs
      .flatMap((all, region) => all.map((usualMs) => ({ region, usualMs, jitterMs: draw.between(1, 10 + usualMs / 4) })))
      .map((server, index) => ({ ...server, address: addressOf(own, index), port: 80, weight: 100, strength: 1 }));
    return { ...layout, seed: own, servers, ttlSeconds: 30, timeoutMs: 2_000, overwatches: 1 };
  });
}

/** Yields the seconds to wait. `excused`: servers that are drained, or that cannot yet have passed their checks after a start. */
function* deployments({ world, nameservers }: Nodes, pool: Pool, excused: Set<number>, onDeployed: () => void): Generator<number, never> {
  const draw = createDraws(pool.seed, 'deployments');
  const { engine } = nameservers[0]!.node;
  const execute = (command: Parameters<typeof engine.execute>[0]['command']): void =>
    void engine.execute({ command, actor }).then((outcome) => assert(!('rejected' in outcome), JSON.stringify(outcome)));
  for (;;) {
    // A correction sometimes follows a release within minutes.
    yield draw.chance(0.3) ? draw.whole(60, 300) : draw.whole(1_800, 7_200);
    for (const [index, server] of pool.servers.entries()) {
      const override = {
        service: serviceOf(pool),
        address: server.address,
        port: null,
        reason: 'release',
        authority: 'tool',
        force: false,
      } as const;
      excused.add(index);
      execute({ kind: 'setOverride', action: 'drain', expiresInMs: null, ...override });
      yield pool.ttlSeconds + draw.whole(1, 30);
      const start = world.servers.disturb([server], down);
      yield draw.whole(2, 90);
      start();
      yield draw.whole(1, 20);
      execute({ kind: 'clearOverride', ...override });
      yield 2 * pool.intervalSeconds + 5;
      excused.delete(index);
      onDeployed();
    }
  }
}

async function outliersOf({ nameservers }: Nodes): Promise<readonly string[]> {
  const { stdout, stderr } = await nameservers[0]!.machine.run(['status', '--json']);
  assert(stdout !== '', stderr);
  const { problems }: { problems: readonly { code: string; subject: string }[] } = JSON.parse(stdout);
  return problems.filter(({ code }) => code === 'server-outlier').map(({ subject }) => subject);
}

export async function playHealthyDay(seed: number, hours: number): Promise<Report> {
  const pools = poolsOf(seed);
  const nodes = await startNodes(pools, { detectsOutliers: true, commandLine: runCommandLine });
  const { world } = nodes;
  const startedAt = world.now();
  const found = { missing: [] as string[], outliers: [] as string[] };
  const known = { missing: [] as readonly string[], outliers: [] as readonly string[] };
  let deployed = 0;
  const runs = pools.map((pool) => {
    const excused = new Set<number>();
    return { pool, excused, answers: watchAnswers(nodes, pool), steps: deployments(nodes, pool, excused, () => deployed++), nextAt: 0 };
  });

  /** A subject counts each time that it appears. */
  function note(kind: keyof typeof found, subjects: readonly string[]): void {
    const second = Math.round((world.now() - startedAt) / 1_000);
    for (const subject of subjects) if (!known[kind].includes(subject)) found[kind].push(`second ${second}: ${subject}`);
    known[kind] = subjects;
  }

  for (let second = 0; second < 3_600 * hours; second++) {
    for (const run of runs) if (run.nextAt === second) run.nextAt += run.steps.next().value;
    await world.pass(1_000);
    const missing = runs.flatMap(({ pool, excused, answers }) => {
      const [shares] = answers();
      return pool.servers.filter((_, index) => shares![index] === 0 && !excused.has(index)).map(({ address }) => address);
    });
    note('missing', missing);
    if (second % problemsEverySeconds === 0) note('outliers', await outliersOf(nodes));
  }
  const servers = pools.flatMap((pool) => pool.servers).length;
  const text = [
    `${hours} hours, ${servers} servers, ${deployed} deployments of a server`,
    `an undrained healthy address is missing: ${found.missing.length} times`,
    ...found.missing,
    `problems server-outlier: ${found.outliers.length}`,
    ...found.outliers,
  ];
  return { json: { hours, servers, deployments: deployed, ...found }, text: text.join('\n') };
}
