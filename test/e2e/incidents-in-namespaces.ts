/**
 * Runs in its own network (see `network-namespaces.ts`), started by `incidents.test.ts`. Plays three incidents on one installation, and
 * prints what clients got as one line of JSON. Each incident waits until the overwatches show its fault, and fails if they never do.
 */
import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import type { Machine } from '../../src/demo/machines.ts';
import { until } from '../support/until.ts';
import {
  app,
  database,
  openInstallation,
  overwatches,
  primary,
  removeAfterSeconds,
  servers,
  standby,
  webs,
} from './incident-installation.ts';

const [ns1, ns2] = overwatches;
const [, , web3] = webs;
const { network, read, visit, attempt, startNode, startServer, killServer, killAll } = await openInstallation(process.argv[2] as string);
const pause = 250;

interface Checked {
  readonly address: string;
  readonly status: string;
  readonly last_check: string | null;
}

const checksOf = async (overwatch: Machine) => (await read<{ servers: Checked[] }>(overwatch, '/health/servers')).servers;

/** Waits until the checks of these overwatches give each of these servers the status. A removed server passes no check. */
async function untilChecks(viewers: readonly Machine[], targets: readonly Machine[], status: 'healthy' | 'unhealthy'): Promise<void> {
  for (const viewer of viewers) {
    let checks: readonly Checked[] = [];
    const hasStatus = ({ address }: Machine) => (checks.find((one) => one.address === address)?.status ?? 'unhealthy') === status;
    const look = async () => {
      checks = await checksOf(viewer);
      return targets.every(hasStatus);
    };
    await until(`${viewer.name} finds ${targets.map(({ name }) => name)} ${status}`, look, { pause, instead: () => checks });
  }
}

/** Waits until each overwatch has made further checks. Three take longer than the TTL, and a busy machine makes the wait longer. */
async function furtherChecks(count: number): Promise<void> {
  const wait = (overwatch: Machine) => {
    const times = new Set<unknown>();
    const look = async () =>
      times.add((await checksOf(overwatch)).find(({ address }) => address === primary.address)?.last_check).size > count;
    return until(`${overwatch.name} makes ${count} checks`, look, { pause });
  };
  await Promise.all(overwatches.map(wait));
}

/** Waits until each overwatch lists all agents, or their servers, in this condition. */
async function untilAgents<Row>(what: string, list: 'agents' | 'backends', holds: (row: Row) => boolean): Promise<void> {
  for (const overwatch of overwatches) {
    let rows: readonly Row[] = [];
    const look = async () => {
      rows = (await read<Record<typeof list, Row[]>>(overwatch, `/overwatch/${list}`))[list];
      return rows.filter(holds).length === webs.length;
    };
    await until(`${overwatch.name}: ${what}`, look, { pause, instead: () => rows });
  }
}

async function untilAllWorks(): Promise<void> {
  await untilChecks(overwatches, servers, 'healthy');
  await untilAgents<{ service: string; agent_healthy: boolean }>(
    'agents report health',
    'backends',
    (row) => row.service === app && row.agent_healthy,
  );
  assert.deepEqual(await clientsSettle(app, 'web1, web2, web3'), ['web1, web2, web3']);
  assert.deepEqual(await clientsSettle(database, 'primary'), ['primary']);
}

/** Waits for a right result. Returns the last one, also if it stays wrong, so that the test can show it. */
async function settle<Result>(look: () => Promise<Result>, isRight: (result: Result) => boolean): Promise<Result> {
  const deadline = performance.now() + 45_000;
  const { result } = await until(
    async () => {
      const result = await look();
      return (isRight(result) || performance.now() > deadline) && { result };
    },
    { pause },
  );
  return result;
}

function clientsSettle(name: string, wanted: string): Promise<readonly string[]> {
  return settle(
    async () => [...new Set(await visit(name))],
    (results) => isDeepStrictEqual(results, [wanted]),
  );
}

