/** `opengslb gossip-key` as a separate process, with the API of a node and with an agent's control socket. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import { openDrains } from '../../src/nodes/agent/backends/drains.ts';
import { executeControl, executeKeyRequest, isKeyRequest } from '../../src/nodes/agent/control/control-commands.ts';
import type { AgentStatus } from '../../src/nodes/agent/control/control-messages.ts';
import { type ControlSocket, openControlSocket } from '../../src/nodes/agent/control/control-socket.ts';
import { openStateFolder } from '../../src/nodes/agent/state-folder.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { program } from '../e2e/overwatch-process.ts';
import { a, oneDomain, unchecked } from '../support/given.ts';
import { makeKey, startTestMember, type TestMember } from '../support/gossip-members.ts';
import { type RunningApi, runApi } from '../support/running-api.ts';

const key = makeKey();
let folder: string;
let member: TestMember;
let api: RunningApi;
let socket: ControlSocket;

before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'opengslb-gossip-key-'));
  member = await startTestMember({ key, name: 'one', thread: false });
  const { gossip } = member;
  api = await runApi(undefined, {
    configuration: oneDomain([a], {}, unchecked),
    agents: { gossip, isConnected: () => false, isUdpBlocked: () => false, rejectedAgents: () => [] },
  });
  const drains = openDrains({ folder: openStateFolder(machine, join(folder, 'state')), changed: () => {} });
  const status = (): AgentStatus => ({ agent: 'one', version: '1.2.3', boot: 1, backends: [], drains: [], overwatches: [] });
  socket = await openControlSocket(machine, join(folder, 'agent.sock'), (request) =>
    isKeyRequest(request)
      ? executeKeyRequest(request, gossip.keys, status)
      : executeControl(request, { drains, services: new Set(['app.example.com']), status }),
  );
});
after(async () => {
  await socket.close();
  await api.close();
  await member.gossip.close();
  await rm(folder, { recursive: true });
});

async function run(words: readonly string[], input = ''): Promise<{ code: unknown; out: string; err: string }> {
  const child = spawn(process.execPath, [program, 'gossip-key', ...words], { env: { ...process.env, NO_COLOR: '1' } });
  child.stdin.end(input);
  const [out, err, [code]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'exit')]);
  return { code, out, err };
}

describe('opengslb gossip-key', { timeout: 120_000 }, () => {
  it('generates a key that can be installed', async () => {
    const { code, out } = await run(['generate']);
    assert.equal(code, 0);
    assert.ok('keys' in (await member.gossip.keys.install(out.trim())));
    await member.gossip.keys.remove(out.trim());
    const made = JSON.parse((await run(['generate', '--json'])).out) as { key: string };
    assert.equal(Buffer.from(made.key, 'base64').length, 32);
    assert.notEqual(made.key, out.trim());
  });

  for (const [where, flags] of [
    ['over the API', () => ['--api', `http://127.0.0.1:${api.port}`]],
    ['over the control socket of an agent', () => ['--agent', '--socket', join(folder, 'agent.sock')]],
  ] as const)
    it(`installs, uses and removes keys ${where} without printing a key`, async () => {
      const next = makeKey();
      const shown: string[] = [];
      const change = async (action: string, of: string) => {
        const { code, out, err } = await run([action, '-', ...flags()], `${of}\n`);
        assert.equal(code, 0, err);
        shown.push(out, err);
      };
      const [before] = await member.gossip.keys.list();
      await change('install', next);
      await change('use', next);
      const [now, old] = await member.gossip.keys.list();
      assert.equal(old?.fingerprint, before?.fingerprint);
      const listed = await run(['list', ...flags()]);
      assert.match(listed.out, new RegExp(`${now?.fingerprint} +encrypts, decrypts\\n${old?.fingerprint} +decrypts`));
      await member.gossip.keys.use(key);
      await change('remove', next);
      assert.deepEqual(await member.gossip.keys.list(), [before]);
      assert.ok(!shown.join().includes(next) && !shown.join().includes(key));
      assert.ok(shown.join().includes(now?.fingerprint ?? 'none'));

      const refused = await run(['remove', '-', ...flags()], key);
      assert.equal(refused.code, 1);
      assert.match(refused.err, /key [0-9a-f]{16} is the primary key\n +what to do: use another key first/);
    });

  it('validates the key before it connects', async () => {
    const { code, err } = await run(['install', 'abc', '--api', 'http://127.0.0.1:1']);
    assert.equal(code, 2);
    assert.match(err, /the gossip key is not valid base64\n +what to do: generate one with `opengslb gossip-key generate`/);
  });
});
