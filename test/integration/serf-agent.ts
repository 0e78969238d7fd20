/** Debian's `serf`, which uses memberlist: one agent as a process, with its log and commands. */
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { encodeMap } from '../../src/cluster/gossip/wire/msgpack.ts';
import { freePort } from '../../src/demo/ports.ts';
import { gossipWaiting } from '../support/gossip-members.ts';
import { missing } from '../support/programs.ts';
import { until } from '../support/until.ts';

export const serfMissing = missing('serf');

/** Application versions that serf requires to exchange state. */
export const serfVersions = [2, 5, 5] as const;

export interface SerfAgent {
  readonly name: string;
  /** `address:port` of its gossip. */
  readonly place: string;
  readonly child: ChildProcess;
  /** Standard output and error so far, also current while this thread is blocked. */
  log(): string;
  /** Runs `serf COMMAND -rpc-addr=... ARGUMENTS` and returns its output, whatever the exit code is. */
  ask(command: string, ...words: string[]): Promise<string>;
  /** Status of the member `name`; undefined: unknown. */
  status(name: string): Promise<string | undefined>;
  /** Kills it if it runs. */
  kill(): Promise<void>;
  /** Kills it and deletes its log. */
  remove(): Promise<void>;
}

export async function startSerf(name: string, address: string, key: string, words: readonly string[] = []): Promise<SerfAgent> {
  const [port, rpcPort] = [await freePort([address]), await freePort([address])];
  const rpc = `-rpc-addr=${address}:${rpcPort}`;
  const place = `${address}:${port}`;
  const flags = [`-node=${name}`, `-bind=${place}`, rpc, `-encrypt=${key}`, '-profile=local', '-log-level=debug', ...words];
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-serf-'));
  const file = join(folder, 'log');
  const output = openSync(file, 'a');
  const child = spawn('serf', ['agent', ...flags], { stdio: ['ignore', output, output] });
  closeSync(output);
  const log = () => readFileSync(file, 'utf8');
  const ask = (command: string, ...more: string[]) =>
    new Promise<string>((resolve) => {
      execFile('serf', [command, rpc, ...more], { timeout: 20_000 }, (_error, stdout, stderr) => resolve(stdout + stderr));
    });
  const agent: SerfAgent = {
    name,
    place,
    child,
    log,
    ask,
    async status(member) {
      const { members } = JSON.parse(await ask('members', '-format=json')) as { members: { name: string; status: string }[] };
      return members.find((one) => one.name === member)?.status;
    },
    async kill() {
      if (child.exitCode !== null || child.signalCode !== null) return;
      const exited = once(child, 'exit');
      child.kill('SIGCONT');
      child.kill('SIGKILL');
      await exited;
    },
    async remove() {
      await agent.kill();
      rmSync(folder, { recursive: true });
    },
  };
  await until('serf runs', () => /agent: Serf agent starting/.test(log()), { ...gossipWaiting, instead: log });
  return agent;
}

/** A user event as serf encodes it: its type, then a map. Later events have a higher time. */
export function serfEvent(name: string, payload: string, time: number): Uint8Array {
  return Buffer.concat([Uint8Array.of(3), encodeMap({ LTime: time, Name: name, Payload: Buffer.from(payload), CC: false })]);
}

/** The message that serf expects before a member leaves. Without it the member counts as failed. */
export function serfLeaveIntent(name: string, time: number): Uint8Array {
  return Buffer.concat([Uint8Array.of(0), encodeMap({ LTime: time, Node: name, Prune: false })]);
}
