/**
 * Runs a program in the foreground, in its own process group, and forwards signals to it. Under npm, a Ctrl-C arrives twice,
 * from the terminal and from npm; it is forwarded once.
 */
import { spawn } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { constants, getPriority } from 'node:os';

const forwardedSignals = ['SIGINT', 'SIGTERM', 'SIGHUP'];

/** Equal signals within this time are duplicates. */
const duplicateMs = 300;

const ownGroup = process.platform !== 'win32';

/** Kills the program and all its descendants. */
export function killGroup(child) {
  try {
    if (ownGroup) process.kill(-child.pid, 'SIGKILL');
    else child.kill('SIGKILL');
  } catch (error) {
    // The process has already ended.
    if (error.code !== 'ESRCH') throw error;
  }
}

/**
 * Kills the group of the program when this process ends, also by SIGKILL: a shell outside both groups waits for the end of a
 * pipe from here.
 */
export function killGroupAtExit(child) {
  if (!ownGroup) return;
  const script = 'read -r _; kill -s KILL -- "-$1"';
  spawn('sh', ['-c', script, 'sh', String(child.pid)], { stdio: ['pipe', 'ignore', 'ignore'], detached: true }).unref();
}

/** Detects duplicate signals: `(signal, time in ms) => whether to forward it`. */
export function echoFilter() {
  const last = new Map();
  return (signal, now) => {
    const isNew = now - (last.get(signal) ?? -Infinity) >= duplicateMs;
    last.set(signal, now);
    return isNew;
  };
}

/**
 * Starts `node` with these arguments. `within`: a command line prefix that executes the command after it. `priority`: its nice value.
 * `ended` resolves to the exit code: that of the program, or 128 + the number of the signal that ended it.
 */
export function runNode(args, { within = [], priority = getPriority(), ...options } = {}) {
  const nice = priority > getPriority() ? ['nice', '-n', String(priority - getPriority())] : [];
  const [command, ...rest] = [...nice, ...within, process.execPath, ...args];
  const child = spawn(command, rest, { stdio: 'inherit', ...options, detached: ownGroup });
  // The program has a session of its own, and Linux may divide the processor among sessions first, whatever their processes' priority.
  if (priority > 0) writeFile(`/proc/${child.pid}/autogroup`, String(priority)).catch(() => {});
  const isNew = echoFilter();
  const forward = (signal) => {
    // On Windows the console signals the program too, and `kill` would end it before it has cleaned up.
    if (ownGroup && isNew(signal, performance.now())) child.kill(signal);
  };
  for (const signal of forwardedSignals) process.on(signal, forward);
  const ended = new Promise((resolve, reject) => {
    child.once('error', reject);
    child.once('close', (code, signal) => {
      for (const name of forwardedSignals) process.off(name, forward);
      resolve(code ?? 128 + constants.signals[signal]);
    });
  });
  return { child, ended };
}
