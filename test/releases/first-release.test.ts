/** Nodes and the command line of 5d6005b beside those of this checkout. Overwatches are upgraded first, then agents. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { app, siteNumbers } from './configurations.ts';
import { agentStatus, answers, configurePeers, isEnrolled, shareNewKey } from './operations.ts';
import { buildCommit, checkout, firstRelease, type Program } from './programs.ts';
import { becomes, openSite, type Site } from './site.ts';

let old: Program;
let site: Site;

before(async () => {
  old = await buildCommit(firstRelease);
  site = await openSite(siteNumbers.firstRelease);
  await configurePeers(site, old, ['agent-1', 'agent-2']);
  await site.start(old, 'overwatch-1');
  await site.start(checkout, 'overwatch-2');
  await site.start(old, 'agent-1');
  await site.start(checkout, 'agent-2');
});

after(() => site?.close());

test('an old agent enrolls with a new overwatch, and drains there', async () => {
  await isEnrolled(site, old, 'agent-1');
  await answers(site, ['overwatch-2'], app, 1, 2, 3, 101, 102);
  await site.run(old, 'drain on --config agent-1.yaml');
  await answers(site, ['overwatch-2'], app, 1, 2, 3, 102);
  await isEnrolled(site, old, 'agent-1');
});

test('a new agent names the cause and the order of upgrading when an old overwatch does not answer', async () => {
  const remedy = /5d6005b.*upgrade all overwatches first, then the agents/;
  const problems = async () => (await agentStatus(site, checkout, 'agent-2')).overwatches.map(({ problem }) => remedy.test(problem ?? ''));
  await becomes(problems, [true, false]);
  assert.match((await site.attempt(checkout, 'agent status --config agent-2.yaml')).stdout, remedy);
  assert.match(site.output('agent-2'), remedy);
});

test('old and new overwatches get DNSSEC keys from each other', async () => {
  await shareNewKey(site, 'rotating.test', 'overwatch-1', 'overwatch-2');
  await shareNewKey(site, 'other.test', 'overwatch-2', 'overwatch-1');
});

test('the new command line changes an old overwatch, and names the order of upgrading where it cannot read it', async () => {
  await site.run(checkout, `overrides set ${app} 127.0.1.1 up --reason trial --context both`);
  const { code, stderr } = await site.attempt(checkout, `explain ${app} --context one`);
  assert.equal(code, 3);
  assert.match(stderr, /5d6005b.*upgrade overwatches first/);
});

test('the new agent enrolls as soon as the overwatch is upgraded', async () => {
  await site.stop('overwatch-1');
  await site.start({ ...checkout, env: { OPENGSLB_COMPATIBILITY: '2026-12-17' } }, 'overwatch-1');
  await isEnrolled(site, checkout, 'agent-2');
  await isEnrolled(site, old, 'agent-1');
  await answers(site, ['overwatch-1', 'overwatch-2'], app, 1, 2, 3, 102);
});

test('the old command line reads an overwatch in the compatibility mode', async () => {
  for (const line of ['status', `explain ${app}`, 'servers list', 'dnssec status', `drain ${app} 127.0.1.2 --reason trial --dry-run`])
    await site.run(old, `${line} --context one`);
});
