/** Two overwatches and two agents of a release are upgraded one at a time, and go back one at a time, while a resolver queries both. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { app, type NodeName } from './configurations.ts';
import { answers, change, isEnrolled } from './operations.ts';
import { buildCommit, checkout, type Program } from './programs.ts';
import { becomes, linesOf, openSite, type Site } from './site.ts';
import { agents, drainAndResolve, networksOn, only, overwatches, type Resolver, startPair } from './upgraded-site.ts';

interface Release {
  readonly commit: string;
  readonly siteNumber: number;
  /** Command lines of the release that run before the upgrade. */
  readonly changes: readonly string[];
  /** Command lines that run between the upgrade and the way back. */
  readonly laterChanges: readonly string[];
}

let old: Program;
let site: Site;
let resolver: Resolver;
let token: string;
let facts: readonly string[];

const run = (program: Program, line: string) => site.run(program, `${line} --context one --timeout 60s`);
const keyOf = (node: NodeName, name: string) => site.query(node, { name, type: 'DNSKEY' });

async function factsOf(node: NodeName): Promise<readonly string[]> {
  const list = async (name: string, ...fields: readonly string[]) =>
    linesOf((await site.get<Record<string, unknown>>(node, `/${name}`))[name], ...fields);
  return [
    ...(await list('changes', 'id', 'status')),
    ...(await list('overrides', 'service', 'address', 'reason')),
    ...(await list('domains', 'name', 'regions', 'ttl')),
    ...(await list('tokens', 'name', 'role', 'status', 'services', 'actions')),
    await site.query(node, { name: 'before.test' }),
    ...(await networksOn(site, node)),
    await keyOf(node, 'before.test'),
    await site.query(node, { name: 'note.before.test', type: 'TXT' }),
    `the token gets ${(await site.request(node, 'GET', '/changes', undefined, token)).status}`,
  ];
}

async function assertNothingLost(program: Program): Promise<void> {
  for (const node of overwatches) await becomes(() => factsOf(node).then((found) => facts.filter((fact) => !found.includes(fact))), []);
  await becomes(async () => (await site.attempt(program, 'status --all --context both')).code, 0);
  await resolver.assertSameAnswers();
}

async function replaceAgents(program: Program): Promise<void> {
  for (const agent of agents) {
    // SIGTERM would drain the host.
    await site.stop(agent, 'SIGKILL');
    await site.start(program, agent);
    await isEnrolled(site, program, agent);
  }
}

async function startRelease({ commit, siteNumber, changes }: Release): Promise<void> {
  old = await buildCommit(commit);
  site = await openSite(siteNumber);
  await startPair(site, old);
  await run(old, 'zones add before.test --wait');
  await run(old, 'records set note.before.test TXT kept --wait');
  for (const line of changes) await run(old, line);
  token = (await run(old, 'tokens create laptop --role viewer')).trim();
  await change(site, 'overwatch-1', 'PUT', '/geo/mappings', { cidr: '127.20.0.0/16', region: 'west' });
  resolver = await drainAndResolve(site, old);
  facts = await factsOf('overwatch-1');
  assert.match(facts.join('\n'), /^\S{88}\nkept\nthe token gets 200$/m);
}

async function upgrade(): Promise<void> {
  for (const node of overwatches) {
    await site.run(old, `backup ${node}.tar.gz --config ${node}.yaml`);
    await resolver.restart(node, checkout);
    await assertNothingLost(checkout);
    assert.doesNotMatch(site.output(node), /answers changed with this version/);
  }
  await replaceAgents(checkout);
  await assertNothingLost(checkout);
}

async function goBack({ laterChanges }: Release): Promise<void> {
  await run(checkout, 'zones add after.test --wait');
  await becomes(async () => (await keyOf('overwatch-1', 'after.test')).length, 88);
  const key = await keyOf('overwatch-1', 'after.test');
  for (const line of laterChanges) await run(checkout, `${line} --wait`);
  const laterFacts = async (node: NodeName) => [
    await site.query(node, { name: 'note.after.test', type: 'TXT' }),
    await site.query(node, { name: 'www.after.test' }),
  ];
  const later = await laterFacts('overwatch-1');
  await replaceAgents(old);
  for (const node of overwatches) {
    await resolver.restart(node, old, () => site.run(checkout, `restore ${node}.tar.gz --config ${node}.yaml --force`));
    await becomes(() => keyOf(node, 'after.test'), key);
    await becomes(() => laterFacts(node), later);
    assert.doesNotMatch(await site.run(old, `changes ${only(site, node)}`), /suspended/);
    await assertNothingLost(old);
  }
  await resolver.stop();
  await site.run(old, 'drain off --config agent-2.yaml');
  await answers(site, overwatches, app, 1, 101, 102);
}

/** A test file can call this only once, because the steps share the variables above. */
export function testUpgradeAndReturn(release: Release): void {
  before(() => startRelease(release));
  after(async () => {
    await resolver?.stop();
    await site?.close();
  });
  test('a rolling upgrade keeps all answers, changes, zones and tokens', upgrade);
  test('the way back keeps them too, and the peers keep a later zone with its key and names', () => goBack(release));
}
