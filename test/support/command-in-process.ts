/** Runs a command line in the process of the test. After the first one, that takes a small part of the time of a new process. */
import { PassThrough } from 'node:stream';
import { runCommandLine } from '../../src/cli/command-line.ts';
import { machineIo } from '../../src/cli/machine-io.ts';

/** `env`: all variables that the command sees. */
export async function runInProcess(words: readonly string[], env: NodeJS.ProcessEnv = process.env) {
  const result = { code: 0, stdout: '', stderr: '' };
  const streamOf = (name: 'stdout' | 'stderr') => new PassThrough({ encoding: 'utf8' }).on('data', (text) => (result[name] += text));
  const [stdout, stderr] = [streamOf('stdout'), streamOf('stderr')];
  const setExitCode = (code: number) => void Object.assign(result, { code });
  await runCommandLine(words, { ...machineIo, env, invocation: {}, stdout, stderr, exit() {}, setExitCode });
  await new Promise(setImmediate);
  return result;
}
