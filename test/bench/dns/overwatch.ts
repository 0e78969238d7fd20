/**
 * The measured overwatch: the built program with its own configuration, started on all cores and then pinned
 * to the server core. Missing features are detected by queries: it may reject a configuration, return
 * unsigned responses, or ignore client subnets.
 */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { decode, type OptAnswer } from 'dns-packet';
import { type RunningOverwatch, startOverwatchProcess } from '../../e2e/overwatch-process.ts';
import { checkout, moduleOf } from '../../releases/programs.ts';
import { query, subnetOption } from '../../unit/dns/authority/demo.ts';
import { atRest } from './cpu.ts';
import { exchange } from './exchange.ts';
import { signal } from './measure.ts';
import type { BenchServer } from './server.ts';
import { cores, pin } from './tools.ts';
import { nameAt, type World, writeConfiguration } from './worlds.ts';

const startLimitMs = 15 * 60_000;

export interface BenchOverwatch extends BenchServer {
  /** Why its responses are not signed; undefined if they are. */
  readonly whyUnsigned: string | undefined;
  readonly whyNoSubnet: string | undefined;
}

/** Resolves when the start is complete. Also used for benchmarks with their own configuration. */
export async function startPinned(configFile: string, core = cores.server, program = checkout): Promise<RunningOverwatch> {
  const command = [process.execPath, moduleOf(program, 'cli/main')];
  const running = await startOverwatchProcess(configFile, { command, limitMs: startLimitMs });
  await pin(running.pid, core);
  await atRest(running.pid);
  return running;
}

/** A reason if this version rejects the configuration. */
export async function startOverwatch(folder: string, name: string, world: World, program = checkout): Promise<BenchOverwatch | string> {
  const own = join(folder, name);
  await mkdir(own, { recursive: true });
  const configFile = await writeConfiguration(own, world);
  let running: RunningOverwatch;
  try {
    running = await startPinned(configFile, world.workers > 1 ? cores.servers : cores.server, program);
  } catch (error) {
    const notBuilt = /[^\n:]* is not implemented yet/.exec(String(error))?.[0];
    if (notBuilt === undefined) throw error;
    return notBuilt.trim();
  }
  const end = async () => {
    signal([running.pid], 'SIGCONT');
    await running.end('SIGTERM');
  };
  const { dnsPort: port, pid } = running;
  return { name: 'overwatch', port, pid, end, ...(await found(port)) };
}

async function found(port: number): Promise<Pick<BenchOverwatch, 'whyUnsigned' | 'whyNoSubnet'>> {
  const signed = await records(port, query(nameAt(0), { edns: { flags: 0x8000 } }));
  const isSigned = signed.answers.some(({ type }) => type === 'RRSIG');
  const located = await records(port, query(nameAt(0), { edns: { options: subnetOption(1, 24, 0, [10, 0, 0]) } }));
  const opt = located.additionals.find(({ type }) => type === 'OPT') as OptAnswer | undefined;
  const scope = opt?.options.find((option) => option.code === 8) as { readonly scopePrefixLength?: number } | undefined;
  return {
    whyUnsigned: isSigned ? undefined : 'its responses are not signed',
    whyNoSubnet: (scope?.scopePrefixLength ?? 0) > 0 ? undefined : 'its answers do not depend on the client subnet',
  };
}

async function records(port: number, question: Buffer) {
  const reply = await exchange(port, question);
  if (reply === undefined) throw new Error('the overwatch does not answer on its DNS port');
  const { answers = [], additionals = [] } = decode(reply);
  return { answers, additionals };
}
