/**
 * Turns warnings into Kubernetes events, which `kubectl describe` shows. Events are created one at a time, at most five in a second.
 *
 *     a warning                        event
 *     ends within a second             none
 *     lasts                            Warning; again after 40 minutes, because events expire after an hour
 *     changes its text                 Warning, at most one in a minute
 *     ends after its event             Normal, unless the object is deleted or no longer labelled
 */

import { z } from 'zod';
import { backoffMs } from '../../../platform/backoff.ts';
import { type Clock, every, type RandomSource } from '../../../platform/clock.ts';
import type { Logger } from '../../../platform/logger.ts';
import type { KubernetesClient } from './api-client.ts';
import type { KubernetesError } from './kubernetes-error.ts';
import { gatewayGroup, type ObjectReference } from './objects.ts';
import { type ObjectWarning, printableLine, type SetWarnings } from './warning.ts';

export interface ObjectEvents {
  readonly set: SetWarnings;
  /** Drops the warnings of a topic without a Normal event. */
  forget(topic: string): void;
  /** Why the last event could not be created. */
  error(): KubernetesError | null;
  stop(): void;
}

export interface ObjectEventsOptions {
  readonly client: Pick<KubernetesClient, 'request'>;
  readonly clock: Clock;
  readonly random: RandomSource;
  readonly logger: Logger;
  /** The name of the pod. */
  readonly instance: string;
  readonly isLabelled: (object: ObjectReference) => boolean;
  readonly errorChanged: () => void;
}

interface Entry {
  warning: ObjectWarning;
  hasEnded: boolean;
  /** The last Warning event. */
  sent?: { readonly text: string; readonly at: number } | undefined;
}

const settleMs = 1_000;
const pauseMs = 200;
const sweepIntervalMs = 60_000;
const repeatMs = 40 * 60_000;
/** A warning that finds no room waits for a sweep. A Normal event is dropped. */
const queuedMax = 2_000;
const backoff = { firstMs: 1_000, maxMs: 60_000 };

const apiVersions = { Ingress: 'networking.k8s.io/v1', HTTPRoute: `${gatewayGroup}/v1`, Service: 'v1' } as const;

function eventOf({ warning, hasEnded }: Entry, instance: string, time: number): object {
  const { object, reason, text, remedy } = warning;
  const { kind, namespace, name, uid } = object;
  const timestamp = new Date(time).toISOString();
  return {
    metadata: { generateName: 'opengslb-' },
    involvedObject: { apiVersion: apiVersions[kind], kind, namespace, name, uid },
    type: hasEnded ? 'Normal' : 'Warning',
    reason: hasEnded ? 'Resolved' : reason,
    message: printableLine(hasEnded ? `No longer applies: ${text}.` : `${printableLine(text, 600)}. ${remedy}.`, 1_024),
    source: { component: 'opengslb' },
    reportingComponent: 'opengslb',
    reportingInstance: instance,
    firstTimestamp: timestamp,
    lastTimestamp: timestamp,
    count: 1,
  };
}

/** A namespace that is being deleted takes no events. */
const isNamespaceGone = ({ status, message }: KubernetesError) =>
  status === 404 || (status === 403 && message.includes('being terminated'));

export function startObjectEvents(options: ObjectEventsOptions): ObjectEvents {
  const { client, clock, random, logger, instance, isLabelled, errorChanged } = options;
  const topics = new Map<string, ReadonlyMap<string, Entry>>();
  /** When each entry is due, in the order of sending. */
  const queue = new Map<Entry, number>();
  let request: AbortController | undefined;
  let error: KubernetesError | null = null;
  let failures = 0;
  let isBusy = false;
  let isStopped = false;
  let cancelSend = () => {};
  const cancelSweep = every(clock, sweepIntervalMs, sweep);

  function enqueue(entry: Entry): void {
    if (queue.size < queuedMax && !queue.has(entry)) queue.set(entry, clock.now() + settleMs);
    if (!isBusy) sendAt(clock.now());
  }

  function sendAt(at: number): void {
    isBusy = true;
    if (!isStopped) cancelSend = clock.schedule(at, () => void sendNext());
  }

  function sweep(): void {
    for (const entries of topics.values()) {
      for (const entry of entries.values()) {
        if (entry.sent?.text !== entry.warning.text || clock.now() - entry.sent.at >= repeatMs) enqueue(entry);
      }
    }
  }

  function setError(next: KubernetesError | null): void {
    if (next !== null && error === null) logger.warn({ reason: next.message }, 'cannot create Kubernetes event');
    const hasChanged = next !== error;
    error = next;
    failures = next === null ? 0 : failures + 1;
    if (hasChanged) errorChanged();
  }

  async function sendNext(): Promise<void> {
    const [entry, dueAt = 0] = queue.entries().next().value ?? [];
    isBusy = entry !== undefined;
    if (entry === undefined) return setError(null);
    if (dueAt > clock.now()) return sendAt(dueAt);
    queue.delete(entry);
    const { sent, hasEnded, warning } = entry;
    entry.sent = { text: warning.text, at: clock.now() };
    request = new AbortController();
    const path = `/api/v1/namespaces/${encodeURIComponent(warning.object.namespace)}/events`;
    const body = eventOf(entry, instance, clock.systemNow());
    const failure = await client.request({ method: 'POST', path, body, signal: request.signal }, z.unknown()).then(
      () => null,
      (cause: KubernetesError) => (isNamespaceGone(cause) ? null : cause),
    );
    if (isStopped) return;
    setError(failure);
    if (failure === null) return sendAt(clock.now() + pauseMs);
    entry.sent = sent;
    // At the end of the queue, so that one namespace without quota does not block the others.
    if (hasEnded === entry.hasEnded) enqueue(entry);
    sendAt(clock.now() + backoffMs(backoff, failures - 1, random()));
  }

  function end(entry: Entry, isSilent: boolean): void {
    entry.hasEnded = true;
    queue.delete(entry);
    if (!isSilent && entry.sent !== undefined && isLabelled(entry.warning.object)) enqueue(entry);
  }

  function set(topic: string, warnings: readonly ObjectWarning[], isSilent = false): void {
    const before = topics.get(topic);
    if (before === undefined && warnings.length === 0) return;
    const entries = new Map<string, Entry>();
    const added: Entry[] = [];
    for (const warning of warnings) {
      const id = `${warning.object.uid} ${warning.reason} ${warning.subject}`;
      if (entries.has(id)) continue;
      const entry = before?.get(id) ?? { warning, hasEnded: false };
      entry.warning = warning;
      entries.set(id, entry);
      if (!before?.has(id)) added.push(entry);
    }
    for (const [id, entry] of before ?? []) if (!entries.has(id)) end(entry, isSilent);
    for (const entry of added) enqueue(entry);
    if (entries.size === 0) topics.delete(topic);
    else topics.set(topic, entries);
  }

  return {
    set,
    forget: (topic) => set(topic, [], true),
    error: () => error,
    stop() {
      isStopped = true;
      cancelSend();
      cancelSweep();
      request?.abort();
    },
  };
}
