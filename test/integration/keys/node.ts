/** A node with keys for tests: a real engine and log, real key files, and a manual clock. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { pino } from 'pino';
import { type Command, isRejection } from '../../../src/commands/command.ts';
import type { Keys } from '../../../src/dns/dnssec/keys/keys.ts';
import { type KeysParts, openKeys } from '../../../src/dns/dnssec/keys/zone-keys.ts';
import { createEngine, type Engine, type Listener } from '../../../src/engine/engine.ts';
import { openLevelLog } from '../../../src/engine/log/level-log.ts';
import type { EventLog } from '../../../src/engine/log/log.ts';
import type { Event } from '../../../src/events/event.ts';
import type { Configuration } from '../../../src/events/settings/configuration.ts';
import { type VirtualClock, virtualClock } from '../../../src/platform/clock.ts';
import { machine } from '../../../src/platform/host/machine.ts';
import { configurationDigest } from '../../../src/projections/configuration/configuration.ts';
import { keysOf } from '../../../src/projections/keys/key-rotation.ts';
import { app, applying, oneDomain, order } from '../../support/given.ts';
import { until } from '../../support/until.ts';

export const start = Date.UTC(2026, 10, 21);
export const hour = 3_600_000;
export const day = 24 * hour;

/** Functions that stop the nodes of each test. */
const running = new WeakMap<TestContext, (() => Promise<void>)[]>();

export function newFolder(test: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-keys-'));
  // Nodes in the folder stop first.
  test.after(async () => {
    for (const stop of running.get(test) ?? []) await stop();
    rmSync(folder, { recursive: true });
  });
  return folder;
}

/** `app` is its own zone, with these DNSSEC settings. */
export const withDnssec = (dnssec: object = {}): Configuration => oneDomain(['192.0.2.1'], {}, { overwatch: { dnssec } });

export interface KeyNode {
  readonly engine: Engine;
  readonly log: EventLog;
  readonly keys: Keys;
  readonly clock: VirtualClock;
  /** Log messages of the node. */
  readonly logged: readonly string[];
  /** Zones that had to be signed again, in order. */
  readonly changed: readonly string[];
  /** `1 active, 2 published`, with keys numbered in order of creation. */
  stages(zone?: string): string;
  give(command: Command): Promise<readonly Event[]>;
  /** Advances the time and completes everything that is due. */
  pass(ms: number): Promise<void>;
  /** Registers a function that runs before the node stops. */
  closing(close: () => Promise<void>): void;
  stop(): Promise<void>;
}

export interface NodeOptions {
  readonly folder: string;
  readonly configuration?: Configuration;
  /** Default: the start time of all tests. */
  readonly at?: number;
  readonly resolver?: KeysParts['resolver'];
  readonly servedSince?: KeysParts['servedSince'];
  /** The log directory in the folder. */
  readonly logName?: string;
}

/** Starts a node on the data in the folder. It stops with the test, or earlier. */
export async function runNode(
  test: TestContext,
  { folder, configuration = withDnssec(), at = start, resolver, servedSince, logName = 'log' }: NodeOptions,
): Promise<KeyNode> {
  const clock = virtualClock(at);
  const log = await openLevelLog({ directory: join(folder, logName), node: 'ow-1' });
  const listeners: Listener[] = [];
  const engine = createEngine(machine.time, { clock, random: () => 0, log }, listeners, (error) => assert.fail(String(error)));
  const logged: string[] = [];
  const changed: string[] = [];
  let stopped = false;
  const closers: (() => Promise<void>)[] = [() => engine.stop(), () => log.close()];
  const stop = async () => {
    if (stopped) return;
    stopped = true;
    for (const close of closers) await close();
  };
  running.set(test, [...(running.get(test) ?? []), stop]);

  await engine.fold(log);
  engine.start();
  const give = async (command: Command) => {
    const outcome = await engine.execute(order(command));
    assert(!isRejection(outcome), JSON.stringify(outcome));
    return outcome.events;
  };
  // An earlier version may have accepted what is invalid now.
  await give({ ...applying(configuration, { force: true }), checkedDigest: configurationDigest(configuration) });
  const keys = await openKeys(machine, {
    engine,
    clock,
    secrets: join(folder, 'secrets'),
    logger: pino({ level: 'debug' }, { write: (line) => logged.push(line) }),
    onChange: (zone: string) => changed.push(zone),
    ...(resolver !== undefined && { resolver }),
    ...(servedSince !== undefined && { servedSince }),
  });
  closers.unshift(() => keys.stop());
  listeners.push(keys.listener);
  keys.start();

  const numbers = new Map<number, number>();
  const numberOf = (keyTag: number) => numbers.get(keyTag) ?? numbers.set(keyTag, numbers.size + 1).size;
  return {
    engine,
    log,
    keys,
    clock,
    logged,
    changed,
    give,
    stop,
    closing: (close) => void closers.unshift(close),
    stages: (zone = app) =>
      keysOf(engine.state, zone)
        .map(({ keyTag, stage }) => `${numberOf(keyTag)} ${stage}`)
        .join(', '),
    async pass(ms) {
      await clock.moveTo(clock.now() + ms);
      await until('the node is idle', () => engine.waiting.commands === 0, eachTurn);
    },
  };
}

/** For `until`: the clock is virtual, so only the disk and the sockets take time. */
export const eachTurn = { withinMs: 20_000, pause: 0 };
