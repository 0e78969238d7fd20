/**
 * docs/constellation.md works as written: three hosts in network namespaces, each with a real Docker Engine, Compose, Traefik and etcd, and Pebble
 * as the certificate authority.
 */
import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { engineMissing } from '../support/docker-engine.ts';
import { etcdMissing } from '../support/etcd-server.ts';
import { traefikMissing } from '../support/traefik-server.ts';
import { removeControlGroups } from './docker-hosts.ts';
import { inOwnNetwork, whyNoNamespaces } from './network-namespaces.ts';

const root = fileURLToPath(new URL('../../', import.meta.url));
/** conda-forge has Traefik and Compose, so both can be in the folder of `OPENGSLB_TRAEFIK`. */
const path = [process.env.OPENGSLB_TRAEFIK ?? [], process.env.PATH ?? []].flat().join(delimiter);
const find = (program: string) => spawnSync('which', [program], { encoding: 'utf8', env: { PATH: path } }).stdout.trim();
const compose = find('docker-compose');
const isCompose2 = compose !== '' && !spawnSync(compose, ['version', '--short'], { encoding: 'utf8' }).stdout.startsWith('1.');
const composeMissing = !isCompose2 && 'docker-compose 2 is neither on PATH nor in the folder of OPENGSLB_TRAEFIK (conda-forge has it)';
const toolMissing = ['dig', 'curl', 'openssl', 'pebble']
  .filter((program) => find(program) === '')
  .map((program) => `${program} is not installed`)[0];
const missing = engineMissing || etcdMissing || traefikMissing || composeMissing || toolMissing || whyNoNamespaces() || false;

test('three hosts serve HTTPS without a failed request during a stop, a deployment, a cordon and a boot', {
  skip: missing,
}, async (context) => {
  await promisify(execFile)(process.execPath, [join(root, 'scripts/ready.mjs'), '--build'], { cwd: root });
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-constellation-'));
  context.after(() => {
    removeControlGroups();
    rmSync(folder, { recursive: true, force: true });
  });
  mkdirSync(join(folder, 'docker/cli-plugins'), { recursive: true });
  symlinkSync(compose, join(folder, 'docker/cli-plugins/docker-compose'));
  const words = ['--import', import.meta.resolve('tsx'), join(root, 'test/e2e/constellation-in-namespaces.ts')];
  const { code, stdout, stderr } = await inOwnNetwork(
    [...words, folder, join(folder, 'docker'), dirname(realpathSync(find('traefik')))],
    480_000,
  );
  assert.equal(code, 0, `${stdout}\n${stderr}`);
  context.diagnostic(stdout);
});
