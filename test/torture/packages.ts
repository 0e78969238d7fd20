/** Two builds of one commit give the same bytes, and the deb for arm64 answers under emulation. `scripts/torture.mjs` builds them. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePort, makeFolder, resolve, startOverwatchProcess, startWebServer } from '../e2e/overwatch-process.ts';
import { packageFile } from '../support/packages.ts';
import { until } from '../support/until.ts';

/** The layer of the image, its largest file, has the system libraries of its processor. */
const unpack =
  'mkdir image system; dpkg-deb --extract "$0" deb; tar -xf "$1" -C image; tar -xf "$(ls -S image/blobs/*/* | head -n 1)" -C system';

export async function tryPackages(folder: string, say: (sentence: string) => void): Promise<object> {
  const [first = '', second = ''] = readdirSync(folder).map((clone) => join(folder, clone, 'release'));
  const names = readdirSync(first);
  assert.equal(names.length, 7, 'six packages and SHA256SUMS');
  const different = names.filter((name) => !readFileSync(join(first, name)).equals(readFileSync(join(second, name))));
  assert.deepEqual(different, [], 'files that differ between the builds');
  say(`${names.length} files are equal`);

  execFileSync('sh', ['-ec', unpack, packageFile('.deb', 'arm64', first), packageFile('.image.tar.gz', 'arm64', first)], { cwd: folder });
  const home = join(folder, 'deb/usr/lib/opengslb');
  const command = ['qemu-aarch64-static', '-L', join(folder, 'system'), join(home, 'bin/node'), join(home, 'dist/cli/main.js')];
  const [healthy, dead] = ['127.0.8.1', '127.0.8.2'] as const;
  const port = await freePort(healthy);
  const [web, made] = [await startWebServer(healthy, port), await makeFolder({ addresses: [healthy, dead], port })];
  const node = await startOverwatchProcess(made.configFile, { command, limitMs: 300_000 });
  try {
    await until('DNS answers with the server that runs', async () => (await resolve(node.dnsPort)) === healthy, { withinMs: 120_000 });
    // The warning of a node that cannot load koffi.
    assert.doesNotMatch(node.output(), /batched datagrams unavailable/);
  } finally {
    await node.end('SIGTERM');
    await Promise.all([web.close(), made.remove()]);
  }
  return { equal: names.length, arm64: 'answers' };
}
