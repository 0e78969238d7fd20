/**
 * Two overwatches and two agents of the previous release are upgraded one at a time, while a resolver queries both overwatches. On the way, agents,
 * peers and command lines of both releases meet in both directions.
 */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { app, database, type NodeName, nearest, siteNumbers, tokens } from './configurations.ts';
import { answers, change, configurePeers, failOver, isEnrolled, shareNewKey } from './operations.ts';
import { buildCommit, checkout, type Program, previousRelease } from './programs.ts';
import { noResponse, type Question } from './query.ts';
import { becomes, openSite, type Site } from './site.ts';

const overwatches = ['overwatch-1', 'overwatch-2'] as const;
const agents = ['agent-1', 'agent-2'] as const;
const questions: readonly Question[] = [
  { name: app, signed: true },
  { name: database, signed: true },
  { name: nearest, signed: true, from: '127.8.0.1' },
  { name: 'shop.test', type: 'DNSKEY', signed: true },
];
/** More than the time limit of this file allows. */
const roundsMax = 40_000;

let old: Program;
let site: Site;
/** Only this overwatch may be silent; the resolver then has the answer of the other one. */
let restarting: NodeName | undefined;
let isQuerying = true;
let querying: Promise<void> | undefined;
let answered = 0;
const deviations = new Set<string>();

async function keepQuerying(expected: readonly string[]): Promise<void> {
  for (let round = 0; isQuerying && round < roundsMax; round += 1) {
    for (const node of overwatches) {
      const wasRestarting = restarting === node;
      const found = await Promise.all(questions.map((question) => site.query(node, question)));
      for (const [index, answer] of found.entries()) {
        if (answer === expected[index]) answered += 1;
        else if (answer !== noResponse || !(wasRestarting || restarting === node))
          deviations.add(`${node}, ${questions[index]?.name}: ${answer}, not ${expected[index]}`);
      }
    }
    await pause(10);
  }
}

/** Waits for further answers, which show the effects of a step. */
async function assertSameAnswers(): Promise<void> {
  const enough = answered + 200;
  await becomes(async () => answered >= enough || deviations.size > 0, true);
  assert.deepEqual([...deviations], []);
}

async function restart(node: NodeName, program: Program, meanwhile = async () => {}): Promise<void> {
  restarting = node;
  await site.stop(node);
  await meanwhile();
  await site.start(program, node);
  restarting = undefined;
}

/** The overwatch misses a command while it restarts, and gets it from its peer. */
async function restartAndCatchUp(node: NodeName, program: Program, network: string): Promise<void> {
  await restart(node, program, async () => void (await site.attempt(program, `geo set ${network} west --context both`)));
  const { mappings } = await site.get<{ mappings: { cidr: string }[] }>(node, '/geo/mappings');
  assert(
    mappings.some(({ cidr }) => cidr === network),
    site.output(node),
  );
}

const standby = `/overrides/${database}/127.0.1.11`;
const reasonOn = async (node: NodeName, path = standby) => (await site.request<{ reason: string }>(node, 'GET', path)).body.reason;
const networksOn = async (node: NodeName) =>
  (await site.get<{ mappings: { cidr: string; source: string }[] }>(node, '/geo/mappings')).mappings
    .flatMap(({ cidr, source }) => (source === 'api' ? [cidr] : []))
    .sort();
const only = (node: NodeName) => `--api ${site.url(node, 'api')} --token ${tokens.admin} --timeout 60s`;

/** The earlier release repeats an old clear over a newer override, and shares nothing that has no key. */
async function divergeUnderOldRelease(): Promise<void> {
  await change(site, 'overwatch-1', 'PUT', standby, { action: 'down', reason: 'first' });
  await change(site, 'overwatch-2', 'PUT', '/geo/mappings', { cidr: '127.30.0.0/16', region: 'west' });
  await site.run(old, `overrides clear ${database} 127.0.1.11 --context one`);
  for (const node of overwatches) await change(site, node, 'PUT', standby, { action: 'down', reason: 'disk is corrupt' });
  await restart('overwatch-2', old);
}

before(async () => {
  old = await buildCommit(previousRelease);
  site = await openSite(siteNumbers.upgrade);
  await site.setServer(12, false);
  await configurePeers(site, old, agents);
  for (const node of [...overwatches, ...agents]) await site.start(old, node);
  await answers(site, overwatches, app, 1, 2, 3, 101, 102);
  await failOver(site, overwatches);
  await divergeUnderOldRelease();
  await site.run(old, `overrides set ${app} 127.0.1.2 down --reason broken --context both`);
  await site.run(old, `drain ${app} 127.0.1.3 --reason deployment --context both`);
  await site.run(old, 'drain on --reason maintenance --config agent-2.yaml');
  await answers(site, overwatches, app, 1, 101);
  const expected = await Promise.all(questions.map((question) => site.query('overwatch-1', question)));
  for (const answer of expected) assert.match(answer, /signed-by/);
  querying = keepQuerying(expected);
});

after(async () => {
  isQuerying = false;
  await querying;
  await site?.close();
});

test('a new agent replaces a killed one, and enrolls with old overwatches', async () => {
  // SIGTERM would drain the host.
  await site.stop('agent-1', 'SIGKILL');
  await site.start(checkout, 'agent-1');
  await isEnrolled(site, old, 'agent-1');
  await assertSameAnswers();
});

test('a new overwatch gets missed commands from an old one, and accepts old and new agents', async () => {
  await restartAndCatchUp('overwatch-1', checkout, '127.20.0.0/16');
  for (const agent of agents) await isEnrolled(site, checkout, agent);
  await assertSameAnswers();
});

