/** A real engine on a log, its API with the stream, and consumers that keep what they are sent. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { TestContext } from 'node:test';
import { pino } from 'pino';
import WebSocket from 'ws';
import { createApi } from '../../src/api/api.ts';
import { listenApi } from '../../src/api/http/server.ts';
import { createRecentChanges } from '../../src/api/stream/changes.ts';
import { createEngine, type Engine, type Listener } from '../../src/engine/engine.ts';
import type { Batch, EventLog } from '../../src/engine/log/log.ts';
import { openMemoryLog } from '../../src/engine/log/memory-log.ts';
import type { Event } from '../../src/events/event.ts';
import type { Configuration } from '../../src/events/settings/configuration.ts';
import type { PastStateOptions } from '../../src/history/past-state.ts';
import { overrideRoutes } from '../../src/nodes/features/overrides/routes.ts';
import { machineNodeHost } from '../../src/nodes/machine-node-host.ts';
import { sharedRoutes } from '../../src/nodes/shared-routes.ts';
import type { Clock } from '../../src/platform/clock.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { applying, order } from './given.ts';
import { withoutFeatures } from './running-api.ts';

export interface RunningStream {
  readonly engine: Engine;
  readonly log: EventLog;
  readonly port: number;
  /** How many batches the streams that catch up have read. */
  readonly batchesRead: () => number;
  readonly close: () => Promise<void>;
  /** As a reload does. */
  readonly replaceTokens: (tokens: Configuration['api']['tokens']) => void;
  /** Opens a stream; `query` begins behind the question mark. */
  readonly open: (query?: string, options?: OpenOptions) => Promise<Consumer>;
}

export interface OpenOptions {
  readonly from?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** Subprotocols, which browsers can set instead of headers. */
  readonly protocols?: readonly string[];
}

interface StreamOptions {
  readonly clock: Clock;
  readonly configuration: Configuration;
  readonly tokens?: Configuration['api']['tokens'];
  /** Batches before this position are no longer there when they are read. */
  readonly goneBefore?: number;
  /** What happens after a stream was let in and before it reads. */
  readonly beforeRead?: () => Promise<unknown>;
  /** Default: one in memory. */
  readonly log?: EventLog;
  /** How much is kept of what changed. */
  readonly changesBytesMax?: number;
  readonly isPublished?: () => boolean;
  /** Finds a snapshot. */
  readonly restore?: PastStateOptions['restore'];
}

export async function runStream(
  test: Pick<TestContext, 'after'>,
  {
    clock,
    configuration,
    tokens = [],
    goneBefore = 1,
    beforeRead,
    log = openMemoryLog({ node: 'test' }),
    changesBytesMax,
    isPublished,
    restore,
  }: StreamOptions,
): Promise<RunningStream> {
  const listeners: Listener[] = [];
  const engine = createEngine(machine.time, { clock, random: () => 0, log }, listeners, () => {});
  await engine.fold(log);
  engine.start();
  await engine.execute(order(applying(configuration, { force: true })));
  const recentChanges = createRecentChanges(machine.time, engine.state, { bytesMax: changesBytesMax, isPublished });
  listeners.push(recentChanges.listener);
  let batches = 0;
  async function* read(options?: { readonly from?: number }): AsyncGenerator<Batch> {
    await beforeRead?.();
    for await (const batch of log.read(options)) {
      batches += 1;
      if (batch.first >= goneBefore) yield batch;
    }
  }
  const watched = Object.create(log, { read: { value: read } }) as EventLog;
  let access = { allowed_networks: ['127.0.0.0/8'], trust_proxy_headers: false, tokens };
  const api = createApi({
    host: machineNodeHost,
    ...withoutFeatures,
    routes: [...sharedRoutes, overrideRoutes],
    engine,
    log: watched,
    recentChanges,
    restore,
    clock,
    logger: pino({ level: 'silent' }),
    access: () => access,
  });
  const port = await listenApi(api, '127.0.0.1:0');
  let closing: Promise<void> | undefined;
  const close = async () => {
    await api.close();
    await engine.stop();
    await log.close();
  };
  const closeOnce = () => (closing ??= close());
  test.after(closeOnce);
  const open = async (query = '', options: OpenOptions = {}) => {
    const consumer = consume(`ws://127.0.0.1:${port}/api/v1/events/stream?${query}`, options);
    await consumer.opened;
    return consumer;
  };
  const replaceTokens = (changed: Configuration['api']['tokens']) => {
    access = { ...access, tokens: changed };
  };
  return { engine, log, port, replaceTokens, batchesRead: () => batches, close: closeOnce, open };
}

export type Frame = Event | { readonly bookmark: number } | ChangeFrame;
export interface ChangeFrame {
  readonly change: { readonly kind: string; readonly service: string; readonly [key: string]: unknown };
  readonly position: number;
  readonly at: number;
}

export const isEvent = (frame: Frame): frame is Event => 'type' in frame;
export const isChange = (frame: Frame): frame is ChangeFrame => 'change' in frame;

export interface Consumer {
  readonly socket: WebSocket;
  /** Rejects with the HTTP status where the stream is refused before it begins. */
  readonly opened: Promise<void>;
  readonly frames: readonly Frame[];
  /** How it was closed, once it was. */
  readonly closed: Promise<{ readonly code: number; readonly reason: string }>;
  /** Waits until this holds of what was received; fails after a while. */
  until(holds: (frames: readonly Frame[]) => boolean): Promise<readonly Frame[]>;
  end(): Promise<void>;
}

export function consume(url: string, { from, headers, protocols = [] }: OpenOptions = {}): Consumer {
  const socket = new WebSocket(url, [...protocols], { ...(headers && { headers }), ...(from !== undefined && { localAddress: from }) });
  const frames: Frame[] = [];
  let look = () => {};
  socket.on('message', (bytes: Buffer, isBinary) => {
    assert(!isBinary, 'frames are text');
    frames.push(JSON.parse(bytes.toString('utf8')) as Frame);
    look();
  });
  const closed = once(socket, 'close').then(([code, reason]) => ({ code: code as number, reason: String(reason) }));
  const opened = new Promise<void>((resolve, reject) => {
    socket.on('open', resolve).on('error', reject);
    socket.on('unexpected-response', (_request, response) => {
      reject(new Error(`refused with ${response.statusCode}`));
      socket.terminate();
    });
  });
  opened.catch(() => {});
  closed.catch(() => {});
  return {
    socket,
    opened,
    frames,
    closed,
    until: (holds) =>
      new Promise((resolve, reject) => {
        const timer = setTimeout(() => reject(new Error(`waited in vain; received ${JSON.stringify(frames).slice(0, 2_000)}`)), 15_000);
        look = () => {
          if (!holds(frames)) return;
          clearTimeout(timer);
          resolve(frames);
        };
        look();
      }),
    end: async () => {
      socket.close();
      await closed;
    },
  };
}
