/**
 * docs/constellation.md works as written: three hosts in network namespaces, each with a real Docker Engine, Compose, Traefik and etcd, and Pebble
 * as the certificate authority.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { engineMissing } from '../support/docker-engine.ts';
import { etcdMissing } from '../support/etcd-server.ts';
import { packagesMissing } from '../support/packages.ts';
import { traefikMissing } from '../support/traefik-server.ts';
import { composeMissing, findProgram, removeControlGroups, withCompose } from './docker-hosts.ts';
import { inOwnNetwork, whyNoNamespaces } from './network-namespaces.ts';

const root = fileURLToPath(new URL('../../', import.meta.url));
const toolMissing = ['dig', 'curl', 'openssl', 'pebble']
  .filter((program) => findProgram(program) === '')
  .map((program) => `${program} is not installed`)[0];
const missing =
  engineMissing || packagesMissing || etcdMissing || traefikMissing || composeMissing || toolMissing || whyNoNamespaces() || false;

test('three hosts serve HTTPS without a failed request during a stop, a deployment, a cordon and a boot', {
  skip: missing,
}, async (context) => {
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-constellation-'));
  context.after(() => {
    removeControlGroups();
    rmSync(folder, { recursive: true, force: true });
  });
  const words = [join(root, 'test/e2e/constellation-in-namespaces.ts')];
  const { code, stdout, stderr } = await inOwnNetwork([
    ...words,
    folder,
    withCompose(join(folder, 'docker')),
    dirname(realpathSync(findProgram('traefik'))),
  ]);
  assert.equal(code, 0, `${stdout}\n${stderr}`);
  context.diagnostic(stdout);
});
