/** Stops a server as if it hung. A signal is asynchronous: until each thread has stopped, one of them can still answer a request. */
import assert from 'node:assert/strict';
import { type ChildProcess, execFileSync } from 'node:child_process';

export function freezeProcess(child: ChildProcess): void {
  child.kill('SIGSTOP');
  const deadline = performance.now() + 30_000;
  const threadStates = () => execFileSync('ps', ['-L', '-o', 'state=', '-p', `${child.pid}`], { encoding: 'utf8' });
  while (/[RSD]/.test(threadStates())) assert(performance.now() < deadline, `process ${child.pid} does not stop`);
}
