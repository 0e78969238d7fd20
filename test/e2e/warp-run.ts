/** Starts `warp-in-namespaces.ts` in one of its forms. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { engineMissing } from '../support/docker-engine.ts';
import { missing } from '../support/programs.ts';
import { removeControlGroups } from './docker-hosts.ts';
import { inOwnNetwork, whyNoNamespaces } from './network-namespaces.ts';

export const warpMissing: string | false =
  engineMissing || missing('wireguard-go', 'wireguard-go') || missing('wg', 'wireguard-tools') || whyNoNamespaces() || false;

export async function runWarp(context: TestContext, form: 'short' | 'whole' | 'hosts'): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-warp-'));
  context.after(() => {
    removeControlGroups();
    rmSync(folder, { recursive: true, force: true });
  });
  const script = fileURLToPath(new URL('warp-in-namespaces.ts', import.meta.url));
  const { code, stdout, stderr } = await inOwnNetwork([script, folder, form]);
  assert.equal(code, 0, `${stdout}\n${stderr}`);
  context.diagnostic(stdout);
}
