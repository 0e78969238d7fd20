/**
 * The move of a large zone, with the built program: `zones import` beside `named-compilezone`, then `apply`, `zones compare` against BIND
 * and `zones export`. The last import has ten times the lines. Times include the start of each program.
 * The part `estate` measures the CPU time of a node that receives 50 imported zones, until the node is idle, beside the last release.
 *
 *     npm run bench -- zones [RECORD_SETS] [estate]
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { collectOutput, program, startOverwatchProcess } from '../e2e/overwatch-process.ts';
import { env, startBind, zone } from '../integration/zone-beside-bind.ts';
import { buildCommit, checkout, moduleOf, newestRelease, type Program } from '../releases/programs.ts';
import { atRest } from './dns/cpu.ts';
import { median } from './dns/results.ts';
import { costOf } from './load/child.ts';

const isEstate = process.argv.includes('estate');
const setCount = Number(process.argv.slice(2).find((word) => word !== 'estate') ?? (isEstate ? 4_211 : 10_000));
if (!Number.isInteger(setCount) || setCount < 1 || setCount > 10_000) throw new Error('RECORD_SETS: expected 1 to 10000, as apply takes');
const folder = mkdtempSync(join(tmpdir(), 'opengslb-zones-'));

/** Each set has its own name, which is the most work for a comparison. */
function recordLine(index: number): string {
  const data = [
    `A 127.${1 + (index >> 16)}.${(index >> 8) & 255}.${index & 255}`,
    `CNAME h${index - 1}`,
    `TXT "verification=${index}"`,
    `MX 10 h${index - 3}`,
  ];
  return `h${index} 300 IN ${data[index % data.length]}`;
}

function writeZone(count: number, origin = zone): string {
  const head = [`$ORIGIN ${origin}.`, '@ 300 IN SOA old.example.net. hostmaster 1 3600 600 86400 30', '@ 300 IN NS old.example.net.'];
  const path = join(folder, `${origin}-${count}.zone`);
  writeFileSync(path, `${[...head, ...Array.from({ length: count }, (_, index) => recordLine(index))].join('\n')}\n`);
  return path;
}

/** Prints the median time, and returns it with the last output. A program that fails ends the benchmark. */
async function measure(what: string, runs: number, [command = '', ...words]: readonly string[]) {
  const times: number[] = [];
  let stdout = '';
  for (let run = 0; run < runs; run += 1) {
    const began = performance.now();
    const finished = await collectOutput(spawn(command, words, { env: { ...env, XDG_CONFIG_HOME: folder } }));
    times.push((performance.now() - began) / 1_000);
    assert.equal(finished.code, 0, `${what}: ${finished.stderr}${finished.stdout.slice(0, 2_000)}`);
    stdout = finished.stdout;
  }
  const seconds = median(times) as number;
  console.log(`  ${what.padEnd(20)}${seconds.toFixed(2).padStart(7)} s`);
  return { seconds, stdout };
}

const opengslb = (...words: readonly string[]): readonly string[] => [process.execPath, program, ...words];

async function measureImport(count: number, runs: number): Promise<{ readonly source: string; readonly result: string }> {
  console.log(`${count} record sets, median of ${runs} runs`);
  const [source, result] = [writeZone(count), join(folder, `${count}.yaml`)];
  const own = await measure('zones import', runs, opengslb('zones', 'import', source, '--output', result, '--force'));
  assert(own.stdout.includes(`in ${count} set`), own.stdout);
  const compile = ['named-compilezone', '-q', '-i', 'none', '-s', 'full', '-o', join(folder, 'compiled'), zone, source];
  const peer = await measure('named-compilezone', runs, compile);
  console.log(`  the import takes ${(own.seconds / peer.seconds).toFixed(1)} times as long`);
  return { source, result };
}

async function measureMove(source: string, result: string): Promise<void> {
  const configuration = {
    overwatch: { data_dir: join(folder, 'data') },
    dns: { listen_address: '127.0.0.1:0', zones: [zone] },
    api: { enabled: true, address: '127.0.0.1:0' },
  };
  writeFileSync(join(folder, 'config.yaml'), JSON.stringify(configuration), { mode: 0o600 });
  const bind = await startBind({ [zone]: readFileSync(source, 'utf8') });
  try {
    const overwatch = await startOverwatchProcess(join(folder, 'config.yaml'));
    try {
      const api = ['--api', new URL(overwatch.apiUrl).origin];
      console.log('the same zone on a signing overwatch and on BIND, one run');
      await measure('apply', 1, opengslb('apply', result, '--wait', ...api));
      const { stdout } = await measure('zones compare', 1, opengslb('zones', 'compare', zone, '--with', bind.address, '--json', ...api));
      const { names, questions } = JSON.parse(stdout);
      assert(names > setCount);
      console.log(`  no difference in ${questions} questions to each server`);
      await measure('zones export', 1, opengslb('zones', 'export', zone, ...api));
    } finally {
      await overwatch.end('SIGKILL');
    }
  } finally {
    await bind.stop();
  }
}

/** Returns the CPU time of the node, in seconds. */
async function applyEstate(name: string, built: Program, file: string): Promise<number> {
  const configuration = {
    overwatch: { data_dir: join(folder, name) },
    dns: { listen_address: '127.0.0.1:0', zones: [{ name: zone, nameservers: [{ name: `ns1.${zone}`, address: '127.0.0.1' }] }] },
    api: { enabled: true, address: '127.0.0.1:0' },
  };
  writeFileSync(join(folder, 'config.yaml'), JSON.stringify(configuration), { mode: 0o600 });
  const command = [process.execPath, moduleOf(built, 'cli/main')];
  const { pid, apiUrl, end } = await startOverwatchProcess(join(folder, 'config.yaml'), { command });
  try {
    console.log(name);
    await atRest(pid);
    const before = costOf(pid).cpuMs;
    const usedSeconds = () => (costOf(pid).cpuMs - before) / 1_000;
    await measure('apply --wait', 1, [...command, 'apply', file, '--add-zones', '--wait', '--api', new URL(apiUrl).origin]);
    const confirmed = usedSeconds();
    await atRest(pid);
    console.log(`  CPU of the node: ${confirmed.toFixed(1)} s until the command ends, ${usedSeconds().toFixed(1)} s until it is idle`);
    return usedSeconds();
  } finally {
    await end('SIGKILL');
  }
}

async function measureEstate(zoneCount: number): Promise<void> {
  console.log(`${zoneCount} zones with ${setCount} record sets, one run`);
  const sources = Array.from({ length: zoneCount }, (_, index) => writeZone(Math.floor((setCount + index) / zoneCount), `z${index}.test`));
  const file = join(folder, 'estate.yaml');
  await measure('zones import', 1, opengslb('zones', 'import', ...sources, '--output', file));
  const own = await applyEstate('opengslb', checkout, file);
  const released = await applyEstate(newestRelease, await buildCommit(newestRelease), file);
  console.log(`CPU against ${newestRelease}: ${(own / released).toFixed(2)}`);
}

try {
  if (isEstate) await measureEstate(50);
  else {
    const { source, result } = await measureImport(setCount, 5);
    await measureMove(source, result);
    await measureImport(10 * setCount, 3);
  }
} finally {
  rmSync(folder, { recursive: true });
}
