/**
 * The programs of the simulation, by name. Each runs on its machine and writes its output to its own file. If a program exits
 * unexpectedly, the scenario fails.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Machine } from '../../src/demo/machines.ts';
import { pathWithServers } from '../support/programs.ts';

export interface Program {
  readonly machine: Machine;
  readonly command: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
}

export interface Programs {
  add(name: string, program: Program): void;
  /** Starts a program that was added, or restarts it. */
  start(name: string): void;
  pidOf(name: string): number | undefined;
  /** Sends a signal that does not end the program. */
  signal(name: string, signal: NodeJS.Signals): void;
  /** Ends the program, and waits for its exit. */
  end(name: string, signal: NodeJS.Signals): Promise<void>;
  /** Runs another command on the machine of a program, and returns its output. */
  run(name: string, command: readonly string[], codes?: readonly (number | null)[]): Promise<string>;
  /** Output of the program so far. */
  output(name: string): string;
  /** Rejects when a program exits unexpectedly. */
  readonly broken: Promise<never>;
}

export function createPrograms(folder: string): Programs {
  const programs = new Map<string, Program>();
  const running = new Map<string, ChildProcess>();
  let breakOff: (error: Error) => void = () => {};
  const broken = new Promise<never>((_, reject) => {
    breakOff = reject;
  });
  broken.catch(() => {});
  const logOf = (name: string) => join(folder, `${name}.log`);
  const output = (name: string) => readFileSync(logOf(name), 'utf8');
  const programOf = (name: string): Program => {
    const program = programs.get(name);
    if (program === undefined) throw new Error(`there is no program ${name}, only ${[...programs.keys()].join(', ')}`);
    return program;
  };
  const launch = (name: string, command: readonly string[], log: number | 'pipe') => {
    const { machine, environment } = programOf(name);
    const [file = '', ...words] = [...machine.within, ...command];
    return spawn(file, words, { cwd: folder, env: { PATH: pathWithServers, ...environment }, stdio: ['ignore', log, log] });
  };
  return {
    add: (name, program) => void programs.set(name, program),
    start(name) {
      const log = openSync(logOf(name), 'a');
      const child = launch(name, programOf(name).command, log);
      closeSync(log);
      running.set(name, child);
      child.once('error', breakOff).once('exit', (code, signal) => {
        if (running.get(name) !== child) return;
        breakOff(new Error(`${name} exited with ${signal ?? `code ${code}`}:\n${output(name).trim().split('\n').slice(-5).join('\n')}`));
      });
    },
    pidOf: (name) => running.get(name)?.pid,
    signal: (name, signal) => void running.get(name)?.kill(signal),
    async end(name, signal) {
      const child = running.get(name);
      running.delete(name);
      if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
      child.kill(signal);
      await once(child, 'exit');
    },
    async run(name, command, codes = [0]) {
      const child = launch(name, command, 'pipe');
      let text = '';
      for (const stream of [child.stdout, child.stderr]) stream?.setEncoding('utf8').on('data', (piece: string) => void (text += piece));
      const [code] = (await once(child, 'close')) as [number | null];
      if (!codes.includes(code)) throw new Error(`${command.join(' ')} on the machine of ${name} exited with code ${code}: ${text}`);
      return text;
    },
    output,
    broken,
  };
}
