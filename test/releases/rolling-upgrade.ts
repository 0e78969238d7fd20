/** Two overwatches and two agents of the newest release, with changes that an upgrade must keep, and a resolver that queries both. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { app, type NodeName } from './configurations.ts';
import { change, isEnrolled } from './operations.ts';
import { buildCommit, newestRelease, type Program } from './programs.ts';
import { becomes, linesOf, type Site } from './site.ts';
import { drainAndResolve, networksOn, overwatches, type Resolver, startPair } from './upgraded-site.ts';

interface Alert {
  readonly key: string;
  readonly status: string;
}

export interface Installation {
  readonly old: Program;
  readonly resolver: Resolver;
  /** All that the overwatches have sent to their webhook. */
  readonly alerts: readonly Alert[];
  /** Both overwatches have all that was changed before the upgrade, and none of the command lines finds a difference. */
  assertNothingLost(...programs: readonly Program[]): Promise<void>;
  /** Both also list the same changes. A restored overwatch does not, because it fetches only those whose entries are still current. */
  assertAgreement(...programs: readonly Program[]): Promise<void>;
  replaceAgent(agent: NodeName, program: Program): Promise<void>;
}

/** Command lines of the newest release, of which each stores something else. */
const changes = [
  'zones add before.test --wait',
  'records set note.before.test TXT kept --wait',
  `records set before.test ALIAS ${app} --wait`,
  `tokens create team --role operator --services ${app} --actions apply`,
  `mute ${app} --for 1h --reason upgrade`,
  `names set ${app} address_families=ipv4_first --wait`,
];

async function factsOf(site: Site, node: NodeName, token: string): Promise<readonly string[]> {
  const list = async (name: string, ...fields: readonly string[]) =>
    linesOf((await site.get<Record<string, unknown>>(node, `/${name}`))[name], ...fields);
  return [
    ...(await list('changes', 'id', 'status')),
    ...(await list('overrides', 'service', 'address', 'reason')),
    ...(await list('domains', 'name', 'regions', 'ttl')),
    ...(await list('tokens', 'name', 'role', 'status', 'services', 'actions')),
    await site.query(node, { name: 'before.test' }),
    ...(await networksOn(site, node)),
    await site.query(node, { name: 'before.test', type: 'DNSKEY' }),
    await site.query(node, { name: 'note.before.test', type: 'TXT' }),
    `the token gets ${(await site.request(node, 'GET', '/changes', undefined, token)).status}`,
  ];
}

/** The receiver does not keep the process alive. */
async function receiveAlerts(site: Site): Promise<readonly Alert[]> {
  const alerts: Alert[] = [];
  const receiver = createServer(async (request, response) => {
    alerts.push(...((await json(request)) as { causes: Alert[] }).causes);
    response.end();
  });
  receiver.unref().on('connection', (socket) => socket.unref());
  await once(receiver.listen(site.port('overwatch-2', 'web'), '127.0.0.1'), 'listening');
  return alerts;
}

export async function installNewestRelease(site: Site): Promise<Installation> {
  const old = await buildCommit(newestRelease);
  const run = (line: string) => site.run(old, `${line} --context one --timeout 60s`);
  const alerts = await receiveAlerts(site);
  await startPair(site, old, site.url('overwatch-2', 'web'));
  for (const line of changes) await run(line);
  const token = (await run('tokens create laptop --role viewer')).trim();
  await change(site, 'overwatch-1', 'PUT', '/geo/mappings', { cidr: '127.20.0.0/16', region: 'west' });
  const resolver = await drainAndResolve(site, old);
  const facts = await factsOf(site, 'overwatch-1', token);
  assert.match(facts.join('\n'), /^\S{88}\nkept\nthe token gets 200$/m);

  async function lostOn(node: NodeName): Promise<readonly string[]> {
    const found = await factsOf(site, node, token);
    return facts.filter((fact) => !found.includes(fact));
  }

  async function unsharedChanges(): Promise<readonly string[]> {
    const changesOn = async (node: NodeName) =>
      new Set(linesOf((await site.get<{ changes: unknown }>(node, '/changes')).changes, 'id', 'status'));
    return [...(await changesOn('overwatch-1')).symmetricDifference(await changesOn('overwatch-2'))];
  }

  async function assertNothingLost(...programs: readonly Program[]): Promise<void> {
    for (const node of overwatches) await becomes(() => lostOn(node), []);
    for (const program of programs) await becomes(async () => (await site.attempt(program, 'status --all --context both')).code, 0, 500);
    await resolver.assertSameAnswers();
  }

  return {
    old,
    resolver,
    alerts,
    assertNothingLost,
    async assertAgreement(...programs) {
      await becomes(unsharedChanges, []);
      await assertNothingLost(...programs);
    },
    async replaceAgent(agent, program) {
      // SIGTERM would drain the host.
      await site.stop(agent, 'SIGKILL');
      await site.start(program, agent);
      await isEnrolled(site, program, agent);
    },
  };
}
