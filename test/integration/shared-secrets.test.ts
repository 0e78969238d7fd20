/** Two engines with real folders. The test carries their intent, and only the first can send requests to the second. */
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import type { Peer, Peers } from '../../src/cluster/peers/operation.ts';
import { openSecretFiles } from '../../src/cluster/peers/secret-files.ts';
import { openSharedSecrets } from '../../src/cluster/peers/shared-secrets.ts';
import { hasToken } from '../../src/commands/agents/claims.ts';
import { virtualClock } from '../../src/platform/clock.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { sharedTokensOf } from '../../src/projections/agents/shared-tokens.ts';
import { allEntries, changesOf } from '../../src/projections/intent/intent.ts';
import { a, app, oneDomain, someone, unchecked } from '../support/given.ts';
import { runApi } from '../support/running-api.ts';

async function nodeOf(t: TestContext, name: string, peers: readonly Peer[] = [], tokens = {}) {
  const api = await runApi(t, {
    configuration: oneDomain([a], {}, { overwatch: { ...unchecked.overwatch, agent_tokens: tokens } }),
    intent: true,
  });
  const { engine } = api;
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-secrets-'));
  t.after(() => rmSync(folder, { recursive: true }));
  let serve: (message: never, peer: Peer) => unknown;
  const channel: Peers = { peers: () => peers, serve: (_operation, handle) => void (serve = handle) };
  const peer: Peer = {
    url: name,
    fingerprint: name,
    currentFingerprint: () => name,
    request: async (_operation, message) => serve(message as never, peer) as never,
  };
  const origin = { node: name, id: name.repeat(12) };
  const ofFile = () => new Map([['the digest in the state', 'the token of the file']]);
  const open = () =>
    openSharedSecrets(machine, {
      engine,
      clock: virtualClock(0),
      channel,
      origin,
      files: openSecretFiles(machine, folder, { error() {} }),
      ofFile,
    });
  const secrets = open();
  return {
    api,
    folder,
    peer,
    open,
    secrets,
    changes: () => changesOf(allEntries(engine.state.intent)),
    merge: (changes: ReturnType<typeof changesOf>) =>
      engine.execute({ actor: someone, command: { kind: 'mergeIntent', from: 'peer', changes } }),
    valid: () =>
      sharedTokensOf(engine.state.intent, app)
        .flatMap(({ digest, isReplaced }) => (isReplaced ? [] : [secrets.get(digest)]))
        .sort(),
  };
}

it('returns the token of the file, and shares nothing', async (t) => {
  const { secrets, changes } = await nodeOf(t, 'a', [], { [app]: 'the digest in the state' });
  assert.deepEqual([await secrets.agentToken(app), changes()], ['the token of the file', []]);
});

it('creates one token, which survives a restart and is in no event', async (t) => {
  const { api, secrets, open, folder, changes } = await nodeOf(t, 'a');
  assert.equal(hasToken(api.engine.state, app), false);
  const [token, concurrent] = await Promise.all([secrets.agentToken(app), secrets.agentToken(app)]);
  assert.deepEqual([concurrent, await open().agentToken(app), hasToken(api.engine.state, app)], [token, token, true]);
  assert.ok(!JSON.stringify(changes()).includes(token));
  assert.deepEqual(
    readdirSync(join(folder, 'shared')).map((file) => statSync(join(folder, 'shared', file)).mode & 0o777),
    [0o600],
  );
});

it('keeps all secrets that no entry names, as 0.2.0 did', async (t) => {
  const { secrets, open, folder } = await nodeOf(t, 'a');
  const token = await secrets.agentToken(app);
  const shared = join(folder, 'shared');
  const [named = ''] = readdirSync(shared);
  utimesSync(join(shared, named), 1, 1);
  const unnamed = Array.from({ length: 1_002 }, (_, index) => String(index).padStart(64, '0'));
  for (const [index, name] of unnamed.entries()) {
    writeFileSync(join(shared, name), '');
    utimesSync(join(shared, name), 10 + index, 10 + index);
  }
  const added = open().add('another one');
  assert.deepEqual(readdirSync(shared).sort(), [...unnamed, named, added].sort());
  assert.equal(await open().agentToken(app), token);
});

it('keeps the tokens that two peers created concurrently, and repairs a damaged file', async (t) => {
  const second = await nodeOf(t, 'b');
  const first = await nodeOf(t, 'a', [second.peer]);
  const tokens = [await first.secrets.agentToken(app), await second.secrets.agentToken(app)].sort();
  await first.merge(second.changes());
  await second.merge(first.changes());
  await first.secrets.exchange();
  assert.deepEqual([first.valid(), second.valid()], [tokens, tokens]);

  const [digest = ''] = readdirSync(join(first.folder, 'shared'));
  writeFileSync(join(first.folder, 'shared', digest), 'damaged');
  const restarted = first.open();
  assert.equal(restarted.get(digest), undefined);
  await restarted.exchange();
  assert.equal(first.open().get(digest), second.secrets.get(digest));
});

it('replaces a shared token, and rejects that for a service without one', async (t) => {
  const { api, secrets, valid } = await nodeOf(t, 'a');
  const replace = () => api.ask('POST', `/overwatch/agent-tokens/${app}/replace`, { body: { reason: 'peer removed' } });
  assert.equal((await replace()).status, 404);
  const old = await secrets.agentToken(app);
  assert.deepEqual([(await replace()).status, valid()], [200, []]);
  const next = await secrets.agentToken(app);
  assert.deepEqual([next === old, valid()], [false, [next]]);
});
