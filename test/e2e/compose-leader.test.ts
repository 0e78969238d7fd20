/** docker-compose.leader.yml and docker-compose.tailscale.yml work as docs/leases.md and docs/agents.md say, with the real image and engine. */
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

const skip = engineMissing || packagesMissing || etcdMissing || traefikMissing || composeMissing || whyNoNamespaces() || false;

test('two hosts use their tailnet, and only the leader runs Traefik', { skip }, async (context) => {
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-leader-'));
  context.after(() => {
    removeControlGroups();
    rmSync(folder, { recursive: true, force: true });
  });
  const script = fileURLToPath(new URL('compose-leader-in-namespaces.ts', import.meta.url));
  const words = [script, folder, withCompose(join(folder, 'docker')), dirname(realpathSync(findProgram('traefik')))];
  const { code, stdout, stderr } = await inOwnNetwork([...words]);
  assert.equal(code, 0, `${stdout}\n${stderr}`);
  context.diagnostic(stdout);
});
