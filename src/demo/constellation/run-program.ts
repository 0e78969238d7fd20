/**
 * A program of its own: runs one that is not part of opengslb, such as etcd, and ends with it. So that one ends with the demo, like all
 * children (`exit-guard.ts`). Argument: `OtherProgram` as JSON.
 */
import { spawn } from 'node:child_process';
import type { OtherProgram } from './other-program.ts';

const { file, args, stopSignal } = JSON.parse(process.argv[2] ?? '{}') as OtherProgram;
const child = spawn(file, args, { stdio: ['ignore', 'inherit', 'inherit'] });
process.on('SIGTERM', () => child.kill(stopSignal));
process.on('exit', () => child.kill('SIGKILL'));
child.once('error', ({ message }) => {
  process.stderr.write(`${message}\n`);
  process.exit(1);
});
child.once('exit', (code) => process.exit(code ?? 1));
