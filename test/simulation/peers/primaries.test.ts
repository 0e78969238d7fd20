/** The primaries of failover names on several real overwatches, in the simulated world. */

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { it, type TestContext } from 'node:test';
import { clearingOverride, order, settingOverride } from '../../support/given.ts';
import { seed as firstSeed } from '../../support/tries.ts';
import { drawsFrom } from '../../torture/chance.ts';
import type { Overwatch } from './group.ts';
import { answersOn, createFailoverGroup, db, differencesOn, playPrimaries, pool, toleratedMs } from './primaries-scenario.ts';

const commands = ['failover', 'failover to an address', 'override', 'drain of an address', 'drain of a region', 'gradual drain'];
const starts = ['start from the whole log', 'start from a snapshot', 'start from a checkpoint'];
/** Without these, a run would show less than it claims. */
const required = [...commands, ...starts, 'drain that expires', 'end of a drain', 'command while a peer is away'];

const seedsMax = 8;

/** The network and the steps share their random numbers, so a new message changes the steps. Further seeds then supply a missing kind. */
async function campaign(seedsMin: number, isApart: boolean, context: TestContext): Promise<void> {
  const counts: Record<string, number> = {};
  const missing = () => (isApart ? ['separated', 'failover', 'end of a drain'] : required).filter((what) => counts[what] === undefined);
  for (let played = 0; played < (missing().length === 0 ? seedsMin : seedsMax); played += 1)
    await playPrimaries(firstSeed + played, isApart, (what) => void (counts[what] = (counts[what] ?? 0) + 1));
  context.diagnostic(JSON.stringify(counts));
  assert.deepEqual(missing(), [], 'these never occurred');
}

it('overwatches have the same primaries after absences, restarts, drains and failovers', (context) => campaign(3, false, context));

it('separated overwatches have the same primaries, or a problem whose command settles it', (context) => campaign(2, true, context));

/** Moves the primary on this overwatch alone, as a failure does that its peers have not seen. */
async function failOver(overwatch: Overwatch, service = db, address = '192.0.2.1'): Promise<void> {
  for (const command of [settingOverride(address, 'down', { service }), clearingOverride(address, { service })])
    await overwatch.change({ ...order(command), onlyThisNode: true });
}

async function started(size: number) {
  const group = await createFailoverGroup(firstSeed, size, drawsFrom(firstSeed));
  for (const overwatch of group.overwatches) {
    await group.start(overwatch);
    await group.wait(10_000);
  }
  return { ...group, reports: () => differencesOn(group.overwatches) };
}

it('reports a difference only if it lasts, with the primary of the overwatch that has run longest', async () => {
  const { overwatches, wait, reports } = await started(2);
  await failOver(overwatches[0]);
  await wait(toleratedMs - 5_000);
  assert.deepEqual(await reports(), []);
  await wait(15_000);
  const expected = [
    'its primary is 192.0.2.1 and 2001:db8::1 on ow2, 192.0.2.2 and 2001:db8::1 on ow1',
    `opengslb failover ${db} --to 192.0.2.2`,
  ];
  assert.deepEqual(
    (await reports()).flatMap(({ text, command }) => [text, command]),
    [...expected, ...expected],
  );
  await failOver(overwatches[1]);
  await wait(10_000);
  assert.deepEqual(await reports(), []);
});

it('names the primary of most overwatches', async () => {
  const { overwatches, wait, reports } = await started(3);
  await failOver(overwatches[0]);
  await wait(toleratedMs + 10_000);
  assert.deepEqual(
    (await reports()).map(({ command }) => command),
    Array(3).fill(`opengslb failover ${db} --to 192.0.2.1`),
  );
});

it('reports neither another server of the same region with failover_between, nor a peer of an earlier release', async () => {
  for (const service of [pool, db]) {
    const { overwatches, traffic, wait, reports } = await started(2);
    traffic.rejection = (path) => (service === db && path === '/v1/primaries' ? 404 : undefined);
    await failOver(overwatches[0], service);
    await wait(toleratedMs + 10_000);
    assert.deepEqual(await reports(), []);
  }
});

it('a joining overwatch is not compared, and takes the primaries of its peer once', async () => {
  const { overwatches, traffic, wait, reports } = await started(2);
  const [whole, joining] = overwatches;
  const ofNoPrimaries = createHash('sha256').digest('hex');
  // It cannot end its join without the answers of its peer, nor take the primaries without asking for all of them.
  traffic.rejection = (path, { digest }) => (path === '/v1/answers' || digest === ofNoPrimaries ? 503 : undefined);
  const entry = { section: 'peer', name: joining.member.fingerprint, value: { url: joining.member.url, joining: true } };
  await whole.change(order({ kind: 'setEntries', entries: [entry], force: false }));
  await wait(1_000);
  await failOver(whole);
  const expected = answersOn(whole, db);
  await wait(toleratedMs + 10_000);
  assert.notEqual(answersOn(joining, db), expected);
  assert.deepEqual(await reports(), []);
  traffic.rejection = (path) => (path === '/v1/answers' ? 503 : undefined);
  await wait(3_000);
  const { position } = joining.state;
  traffic.paths.clear();
  await wait(3_000);
  assert(traffic.paths.has('/v1/answers'), 'it is still joining');
  assert.equal(joining.state.position, position);
  assert.deepEqual([answersOn(whole, db), answersOn(joining, db), await reports()], [expected, expected, []]);
});
