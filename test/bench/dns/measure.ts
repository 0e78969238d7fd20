/**
 * One measurement: a server is continued, warmed up, loaded for some seconds while its CPU time is measured,
 * validated by its responses, and stopped again, so that it does not affect the next one.
 */
import { setTimeout } from 'node:timers/promises';
import type { Case } from './cases.ts';
import { cpuMsByThread, familyOf } from './cpu.ts';
import type { BenchServer } from './server.ts';
import { cores, pinned, run } from './tools.ts';

export interface Programs {
  readonly load: string;
  readonly 'load-tcp': string;
  /** Undefined if it is not installed. */
  readonly dnsperf: string | undefined;
}

export interface Measured {
  readonly usEach: number;
  readonly perSecond: number;
  /** Share of a core that the server used. A value well below 1 means that the load generator was the limit. */
  readonly busy: number;
  /** Bytes per response; undefined if not counted. */
  readonly bytesEach: number | undefined;
  /** Share of queries without a response. */
  readonly lost: number;
  /** Share of the CPU time that other threads than the busiest one used. */
  readonly elsewhere?: number;
}

interface Replies {
  readonly replies: number;
  readonly ms: number;
  readonly bytes?: number;
  readonly lost?: number;
}

interface Counted extends Required<Replies> {
  readonly sent: number;
  readonly answers: number;
  readonly truncated: number;
  readonly strange: number;
  readonly rcodes: readonly number[];
}

/** Ignores processes that have exited. The next query detects them. */
export function signal(pids: readonly number[], name: NodeJS.Signals): void {
  for (const pid of pids) {
    try {
      process.kill(pid, name);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
    }
  }
}

/** Within a round all servers get the same queries in the same order. */
export async function measure(
  server: BenchServer,
  one: Case,
  { programs, namesFile, ms, warmMs, seed }: { programs: Programs; namesFile: string; ms: number; warmMs: number; seed: number },
): Promise<Measured> {
  const family = familyOf(server.pid);
  const ask = (forMs: number) => askFor(forMs, server, one, programs, namesFile, seed);
  signal(family, 'SIGCONT');
  try {
    await ask(warmMs);
    const before = cpuMsByThread(family);
    const replies = await ask(ms);
    const byThread = Array.from(cpuMsByThread(family), ([thread, total]) => total - (before.get(thread) ?? 0));
    const cpuMs = byThread.reduce((sum, each) => sum + each, 0);
    return {
      usEach: (1_000 * cpuMs) / replies.replies,
      perSecond: (1_000 * replies.replies) / replies.ms,
      busy: cpuMs / replies.ms,
      bytesEach: replies.bytes === undefined ? undefined : replies.bytes / replies.replies,
      elsewhere: 1 - Math.max(...byThread) / cpuMs,
      lost: (replies.lost ?? 0) / replies.replies,
    };
  } finally {
    signal(family, 'SIGSTOP');
    // The kernel stops a process at its next turn. The next measurement starts after that.
    await setTimeout(20);
  }
}

async function askFor(
  ms: number,
  { name, port }: BenchServer,
  one: Case,
  programs: Programs,
  names: string,
  seed: number,
): Promise<Replies> {
  if (one.by === 'dnsperf') return askByDnsperf(ms, port, programs.dnsperf as string, names);
  const command = pinned(cores.load, [programs[one.by], ...one.load, '-S', String(seed), String(port), String(Math.ceil(ms)), names]);
  const counted = JSON.parse((await run(command[0] as string, command.slice(1))).stdout) as Counted;
  const right = one.expect === 'answers' ? Math.min(counted.answers, counted.rcodes[0] as number) : (counted.rcodes[3] as number);
  const isRight = counted.replies > 0 && right === counted.replies && counted.strange === 0 && counted.truncated === 0;
  if (!isRight) throw new Error(`${name} did not respond as ${one.id} expects (${one.expect}): ${JSON.stringify(counted)}`);
  return counted;
}

/** dnsperf requires whole seconds, and a type after each name. */
async function askByDnsperf(ms: number, port: number, dnsperf: string, names: string): Promise<Replies> {
  const options = ['-s', '127.0.0.1', '-p', String(port), '-d', `${names}.dnsperf`, '-c', '1', '-T', '1', '-q', '256'];
  const command = pinned(cores.load, [dnsperf, ...options, '-l', String(Math.max(1, Math.round(ms / 1_000)))]);
  const { stdout } = await run(command[0] as string, command.slice(1));
  const [replies, seconds] = [/Queries completed:\s+(\d+)/, /Run time \(s\):\s+([\d.]+)/].map((words) => Number(words.exec(stdout)?.[1]));
  if (!replies || !seconds) throw new Error(`cannot parse the output of dnsperf: ${stdout}`);
  return { replies, ms: 1_000 * seconds };
}
