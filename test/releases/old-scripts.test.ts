/**
 * What scripts of 075815ea rely on, with and without `OPENGSLB_COMPATIBILITY=2026-12-25`. Outputs are compared with those of that
 * release. Of the two overwatches, only the first is in the mode.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { app, gossipKeys, type NodeName, siteNumbers, tokens } from './configurations.ts';
import { answers, change, configurePeers, isEnrolled } from './operations.ts';
import { buildCommit, checkout, type Program, secondRelease } from './programs.ts';
import { becomes, openSite, type Site } from './site.ts';
import { networksOn, only, overwatches } from './upgraded-site.ts';

const inMode: Program = { ...checkout, env: { OPENGSLB_COMPATIBILITY: '2026-12-25' } };
const inFirstMode: Program = { ...checkout, env: { OPENGSLB_COMPATIBILITY: '2026-12-17' } };

let old: Program;
let site: Site;

/** Without the mode, and then with it. */
async function exitCodesOf(line: string): Promise<readonly (number | null)[]> {
  return [(await site.attempt(checkout, line)).code, (await site.attempt(inMode, line)).code];
}

async function setNetwork(node: NodeName, cidr: string, more: Record<string, string> = {}): Promise<void> {
  const headers = { authorization: `Bearer ${tokens.admin}`, 'content-type': 'application/json', ...more };
  const body = JSON.stringify({ cidr, region: 'west' });
  assert((await fetch(`${site.url(node, 'api')}/api/v1/geo/mappings`, { method: 'PUT', headers, body })).ok);
}

before(async () => {
  old = await buildCommit(secondRelease);
  site = await openSite(siteNumbers.oldScripts);
  await configurePeers(site, checkout, ['agent-1', 'agent-2']);
  site.configure('monitor');
  await site.start(inMode, 'overwatch-1');
  for (const node of ['overwatch-2', 'agent-1'] as const) await site.start(checkout, node);
  await answers(site, overwatches, app, 1, 2, 3, 101);
  await isEnrolled(site, checkout, 'agent-1');
});

after(() => site?.close());

test('status --all compares further settings only without the mode', async () => {
  // The mode of the first overwatch has another `address_families`.
  await becomes(() => exitCodesOf('status --all --context both'), [4, 0]);
});

test('commands print the lines and columns of that release', async () => {
  // A relative path has a note.
  site.write('etc/relative.yaml', readFileSync(join(site.folder, 'overwatch-2.yaml'), 'utf8').replace(/data_dir: .*/, 'data_dir: data'));
  await site.start(checkout, 'monitor');
  await site.run(checkout, 'records set note.shop.test TXT hello --context one');
  const shapeOf = async (program: Program, line: string, run: number) => {
    const text = await site.run(program, line.replace('RUN', String(run)));
    return text.split('\n').map((each) => each.trim().split(/ {2,}/).length);
  };
  const lines = [
    `overrides set ${app} 127.0.1.1 up --reason trial-RUN --context one`,
    'agent status --config agent-1.yaml',
    'config validate etc/relative.yaml',
    'config export --context one',
    'monitors list --context monitor',
    'monitors show open --context monitor',
  ];
  for (const line of lines) {
    const [ofRelease, restored, current] = await Promise.all([old, inMode, checkout].map((program, run) => shapeOf(program, line, run)));
    assert.deepEqual(restored, ofRelease, line);
    assert.notDeepEqual(current, ofRelease, line);
  }
  await site.stop('monitor');
});

test('events tail counts all events from the end, not the matches', async () => {
  const line = 'events tail --type node.started --from -3 --json --context one';
  assert.match(await site.run(checkout, line), /node\.started/);
  assert.deepEqual([await site.run(inMode, line), await site.run(old, line)], ['', '']);
});

test('domains add hides a wildcard without --force, also on a node without the mode', async () => {
  await change(site, 'overwatch-2', 'POST', '/domains', { name: '*.shop.test', regions: ['east'] });
  await change(site, 'overwatch-2', 'POST', '/services/*.shop.test/servers', { address: '127.0.1.4', port: site.webPort });
  await answers(site, overwatches, 'web.shop.test', 4);
  assert.deepEqual(await exitCodesOf(`domains add eu.web.shop.test regions=east ${only(site, 'overwatch-2')}`), [1, 0]);
});

test('agents cordon succeeds although a server stays in DNS, except with --wait', async () => {
  await change(site, 'overwatch-2', 'POST', `/services/${app}/servers`, { address: '127.0.1.102', port: site.webPort, region: 'east' });
  await answers(site, overwatches, app, 1, 2, 3, 101, 102);
  await site.start(checkout, 'agent-2');
  await isEnrolled(site, checkout, 'agent-2');
  const line = 'agents cordon agent-2 --reason disk --context one';
  assert.deepEqual(await exitCodesOf(line), [1, 0]);
  const { code, stderr } = await site.attempt(inMode, `${line} --wait`);
  assert.deepEqual([code, /these servers do not drain/.test(stderr)], [1, true]);
});

test('a request without a key stays on a node in the mode, also after its restart, until a sync', async () => {
  await setNetwork('overwatch-1', '127.20.0.0/16');
  await site.stop('overwatch-1');
  await site.start(inMode, 'overwatch-1');
  await setNetwork('overwatch-1', '127.21.0.0/16', { 'idempotency-key': 'shared' });
  await setNetwork('overwatch-1', '127.22.0.0/16', { 'opengslb-compatibility': 'none' });
  await setNetwork('overwatch-2', '127.23.0.0/16');
  const networks = (...parts: readonly number[]) => parts.map((part) => `127.${part}.0.0/16`);
  await becomes(() => networksOn(site, 'overwatch-1'), networks(20, 21, 22, 23));
  await becomes(() => networksOn(site, 'overwatch-2'), networks(21, 22, 23));
  await site.run(inMode, 'sync --context both');
  await becomes(() => networksOn(site, 'overwatch-2'), networks(20, 21, 22, 23));
});

test('gossip keys lock out agents without --force', async () => {
  await site.run(checkout, `gossip-key install ${gossipKeys[1]} --context both`);
  assert.deepEqual(await exitCodesOf(`gossip-key use ${gossipKeys[1]} ${only(site, 'overwatch-2')}`), [1, 0]);
  const removal = { action: 'remove', key: gossipKeys[0] };
  assert.equal((await site.request('overwatch-2', 'POST', '/gossip/keys', removal)).status, 409);
  await becomes(async () => (await site.request('overwatch-1', 'POST', '/gossip/keys', removal)).status, 200);
});

test('status --all and sync leave out a stopped peer that is not in the context', async () => {
  await site.stop('overwatch-2');
  for (const line of ['status --all', 'sync']) assert.deepEqual(await exitCodesOf(`${line} --context one`), [3, 0], line);
});

test('an export has no line "end", with both values of the mode, and verifies', async () => {
  const [current = '', ...restored] = await Promise.all(
    [checkout, inMode, inFirstMode].map((program) => site.run(program, 'log export overwatch-2')),
  );
  const withoutEnd = current.replace(/^\{"end":.*\n/m, '');
  assert(withoutEnd !== current && restored.every((text) => text === withoutEnd));
  site.write('export.ndjson', withoutEnd);
  await site.run(inMode, 'log verify export.ndjson');
});
