/** The messages to the service supervisor, received on a real socket, with a virtual clock. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, test } from 'node:test';
import { virtualClock } from '../../../src/platform/clock.ts';
import { machine } from '../../../src/platform/host/machine.ts';
import { openSupervisor, type Supervisor, type SupervisorOptions } from '../../../src/platform/supervisor.ts';
import { openSupervisorSocket, type SupervisorSocket } from '../../support/supervisor-socket.ts';

describe('service supervisor', { skip: process.platform !== 'linux' && 'requires Linux' }, () => {
  let folder: string;
  let address: string;
  let systemd: SupervisorSocket;
  let warnings: string[];
  let supervisor: Supervisor | undefined;
  const clock = virtualClock(1_000);

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'opengslb-supervisor-'));
    address = join(folder, 'notify');
    systemd = openSupervisorSocket(address);
    warnings = [];
  });
  afterEach(() => {
    supervisor?.close();
    systemd.close();
    rmSync(folder, { recursive: true, force: true });
  });

  async function open(environment: SupervisorOptions['environment'] = {}): Promise<Supervisor> {
    const logger = { warn: ({ reason }: { reason: string }, message: string) => warnings.push(`${message}: ${reason}`) } as never;
    supervisor = await openSupervisor(
      { ...machine.system, processId: 77, monotonicUs: () => 5n },
      {
        environment: { NOTIFY_SOCKET: address, ...environment },
        clock,
        logger,
      },
    );
    return supervisor;
  }
  /** Messages since the last call. */
  let seen = 0;
  const newMessages = () => {
    const messages = systemd.received().slice(seen);
    seen += messages.length;
    return messages;
  };
  beforeEach(() => {
    seen = 0;
  });

  test('reports start, problems and stop', async () => {
    const opened = await open();
    opened.ready('Serving: dns port 53');
    opened.reportProblem('The log cannot be written:\n  no space.');
    opened.reportProblem(undefined);
    opened.stopping();
    assert.deepEqual(newMessages(), [
      'STATUS=Replaying the log',
      'READY=1\nSTATUS=Serving: dns port 53',
      'STATUS=The log cannot be written: no space.',
      'STATUS=Serving: dns port 53',
      'STOPPING=1\nSTATUS=Stopping',
    ]);
  });

  test('reports the begin and end of a reload, also when it fails', async () => {
    const opened = await open();
    opened.ready('Serving');
    newMessages();
    const outcome = await opened.whileReloading(async () => {
      assert.deepEqual(newMessages(), ['RELOADING=1\nMONOTONIC_USEC=5']);
      return 'done';
    });
    assert.equal(outcome, 'done');
    assert.deepEqual(newMessages(), ['READY=1\nSTATUS=Serving']);
    await assert.rejects(
      opened.whileReloading(() => Promise.reject(new Error('fault'))),
      /fault/,
    );
    assert.deepEqual(newMessages().at(-1), 'READY=1\nSTATUS=Serving');
  });

  test('reports the end of overlapping reloads once', async () => {
    const opened = await open();
    newMessages();
    const ends: (() => void)[] = [];
    const reload = () => opened.whileReloading(() => new Promise<void>((resolve) => ends.push(resolve)));
    const both = [reload(), reload()];
    ends[0]?.();
    await both[0];
    assert.deepEqual(
      newMessages().map((message) => message.split('\n')[0]),
      ['RELOADING=1', 'RELOADING=1'],
    );
    ends[1]?.();
    await both[1];
    assert.deepEqual(newMessages(), ['READY=1\nSTATUS=']);
  });

  test('sends two watchdog pings in each watchdog timeout', async () => {
    await open({ WATCHDOG_USEC: '30000000', WATCHDOG_PID: '77' });
    const start = clock.now();
    assert.deepEqual(newMessages(), ['STATUS=Replaying the log', 'WATCHDOG=1']);
    await clock.moveTo(start + 14_999);
    assert.deepEqual(newMessages(), []);
    await clock.moveTo(start + 45_000);
    assert.deepEqual(newMessages(), ['WATCHDOG=1', 'WATCHDOG=1', 'WATCHDOG=1']);
    supervisor?.close();
    await clock.moveTo(start + 90_000);
    assert.deepEqual(newMessages(), []);
  });

  const silent: readonly SupervisorOptions['environment'][] = [
    {},
    { WATCHDOG_USEC: '0' },
    { WATCHDOG_USEC: 'soon' },
    { WATCHDOG_USEC: '30000000', WATCHDOG_PID: '78' },
  ];
  for (const environment of silent) {
    test(`sends no watchdog pings: ${JSON.stringify(environment)}`, async () => {
      await open(environment);
      await clock.moveTo(clock.now() + 60_000);
      assert.deepEqual(newMessages(), ['STATUS=Replaying the log']);
    });
  }

  test('truncates the status to one line of 200 characters', async () => {
    (await open()).reportProblem('long '.repeat(100));
    const status = newMessages().at(-1) ?? '';
    assert.equal(status.length, 'STATUS='.length + 200);
    assert.match(status, /\.\.\.$/);
  });

  test('logs one warning when the supervisor is gone', async () => {
    systemd.close();
    const opened = await open({ WATCHDOG_USEC: '1000000' });
    opened.ready('Serving');
    opened.stopping();
    assert.deepEqual(warnings, [`cannot notify service supervisor: cannot send to ${address}: no such file or directory (ENOENT)`]);
  });

  test('logs one warning when the address is invalid', async () => {
    const opened = await open({ NOTIFY_SOCKET: 'vsock:2:1234' });
    opened.ready('Serving');
    assert.deepEqual(warnings, [`cannot notify service supervisor: vsock:2:1234 is not an absolute path or an abstract name (@name)`]);
  });

  test('does nothing without a supervisor', async () => {
    for (const NOTIFY_SOCKET of [undefined, '']) {
      const opened = await open({ NOTIFY_SOCKET, WATCHDOG_USEC: '1000000' });
      opened.ready('Serving');
      await opened.whileReloading(async () => {});
    }
    assert.deepEqual([newMessages(), warnings], [[], []]);
  });
});
