import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { identityLimits } from '../../../../../src/cluster/identity/limits.ts';
import { type Drain, drainBeforeStop, openDrains, reasonText, stopDrainMs } from '../../../../../src/nodes/agent/backends/drains.ts';
import { type ControlContext, executeControl } from '../../../../../src/nodes/agent/control/control-commands.ts';
import { type AgentStatus, controlRequest } from '../../../../../src/nodes/agent/control/control-messages.ts';
import { controlPath, defaultStateFolder } from '../../../../../src/nodes/agent/control/control-socket.ts';
import { openStateFolder } from '../../../../../src/nodes/agent/state-folder.ts';
import { virtualClock } from '../../../../../src/platform/clock.ts';
import { machine } from '../../../../../src/platform/host/machine.ts';
import { configurationOf } from '../../../../support/given.ts';

const root = mkdtempSync(join(tmpdir(), 'opengslb-drains-'));
after(() => rmSync(root, { recursive: true }));
let folders = 0;

const [a, b] = ['a.example.com', 'b.example.com'];
const byFile: Drain = { by: 'file', service: null, reason: 'a file' };
const bySocket = (service: string | null, reason = 'by hand'): Drain => ({ by: 'socket', service, reason });

/** Drains with their own state folder, and the number of their changes. */
function drainsWith(...active: readonly Drain[]) {
  folders += 1;
  const path = join(root, `folder-${folders}`);
  let changes = 0;
  const open = () => openDrains({ folder: openStateFolder(machine, path), changed: () => (changes += 1) });
  const drains = open();
  for (const drain of active) drains.begin(drain);
  changes = 0;
  return { path, drains, reopen: open, changes: () => changes };
}

describe('drains', () => {
  test('are empty at first', () => {
    const { drains } = drainsWith();
    assert.deepEqual([drains.reasonOf(a), drains.list()], [null, []]);
  });

  test('of one service do not affect others', () => {
    const { drains } = drainsWith(bySocket(a));
    assert.deepEqual([drains.reasonOf(a), drains.reasonOf(b)], ['by hand', null]);
  });

  test('apply until the last source has ended, with the reason of the first source in order', () => {
    const { drains, changes } = drainsWith(bySocket(null), byFile, { by: 'stop', service: null, reason: 'the agent stops' });
    assert.equal(drains.reasonOf(a), 'the agent stops');
    drains.end('stop');
    assert.equal(drains.reasonOf(a), 'a file');
    drains.end('file');
    assert.equal(drains.reasonOf(b), 'by hand');
    drains.end('socket');
    assert.deepEqual([drains.reasonOf(a), drains.reasonOf(b), changes()], [null, null, 3]);
  });

  test('report changes of the reason only', () => {
    const { drains, changes } = drainsWith(byFile);
    drains.begin(byFile);
    assert.deepEqual([drains.end('socket'), changes()], [false, 0]);
    drains.begin({ ...byFile, reason: 'another' });
    assert.deepEqual([drains.reasonOf(a), drains.list().length, changes()], ['another', 1, 1]);
  });

  test('of all services continue when the drain of one service ends', () => {
    const { drains } = drainsWith(bySocket(null, 'all services'), bySocket(a, 'only a'));
    assert.equal(drains.end('socket', a), true);
    assert.equal(drains.reasonOf(a), 'all services');
    assert.equal(drains.end('socket', a), false);
  });
});

describe('after a restart', () => {
  test('drains by the socket continue, others do not', () => {
    const { drains, reopen } = drainsWith(bySocket(a, 'kernel update'), bySocket(null), byFile, { by: 'stop', service: null, reason: 'x' });
    assert.deepEqual(reopen().list(), [bySocket(a, 'kernel update'), bySocket(null)]);
    drains.end('socket', a);
    assert.deepEqual(reopen().list(), [bySocket(null)]);
    drains.end('socket');
    assert.deepEqual(reopen().list(), []);
  });

  test('a drain that cannot be stored does not start', () => {
    const { drains, path, changes } = drainsWith();
    rmSync(path, { recursive: true });
    writeFileSync(path, '');
    assert.throws(() => drains.begin(bySocket(a)), { code: 'state-unavailable' });
    assert.deepEqual([drains.reasonOf(a), changes()], [null, 0]);
    drains.begin(byFile);
    assert.equal(drains.reasonOf(a), 'a file', 'a drain by file is not stored');
  });

  test('a damaged file is an error', () => {
    const { path, reopen } = drainsWith(bySocket(a));
    writeFileSync(join(path, 'drains.json'), readFileSync(join(path, 'drains.json'), 'utf8').slice(1));
    assert.throws(reopen, { code: 'state-damaged' });
  });
});

