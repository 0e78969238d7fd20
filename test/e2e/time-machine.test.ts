/** After an incident: the answers of any moment and their reasons, from a running node, its data directory and an export. */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { formatTime } from '../../src/base/format-time.ts';
import { until } from '../support/until.ts';
import { freePort, makeFolder, resolve, runProgram, startOverwatchProcess, startWebServer } from './overwatch-process.ts';

const [failing, healthy] = ['127.0.0.51', '127.0.0.52'] as const;
const undo: (() => Promise<unknown>)[] = [];
after(async () => {
  for (const step of undo.reverse()) await step();
});

let apiFlags: readonly string[];
let dataFolder: string;
let exported: string;
let stop: () => Promise<unknown>;
/** When clients received both servers, and when only one. */
let bothAt: string;
let oneAt: string;

before(async () => {
  const port = await freePort(failing);
  const made = await makeFolder({ addresses: [failing, healthy], port });
  undo.push(made.remove);
  dataFolder = join(made.folder, 'data');
  exported = join(made.folder, 'events.ndjson');
  const servers = await Promise.all([failing, healthy].map((address) => startWebServer(address, port)));
  undo.push(() => Promise.all(servers.slice(1).map((server) => server.close())));
  const overwatch = await startOverwatchProcess(made.configFile);
  stop = () => overwatch.end('SIGTERM');
  undo.push(stop);
  apiFlags = ['--api', overwatch.apiUrl.replace('/api/v1', '')];
  const answered = (expected: string) => until(expected, async () => (await resolve(overwatch.dnsPort)) === expected);
  // Before the first checks, unknown servers answer as well.
  await until('both are healthy', async () => {
    const { stdout } = await runProgram('explain', 'app.demo.local', ...apiFlags);
    return stdout.match(/active: healthy/g)?.length === 2;
  });
  await answered(`${failing} ${healthy}`);
  bothAt = formatTime(Date.now());
  await servers[0]?.close();
  await answered(healthy);
  oneAt = formatTime(Date.now());
});

async function run(...words: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await runProgram(...words);
  assert.ok(code === 0 || (code === 4 && words[0] === 'diff'), stderr);
  return stdout;
}

async function showsTheIncident(...from: readonly string[]): Promise<void> {
  const explained = (at: string) => run('explain', 'app.demo.local', '--at', at, ...from);
  assert.match(await explained(bothAt), /app\.demo\.local\. 1 IN A 127\.0\.0\.51\n +app\.demo\.local\. 1 IN A 127\.0\.0\.52/);
  const later = await explained(oneAt);
  assert.doesNotMatch(later, /IN A 127\.0\.0\.51/);
  assert.match(later, /excluded: unhealthy by health checks: connection refused/);
  assert.match(later, /#\d+ .* check of 127\.0\.0\.51:\d+ failed: connection refused/);
  assert.match(await run('state', '--at', bothAt, ...from), /app\.demo\.local +127\.0\.0\.51 127\.0\.0\.52 +none/);
  assert.match(await run('state', '--at', oneAt, ...from), /127\.0\.0\.51:\d+ is unhealthy/);
  assert.match(
    await run('diff', '--from', bothAt, '--to', oneAt, ...from),
    /answer +app\.demo\.local +127\.0\.0\.51 127\.0\.0\.52 +127\.0\.0\.52\n/,
  );
}

test('a running node shows an incident, and the events of a period', async () => {
  await showsTheIncident(...apiFlags);
  const events = (await run('events', '--since', bothAt, '--until', oneAt, '--json', ...apiFlags)).trimEnd().split('\n');
  const times = events.map((line) => (JSON.parse(line) as { at: number }).at);
  assert.ok(times.length > 2 && times.every((at) => at >= Date.parse(bothAt) && at <= Date.parse(oneAt)), `${times}`);
  await writeFile(exported, await run('events', 'export', ...apiFlags));
});

test('its export and its data directory show the same', async () => {
  await stop();
  await showsTheIncident('--log', exported);
  await showsTheIncident('--log', dataFolder);
  const { timeline, from } = JSON.parse(await run('replay', dataFolder, '--from', bothAt, '--to', oneAt, '--json'));
  assert.equal(from, Date.parse(bothAt));
  assert.equal(timeline.length, 1);
  const addresses = timeline[0].from.A.addresses.map(({ address }: { address: string }) => address);
  assert.deepEqual(addresses.sort(), [failing, healthy]);
});
