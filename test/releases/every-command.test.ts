/**
 * Runs `command-table.ts` beside real nodes of the newest release, after the upgraded node has recorded a checkpoint. Each row is a test, so one run
 * reports all rows that fail.
 */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { RecordType } from 'dns-packet';
import { until } from '../support/until.ts';
import { changes, lastChanges, type Row, readings } from './command-table.ts';
import { app, database, type NodeName, siteNumbers } from './configurations.ts';
import {
  attempt,
  installYesterday,
  joinAgent,
  peer,
  restartOldNodes,
  run,
  startAgent,
  upgrade,
  upgraded,
  variables,
} from './mixed-site.ts';
import { answers } from './operations.ts';
import { buildCommit, checkout, newestRelease, type Program } from './programs.ts';
import { openSite, type Site } from './site.ts';

let old: Program;
let site: Site;

async function viewOn(node: NodeName, view: string): Promise<string> {
  const [word, name = '', type] = view.split(' ');
  return word === 'dig' ? `exit 0\n${await site.query(node, { name, type: type as RecordType })}` : (await attempt(old, view, node)).text;
}

async function waitForView(
  { view, pattern, appears }: NonNullable<Row['effect']>,
  moment: 'before' | 'after',
  node: NodeName = peer,
): Promise<void> {
  let text = '';
  const isPresent = appears === (moment === 'after');
  const holds = async () => {
    text = await viewOn(node, view);
    // A view that fails does not show that something is gone.
    return pattern.test(text) === isPresent && (appears || text.startsWith('exit 0'));
  };
  const expectation = `"${view}" ${isPresent ? 'shows' : 'lacks'} ${pattern} ${moment} the command`;
  await until(expectation, holds, { withinMs: 30_000, pause: 200, instead: () => text });
}

function testChange({ line, saves, isOld, effect }: Row): void {
  test(`beside the old release: ${line}`, async () => {
    if (effect) await waitForView(effect, 'before');
    const output = await run(isOld ? old : checkout, line);
    if (saves) variables[saves] = output;
    if (effect) await waitForView(effect, 'after');
  });
}

/** A peer reads its past only when it is asked for it. Until it has done so, a result is incomplete, and the program advises to ask again. */
async function completeResult(line: string): ReturnType<typeof attempt> {
  let text = '';
  const look = async () => {
    const result = await attempt(old, line);
    ({ text } = result);
    return !text.includes('has not responded with its whole record') && result;
  };
  return until('the peer has read its past', look, { pause: 1_000, instead: () => text });
}

async function agree(): Promise<void> {
  let text = '';
  const holds = async () => {
    ({ text } = await attempt(checkout, 'status --all'));
    return text.startsWith('exit 0');
  };
  await until('the overwatches agree', holds, { pause: 200, instead: () => text });
}

before(async () => {
  old = await buildCommit(newestRelease);
  site = await openSite(siteNumbers.everyCommand);
  process.chdir(site.folder);
  await installYesterday(site, old);
  await upgrade(site, upgraded);
  await restartOldNodes(site, old);
});

after(async () => {
  process.chdir(checkout.root);
  await site?.close();
});

test('the upgraded overwatch agrees with its old peer', agree);

test('the upgraded overwatch has recorded a checkpoint', () =>
  waitForView({ view: 'events tail --from 1 --type log.checkpoint', pattern: /log\.checkpoint/, appears: true }, 'after', upgraded));

for (const row of changes) testChange(row);

test('the overwatches still agree, and the agent and the monitor node are upgraded', async () => {
  await run(checkout, 'webhooks add $HOOK --name kept');
  for (const node of ['agent-4', 'monitor'] as const) await site.stop(node, 'SIGKILL');
  await Promise.all([site.start(checkout, 'monitor'), startAgent(site, checkout, 'agent-4')]);
  await agree();
});

for (const [line, output, exitCode = 0] of readings)
  test(`the old program reads an upgraded node: ${line}`, async () => {
    const { code, stdout, stderr, text } = await completeResult(line);
    assert.equal(code, exitCode, text.slice(-2_000));
    assert.match(stdout + stderr, output);
  });

test('bundles of the upgraded node replay to their digests', async () => {
  for (const from of ['1', '10s']) {
    await run(checkout, `bundle --from ${from} --output ${from}.bundle`);
    await run(checkout, `replay ${from}.bundle`);
  }
});

test('a backup of the upgraded node can be restored', async () => {
  await run(checkout, `backup upgraded.tar.gz --config ${upgraded}.yaml`);
  await run(checkout, 'restore upgraded.tar.gz --dry-run');
});

for (const row of lastChanges) testChange(row);

test('the peer is upgraded, and an agent joins', async () => {
  await site.stop('agent-4', 'SIGKILL');
  await upgrade(site, peer);
  await joinAgent(site, checkout, 'agent-3');
  await agree();
});

test('failures add closer looks and a confirmed takeover to the log', async () => {
  for (const host of [2, 12]) await site.setServer(host, false);
  await answers(site, [upgraded, peer], database, 11);
  await answers(site, [upgraded, peer], app, 1, 101);
  await agree();
  assert.match(await run(checkout, 'events tail --from 1 --type look.recorded'), /look\.recorded/);
});

test('a redacted bundle replays to its digest', async () => {
  await run(checkout, 'bundle --redact --output redacted.bundle');
  await run(checkout, 'replay redacted.bundle');
});
