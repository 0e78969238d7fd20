/**
 * Runs a program as a check. Only for backends in the file of an agent: any other source of settings could run programs on this host.
 * The end of the check, for whatever reason, ends all processes of the program's group; on Linux, of its session.
 *
 *     program                                       result
 *     exits with 0                                  success
 *     exits with another code, or by a signal       failure, with the end of its output
 *     cannot be started                             failure
 *     does not exit within the timeout              failure
 *     still runs from the previous check            is not started until that has ended
 */
import { runCommand } from '../../../platform/run-command.ts';
import { attempt } from '../attempt.ts';
import type { Check, CheckTarget } from '../check.ts';
import { isWithoutResources, reasonOfCode } from '../failure-reasons.ts';

const outputCharactersMax = 150;

export function createCommandCheck(): Check {
  /** A program that runs as another user, or hangs in the kernel, survives its timeout. Each has the start that waits for its end, if any. */
  const running = new WeakMap<CheckTarget, (() => void) | undefined>();
  return (target, signal) =>
    attempt(target, signal, (attempt) => {
      const { command = [], address, port } = target;
      const ended = new AbortController();
      attempt.atEnd(() => ended.abort());
      attempt.enter('firstByte');
      const start = async () => {
        if (ended.signal.aborted) return;
        running.set(target, undefined);
        const { problem, output } = await runCommand(command, ended.signal, {
          OPENGSLB_CHECK_ADDRESS: address,
          OPENGSLB_CHECK_PORT: String(port),
        });
        const next = running.get(target);
        running.delete(target);
        attempt.end(problem === undefined ? null : reasonOf(problem, output));
        next?.();
      };
      if (running.has(target)) running.set(target, start);
      else void start();
    });
}

function reasonOf(problem: string, output: string): string {
  const [, code] = /^spawn .*\b(E[A-Z0-9]+)$/.exec(problem) ?? [];
  if (code !== undefined) return isWithoutResources(reasonOfCode(code)) ? reasonOfCode(code) : `cannot start the command: ${problem}`;
  const line = output.replace(/\s+/g, ' ');
  const shown = line.length > outputCharactersMax ? `…${line.slice(-outputCharactersMax)}` : line;
  return `command ${problem}${shown === '' ? '' : `: ${shown}`}`;
}