test('a new overwatch keeps its override, although the old one repeated an older clear after it', async () => {
  assert.equal(await reasonOn('overwatch-1'), 'disk is corrupt');
  await site.run(old, `geo set 127.22.0.0/16 west ${only('overwatch-2')}`);
  await becomes(async () => (await networksOn('overwatch-1')).includes('127.22.0.0/16'), true);
  assert.equal(await reasonOn('overwatch-1'), 'disk is corrupt');
});

test('an old overwatch gets the changes of a new one, also without a key, but no local override', async () => {
  const node = 'overwatch-1';
  const server = `/services/spare.shop.test/servers/127.0.1.4:${site.webPort}`;
  await change(site, node, 'POST', '/domains', { name: 'spare.shop.test', regions: ['west'] });
  await change(site, node, 'PATCH', '/domains/spare.shop.test', { ttl: 77 });
  await change(site, node, 'POST', '/services/spare.shop.test/servers', { address: '127.0.1.4', port: site.webPort });
  await change(site, node, 'PATCH', server, { weight: 30 });
  await change(site, node, 'PUT', `/overrides/${app}/127.0.1.101?only_this_node=true`, { action: 'up', reason: 'local' });
  await restartAndCatchUp('overwatch-2', old, '127.21.0.0/16');
  assert.match(JSON.stringify(await site.get('overwatch-2', '/domains/spare.shop.test')), /"ttl":77/);
  assert.match(JSON.stringify(await site.get('overwatch-2', '/services/spare.shop.test/servers')), /"weight":30/);
  assert.equal(await reasonOn('overwatch-2', `/overrides/${app}/127.0.1.101`), 'unknown-override');
  assert.equal((await site.request(node, 'DELETE', `/overrides/${app}/127.0.1.101?only_this_node=true`)).status, 204);
  assert.doesNotMatch(site.output('overwatch-2'), /missed command rejected/);
  await assertSameAnswers();
});

test('no change returns to the overwatch that it came from, and sync of both releases finds nothing', async () => {
  const { changes } = await site.get<{ changes: unknown[] }>('overwatch-1', '/changes');
  await site.run(old, `geo set 127.23.0.0/16 west ${only('overwatch-2')}`);
  await becomes(async () => (await networksOn('overwatch-1')).includes('127.23.0.0/16'), true);
  assert.equal((await site.get<{ changes: unknown[] }>('overwatch-1', '/changes')).changes.length, changes.length + 1);
  assert.match(await site.run(checkout, 'sync --dry-run --context both'), /no command of the last 24 hours is missing on 2 nodes/);
  await site.run(old, 'sync --context both');
  await assertSameAnswers();
});

test('old and new overwatches get DNSSEC keys from each other', async () => {
  await shareNewKey(site, 'rotating.test', 'overwatch-1', 'overwatch-2');
  await shareNewKey(site, 'other.test', 'overwatch-2', 'overwatch-1');
  await assertSameAnswers();
});

test('each command line reads and changes the overwatch of the other release', async () => {
  const lines: readonly (readonly [string, RegExp])[] = [
    ['status', /app\.shop\.test/],
    [`explain ${database}`, /127\.0\.1\.12/],
    [`explain ${database} --at 0s`, /127\.0\.1\.12/],
    ['servers list', /127\.0\.1\.101/],
    ['agents list', /agent-2/],
    ['dnssec status', /shop\.test/],
    ['events tail --type override.set --from 1', /broken/],
    [`overrides set ${app} 127.0.1.1 up --reason trial`, /set: up/],
    ['overrides list', /trial/],
    [`overrides clear ${app} 127.0.1.1`, /cleared/],
  ];
  const use = async (program: Program, node: NodeName) => {
    for (const [line, expected] of lines)
      assert.match(await site.run(program, `${line} --api ${site.url(node, 'api')} --token ${tokens.admin} --timeout 60s`), expected, line);
  };
  await use(old, 'overwatch-1');
  await use(checkout, 'overwatch-2');
  // The old overwatch has lost an override, until its upgrade.
  const differences = async (program: Program) =>
    (await site.attempt(program, 'status --all --context both')).stdout.match(/^override \S+ \S+/gm)?.join();
  for (const program of [old, checkout]) await becomes(() => differences(program), `override ${database} 127.0.1.11`);
  await assertSameAnswers();
});

test('a drained agent stays drained after an orderly stop and its upgrade', async () => {
  await site.stop('agent-2');
  await site.start(checkout, 'agent-2');
  await isEnrolled(site, checkout, 'agent-2');
  await assertSameAnswers();
});

test('the last overwatch is upgraded, and no answer has failed or changed', async (context) => {
  await restart('overwatch-2', checkout);
  for (const agent of agents) await isEnrolled(site, checkout, agent);
  await assertSameAnswers();
  context.diagnostic(`${answered} answers`);
});

test('the upgraded overwatches converge: no newer override is lost, and changes without a key are shared', async () => {
  for (const node of overwatches) {
    await becomes(() => reasonOn(node), 'disk is corrupt');
    await becomes(
      () => networksOn(node),
      [20, 21, 22, 23, 30].map((part) => `127.${part}.0.0/16`),
    );
  }
  await site.run(old, 'status --all --context both');
  assert.match(await site.run(checkout, 'sync --dry-run --context one'), /no change is missing on 2 nodes/);
  await assertSameAnswers();
});

test('the upgraded nodes still react to changes', async () => {
  isQuerying = false;
  await site.run(checkout, 'drain off --config agent-2.yaml');
  await site.run(checkout, 'drain on --config agent-1.yaml');
  await answers(site, overwatches, app, 1, 102);
});