describe('requests over the control socket', () => {
  const status: AgentStatus = { agent: 'web-1', version: '1.2.3', boot: 1, backends: [], drains: [], overwatches: [] };
  const on = (service: string | null) => ({ command: 'drain-on', service, reason: 'by hand' }) as const;
  const off = (service: string | null) => ({ command: 'drain-off', service }) as const;
  const rows = [
    ['status', [], { command: 'status' }, 'done', []],
    ['drain-on of an unknown service', [], on('c.example.com'), 'unknown-service', []],
    ['drain-on of one service', [], on(a), 'done', [bySocket(a)]],
    ['drain-on of all services', [bySocket(a)], on(null), 'done', [bySocket(a), bySocket(null)]],
    ['drain-off of an unknown service', [], off('c.example.com'), 'unknown-service', []],
    ['drain-off of one service while all drain', [bySocket(null)], off(a), 'drained-as-a-whole', [bySocket(null)]],
    ['drain-off of one service with its own drain while all drain', [bySocket(a), bySocket(null)], off(a), 'done', [bySocket(null)]],
    ['drain-off of one service while another drains', [bySocket(b)], off(a), 'not-draining', [bySocket(b)]],
    ['drain-off of a drain by file', [byFile], off(null), 'not-draining', [byFile]],
    ['drain-off of all services while one drains', [bySocket(a), byFile], off(null), 'done', [byFile]],
    ['drain-off of one service', [bySocket(a), bySocket(b)], off(a), 'done', [bySocket(b)]],
  ] as const;
  for (const [name, active, request, outcome, left] of rows) {
    test(`${name}: ${outcome}`, () => {
      const { drains } = drainsWith(...active);
      const parts: ControlContext = { drains, services: new Set([a, b]), status: () => status };
      const reply = executeControl(request, parts);
      assert.equal(reply.ok ? 'done' : reply.code, outcome);
      if (!reply.ok) assert.match(`${reply.error} | ${reply.remedy}`, /^.{10,} \| .{10,}$/);
      assert.deepEqual(drains.list(), left);
    });
  }

  test('a drain that cannot be stored is rejected, with a remedy', () => {
    const { drains, path } = drainsWith();
    rmSync(path, { recursive: true });
    writeFileSync(path, '');
    const reply = executeControl(on(a), { drains, services: new Set([a]), status: () => status });
    assert.deepEqual(
      [reply.ok, !reply.ok && reply.code, !reply.ok && reply.remedy],
      [false, 'state-unavailable', 'let this user write to agent.state_dir'],
    );
  });

  test('a reason becomes one short printable line', () => {
    const parsed = controlRequest.parse({ ...on(null), reason: `  red \u001b[31m\n${'x'.repeat(500)}` });
    assert(parsed.command === 'drain-on');
    assert.match(parsed.reason, /^red \\u\{1b\}\[31m\\u\{a\}x+$/);
    assert.equal(parsed.reason.length, 170);
    assert.equal(controlRequest.safeParse({ ...on(null), reason: ' ' }).success, false);
  });
});

describe('the drain before a stop', () => {
  for (const [drainTimeoutMs, longestTtlSeconds, expected] of [
    [5_000, 300, 5_000],
    [5_000, 0, 5_000],
    [0, 300, 0],
    [undefined, 30, 60_000],
    [undefined, undefined, 60_000],
    [undefined, 300, 600_000],
    [undefined, 0, 0],
  ] as const) {
    test(`drain_timeout ${drainTimeoutMs}, longest TTL ${longestTtlSeconds}: ${expected} ms`, () =>
      assert.equal(stopDrainMs({ drainTimeoutMs, longestTtlSeconds }), expected));
  }

  test('drains all backends until the wait ends', async () => {
    const clock = virtualClock(0);
    const { drains } = drainsWith();
    let outcome: string | undefined;
    const waiting = drainBeforeStop({ clock, drains, waitMs: 60_000, signal: new AbortController().signal }).then((end) => (outcome = end));
    assert.equal(drains.reasonOf(a), 'the agent stops');
    await clock.moveTo(59_999);
    assert.equal(outcome, undefined);
    await clock.moveTo(60_000);
    assert.equal(await waiting, 'waited');
  });

  test('ends early with a second signal', async () => {
    const { drains } = drainsWith();
    const second = new AbortController();
    const waiting = drainBeforeStop({ clock: virtualClock(0), drains, waitMs: 60_000, signal: second.signal });
    second.abort();
    assert.equal(await waiting, 'cut-short');
  });
});

test('schema and command line have the same default path of the control socket', () => {
  const { agent } = configurationOf({
    mode: 'agent',
    agent: {
      identity: { service_token: 'a token of enough length' },
      backends: [{ service: a, address: '192.0.2.1', port: 80 }],
      gossip: { encryption_key: Buffer.alloc(32).toString('base64'), overwatch_nodes: ['192.0.2.53:7946'] },
    },
  });
  assert(agent !== undefined);
  assert.equal(controlPath(agent), controlPath({ state_dir: defaultStateFolder(process.env) }));
});

test('the longest reason fits into a message', () => {
  for (const text of ['x', 'ü', '軽', '🎈'].map((letter) => letter.repeat(1_000))) {
    const reason = reasonText(text);
    assert(Buffer.byteLength(reason) <= identityLimits.reasonBytesMax && reason.length >= 169, reason);
    assert.equal(Buffer.from(reason).toString(), reason, 'no incomplete character');
  }
});
