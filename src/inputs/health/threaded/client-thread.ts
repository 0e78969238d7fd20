/**
 * A thread that runs checks with the connection client (ADR 66). It reads no files and keeps no sessions: orders contain both. Its first
 * message has no outcomes, and reports that it works.
 */
import { createSecureContext, type SecureContextOptions } from 'node:tls';
import { type MessagePort, parentPort } from 'node:worker_threads';
import type { CheckTarget, FullResult } from '../check.ts';
import { createChecks, userAgent } from '../checks/check-kinds.ts';
import { createKeptSocket, type KeptSocket } from '../checks/kept-socket.ts';
import { type CheckConnection, subscribeToCheckConnections } from '../connection/check-connections.ts';
import { type TlsContext, tlsContextKey, withAuthorities } from '../connection/tls-contexts.ts';
import { createRunningChecks } from '../scheduling/running-checks.ts';
import { pacedChecks } from './paced-checks.ts';

/** `tlsOptions`: the context of this target, if the thread lacks it or has an older one. */
type NewOrder = readonly [
  id: number,
  target: CheckTarget,
  reportsConnections: boolean,
  tlsOptions: SecureContextOptions | undefined,
  keepsConnection: boolean,
];
/** A kept connection has the id of the order that opened it. */
export type ClientOrder = NewOrder | readonly [id: number, action: 'reuse' | 'close'];
/** Without a result, the kept connection is closed, and no check has run. */
export type ClientOutcome = readonly [id: number, result: FullResult | undefined, isKept: boolean];

/** Outcomes that are this close travel in one message, which wakes the main thread once. */
const gatherMs = 25;

const port = parentPort as MessagePort;
const contexts = new Map<string, TlsContext>();
const tlsContexts = { get: (target: CheckTarget) => contexts.get(tlsContextKey(target)) as TlsContext };
const checks = createChecks(tlsContexts);
const idle = new Map<number, KeptSocket>();
const check = pacedChecks(execute);
const controllers = createRunningChecks();
const running = new Map<number, AbortController>();
let reports: (ClientOutcome | CheckConnection)[] = [];
let timer: NodeJS.Timeout | undefined;
let unsubscribe: (() => void) | undefined;
/** Running checks whose connections are reported. */
let reporting = 0;

function send(): void {
  clearTimeout(timer);
  port.postMessage(reports);
  reports = [];
}

function report(each: ClientOutcome | CheckConnection): void {
  const isFirst = reports.push(each) === 1;
  if (running.size === 0) send();
  else if (isFirst) timer = setTimeout(send, gatherMs);
}

async function execute([id, target, , , keepsConnection]: ClientOrder, signal: AbortSignal): Promise<FullResult | undefined> {
  if (typeof target === 'string') return target === 'reuse' && !signal.aborted ? idle.get(id)?.check(signal) : void idle.get(id)?.close();
  if (!keepsConnection) return checks(target, signal);
  const kept: KeptSocket = createKeptSocket({ userAgent, tlsContexts }, target, (isIdle) =>
    isIdle ? idle.set(id, kept) : idle.delete(id),
  );
  return kept.check(signal);
}

async function run(order: ClientOrder): Promise<void> {
  const [id, target, reportsConnections, options] = order;
  if (options !== undefined && typeof target !== 'string')
    contexts.set(tlsContextKey(target), withAuthorities({ secureContext: createSecureContext(options), options }));
  if (reportsConnections && reporting++ === 0) unsubscribe = subscribeToCheckConnections(report);
  const controller = controllers.add();
  running.set(id, controller);
  const result = await check(order, controller.signal);
  running.delete(id);
  controllers.remove(controller);
  if (reportsConnections && --reporting === 0) unsubscribe?.();
  report([id, result, idle.has(id)]);
}

port.on('message', (orders: readonly (ClientOrder | number)[]) => {
  for (const order of orders) {
    if (typeof order === 'number') running.get(order)?.abort();
    else void run(order);
  }
});
send();
