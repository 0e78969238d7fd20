/**
 * Attacks an API from 127.0.0.1 in all ways at once: idle connections, unfinished requests, wrong
 * tokens, reads of the whole log, and event streams from its beginning. Sends how often each happened when it is asked.
 */
import { Agent, get } from 'node:http';
import { connect } from 'node:net';
import { parentPort, workerData } from 'node:worker_threads';
import WebSocket from 'ws';
import { apiLimits } from '../../src/api/http/limits.ts';

export interface AttackSettings {
  readonly port: number;
  /** Valid tokens: for requests that read the log, and for event streams. */
  readonly tokens: readonly [requests: string, streams: string];
}

const { port, tokens } = workerData as AttackSettings;
const [requestToken, streamToken] = tokens;
const counts = { idle: 0, unfinished: 0, wrongTokens: 0, scans: 0, streams: 0 };
export type AttackCounts = typeof counts;
const agent = new Agent({ keepAlive: true });

/** Opens the connection again whenever the server closes it. */
function hold(kind: 'idle' | 'unfinished', sent: string): void {
  const socket = connect(port, '127.0.0.1', () => {
    counts[kind] += 1;
    socket.write(sent);
  });
  socket.on('error', () => {}).on('close', () => setTimeout(hold, 100, kind, sent));
}

function repeat(kind: 'wrongTokens' | 'scans', path: string, bearer: string): void {
  const again = () => setImmediate(repeat, kind, path, bearer);
  const headers = { authorization: `Bearer ${bearer}` };
  get({ host: '127.0.0.1', port, path: `/api/v1${path}`, agent, headers }, (response) => {
    counts[kind] += 1;
    response.resume().on('close', again);
  }).on('error', again);
}

function stream(): void {
  const url = `ws://127.0.0.1:${port}/api/v1/events/stream?from=1&changes=true`;
  const socket = new WebSocket(url, { headers: { authorization: `Bearer ${streamToken}` } });
  socket.on('open', () => (counts.streams += 1)).on('error', () => {});
  socket.on('close', () => setTimeout(stream, 100));
}

// Together more than one client gets, so that the server closes some all the time.
for (let nth = 0; nth < apiLimits.connectionsMax / 2; nth += 1) hold('idle', '');
for (let nth = 0; nth < apiLimits.connectionsMax / 8; nth += 1) hold('unfinished', 'PUT /api/v1/overrides HTTP/1.1\r\nHost: 127');
for (let nth = 0; nth < 8; nth += 1) repeat('wrongTokens', '/overrides', `wrong-${nth}`);
for (let nth = 0; nth < 2 * apiLimits.scansPerClientMax; nth += 1) repeat('scans', '/events?type=node.stopped', requestToken);
for (let nth = 0; nth < apiLimits.streamsPerClientMax; nth += 1) stream();

parentPort?.on('message', () => parentPort?.postMessage(counts));