/** The distinct results of clients, which send requests until the action has ended. */
async function clientsDuring(name: string, action: () => Promise<unknown>): Promise<readonly string[]> {
  const results = new Set<string>();
  let hasEnded = false;
  const round = async () => {
    const isLast = hasEnded;
    for (const result of await visit(name)) results.add(result);
    return isLast;
  };
  const acting = action().finally(() => {
    hasEnded = true;
  });
  await Promise.all([acting, until('the action ends', round, { pause, withinMs: 240_000 })]);
  return [...results].sort();
}

async function statusOf(overwatch: Machine) {
  const { code, stdout } = await attempt(overwatch, 'status', '--json');
  const { problems, causes } = JSON.parse(stdout) as { problems: { severity: string; text: string }[]; causes: { key: string }[] };
  const critical = problems.filter(({ severity }) => severity === 'critical').map(({ text }) => text);
  return { code, critical, namesItsView: causes.some(({ key }) => key === `view:${overwatch.name}`) };
}

/** The first overwatch loses its checks, but neither its agents nor its peer. Then a web server dies. */
async function blindOverwatch() {
  await untilAllWorks();
  const cable = await network.cut([ns1], servers, { protocol: 'tcp', port: 80 });
  const whileGoingBlind = await clientsDuring(app, () => untilChecks([ns1], webs, 'unhealthy'));
  const status = await settle(
    () => statusOf(ns1),
    ({ code, namesItsView }) => code === 0 && namesItsView,
  );
  const whileBlind = await clientsSettle(app, 'web1, web2, web3');

  // The votes of its peer keep the servers of the database.
  await untilChecks([ns1], [primary, standby], 'healthy');

  await killServer(web3);
  await untilChecks([ns2], [web3], 'unhealthy');
  await clientsSettle(app, 'web1, web2');
  const afterDetection = await clientsDuring(app, () => furtherChecks(4));
  // Its own checks cannot have told it.
  await untilChecks([ns1], webs, 'unhealthy');

  await Promise.all([cable.heal(), startServer(web3)]);
  return { whileGoingBlind, status, whileBlind, afterDetection };
}

/** Both overwatches lose all packets from and to the web servers, which clients still reach. */
async function firewall() {
  await untilAllWorks();
  const cable = await network.cut(overwatches, webs);
  // The servers fail one after another, so the answer may be shorter until the last one has, and for its TTL.
  const whileChecksBeginToFail = await clientsDuring(app, async () => {
    await untilChecks(overwatches, webs, 'unhealthy');
    await furtherChecks(3);
  });
  const withoutSight = await clientsDuring(app, async () => {
    await untilAgents<{ status: string; heartbeat_age_seconds: number }>(
      'agents are silent for twice `remove_after`',
      'agents',
      (row) => row.status === 'stale' && row.heartbeat_age_seconds > 2 * removeAfterSeconds,
    );
    await furtherChecks(4);
  });
  await cable.heal();
  return { whileChecksBeginToFail, withoutSight };
}

/**
 * Every process is killed. The overwatches find both database servers dead, then the standby returns, then the primary. The standby would
 * rightly take over after a minute without the primary, so only a few checks lie between the two.
 */
async function powerCut() {
  const before = await clientsSettle(database, 'primary');
  let withStandbyOnly: readonly string[] = [];
  let withBoth: readonly string[] = [];
  const throughout = await clientsDuring(database, async () => {
    await killAll();
    await Promise.all(overwatches.map((overwatch) => startNode(overwatch, 'overwatch')));
    await untilChecks(overwatches, [primary, standby], 'unhealthy');
    // The resolvers remember for some seconds that their overwatch was dead.
    await until('the name resolves again', async () => !(await visit(database)).includes('SERVFAIL'), { pause });

    await startServer(standby);
    await untilChecks(overwatches, [standby], 'healthy');
    withStandbyOnly = await clientsDuring(database, () => furtherChecks(4));

    await startServer(primary);
    await untilChecks(overwatches, [primary], 'healthy');
    withBoth = await clientsDuring(database, () => furtherChecks(3));
  });
  return { before, withStandbyOnly, withBoth, throughout };
}

const seen = { blindOverwatch: await blindOverwatch(), firewall: await firewall(), powerCut: await powerCut() };
export type IncidentsSeen = typeof seen;
process.stdout.write(`${JSON.stringify(seen)}\n`);
process.exit();
