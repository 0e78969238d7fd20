/** A node whose log output is not read: it continues, updates its answers, and stops in order. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFile } from 'node:fs/promises';
import { test } from 'node:test';
import { until } from '../support/until.ts';
import { freePort, makeFolder, program, resolve, startWebServer } from './overwatch-process.ts';

type Loss = 'ends' | 'stops reading';

/** Starts an overwatch, waits until it serves, and then stops reading its log output. */
async function startUnread(configFile: string, loss: Loss) {
  const child = spawn(process.execPath, [program, 'overwatch', '--config', configFile], { stdio: ['ignore', 'pipe', 'inherit'] });
  let text = '';
  child.stdout.on('data', (bytes: Buffer) => {
    text += bytes.toString();
  });
  await until('it serves', () => {
    assert.equal(child.exitCode, null, text);
    return text.includes('serving');
  });
  if (loss === 'ends') child.stdout.destroy();
  else child.stdout.pause();
  return async () => {
    const ended = once(child, 'exit');
    child.kill('SIGTERM');
    return (await ended)[0] as number | null;
  };
}

for (const loss of ['ends', 'stops reading'] as const) {
  test(`an overwatch updates its answers and stops in order when its log reader ${loss}`, async () => {
    const [first, second] = ['127.0.9.21', '127.0.9.22'] as const;
    const [port, dnsPort] = [await freePort(first), await freePort()];
    const { configFile, remove } = await makeFolder({ addresses: [first, second], port, dnsPort });
    await appendFile(configFile, 'logging: { format: text, level: debug }\n');
    const servers = [await startWebServer(first, port), await startWebServer(second, port)];
    const stop = await startUnread(configFile, loss);
    try {
      const answers = (expected: string) => until(expected, async () => (await resolve(dnsPort)) === expected, { withinMs: 30_000 });
      await answers(`${first} ${second}`);
      await servers[1]?.close();
      await answers(first);
    } finally {
      assert.equal(await stop(), 0);
      await servers[0]?.close();
      await remove();
    }
  });
}
