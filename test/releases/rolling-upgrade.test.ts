/**
 * Two overwatches and two agents of the previous release are upgraded one at a time, while a resolver queries both overwatches. On the way, agents,
 * peers and command lines of both releases meet in both directions.
 */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { app, database, type NodeName, nearest, siteNumbers, tokens } from './configurations.ts';
import { answers, configurePeers, failOver, isEnrolled, shareNewKey } from './operations.ts';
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

before(async () => {
  old = await buildCommit(previousRelease);
  site = await openSite(siteNumbers.upgrade);
  await site.setServer(12, false);
  await configurePeers(site, old, agents);
  for (const node of [...overwatches, ...agents]) await site.start(old, node);
  await answers(site, overwatches, app, 1, 2, 3, 101, 102);
  await failOver(site, overwatches);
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

test('an old overwatch gets missed commands from a new one', async () => {
  await restartAndCatchUp('overwatch-2', old, '127.21.0.0/16');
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
  for (const program of [old, checkout]) await site.run(program, 'status --all --context both');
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

test('the upgraded nodes still react to changes', async () => {
  isQuerying = false;
  await site.run(checkout, 'drain off --config agent-2.yaml');
  await site.run(checkout, 'drain on --config agent-1.yaml');
  await answers(site, overwatches, app, 1, 102);
});
