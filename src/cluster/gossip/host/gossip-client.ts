/**
 * `Gossip` as its owner uses it: sends commands to a running member over a channel, and passes its notifications to the
 * listeners. The member runs in a worker thread or in the current thread. An unexpected exit of the thread rejects all pending
 * requests and is reported once.
 */

import { isIP } from 'node:net';
import { splitHostPort } from '../../../base/values/host-port.ts';
import type { Host } from '../../../platform/host/host.ts';
import type { Network } from '../../../platform/host/network.ts';
import { WatchedThread } from '../../../platform/threads/watched-thread.ts';
import { workerUrl } from '../../../platform/worker-url.ts';
import { type Address, normalizeMemberAddress } from '../swim/address.ts';
import type { JoinResult, Member } from '../swim/swim-interface.ts';
import { type Gossip, GossipError, type GossipListeners, type JoinOutcome, type MemberUpdate } from './gossip.ts';
import {
  deserializeError,
  type KeyAction,
  type MemberCommand,
  type MemberNotification,
  type MemberRequest,
  type MemberResponses,
  type MemberSettings,
  type Started,
  type StartResult,
} from './gossip-commands.ts';
import { startMember } from './gossip-member.ts';

type Notify = (notification: MemberNotification) => void;

/** Connection to a running member. */
export interface GossipChannel {
  readonly started: Started;
  post(command: MemberCommand): void;
  /** Stops the thread, after the member was closed. */
  close(): Promise<void>;
}

export async function openLocalChannel(host: Host, settings: MemberSettings, notify: Notify): Promise<GossipChannel> {
  const member = await startMember(host, settings, notify);
  return { started: member.started, post: member.execute, close: async () => {} };
}

/** Throws the start error of the member. `file`: the worker's script. */
export async function openThreadChannel(
  settings: MemberSettings,
  notify: Notify,
  file: URL = workerUrl(import.meta.url, 'gossip-thread'),
): Promise<GossipChannel> {
  const worker = new WatchedThread('gossip', file, { workerData: settings });
  const started = await new Promise<Started>((resolve, reject) => {
    worker.once('message', (result: StartResult) =>
      result.type === 'started' ? resolve(result.started) : reject(deserializeError(result.error)),
    );
    worker.once('error', (error) => reject(threadError(error)));
    worker.once('exit', (code) => reject(threadError(code)));
  }).catch(async (error: unknown) => {
    await worker.terminate();
    throw error;
  });

  /** Whether the exit was requested or already reported. */
  let isExpected = false;
  const reportExit = (cause: unknown) => {
    if (isExpected) return;
    isExpected = true;
    notify({ type: 'broken', error: threadError(cause) });
  };
  worker.on('error', reportExit);
  worker.on('exit', reportExit);
  worker.on('message', notify);
  return {
    started,
    post: (command) => worker.postMessage(command),
    async close() {
      isExpected = true;
      await worker.terminate();
    },
  };
}

function threadError(cause: unknown): GossipError {
  const reason = cause instanceof Error ? cause.message : `exit code ${String(cause)}`;
  return new GossipError(
    'gossip-thread-died',
    `gossip thread crashed: ${reason}`,
    'restart this node; if it crashes again, report the error',
    cause,
  );
}

interface PendingRequest {
  readonly resolve: (response: never) => void;
  readonly reject: (error: Error) => void;
}

export async function openGossipClient(
  network: Network,
  openChannel: (notify: Notify) => Promise<GossipChannel>,
  listeners: GossipListeners,
): Promise<Gossip> {
  const pending = new Map<number, PendingRequest>();
  const members = new Map<string, Member>();
  let lastId = 0;
  /** Why requests are rejected; undefined: it runs. */
  let endedBy: Error | undefined;
  let closing: Promise<void> | undefined;

  const channel = await openChannel(receive);
  const { port, self } = channel.started;
  const advertised = { ...channel.started.advertised };
  members.set(self.name, self);

  function receive(notification: MemberNotification) {
    if (notification.type === 'done') return settle(notification);
    if (endedBy !== undefined) return;
    if (notification.type === 'broken') return fail(notification.error);
    // Acknowledged first, so that the next batch is prepared meanwhile.
    post({ type: 'acknowledge' });
    for (const update of notification.updates) applyUpdate(members, update);
    if (notification.updates.length > 0) listeners.members?.(notification.updates);
    if (notification.messages.length > 0) listeners.messages?.(notification.messages);
  }

  function settle({ id, response }: MemberNotification & { type: 'done' }): void {
    pending.get(id)?.resolve(response as never);
    pending.delete(id);
  }

  function fail(error: Error): void {
    rejectPending(error);
    void channel.close();
    listeners.failed?.(error);
  }

  function rejectPending(error: Error): void {
    endedBy = error;
    for (const { reject } of pending.values()) reject(error);
    pending.clear();
  }

  function post(command: MemberCommand): void {
    if (endedBy === undefined) channel.post(command);
  }

  function send<Request extends MemberRequest>(request: Request): Promise<MemberResponses[Request['type']]> {
    if (endedBy !== undefined) return Promise.reject(endedBy);
    lastId += 1;
    const id = lastId;
    return new Promise((resolve, reject) => {
      pending.set(id, { resolve, reject });
      channel.post({ id, ...request });
    });
  }

  async function join(addresses: readonly string[], remember: boolean): Promise<readonly JoinOutcome[]> {
    const targets = await Promise.all(addresses.map((address) => resolveTarget(network, address)));
    const resolved = targets.flatMap((target) => ('failure' in target ? [] : target.addresses));
    const results = [...(await send({ type: 'join', addresses: resolved, remember }))];
    return targets.map((target, index) => {
      const address = addresses[index] as string;
      return 'failure' in target
        ? { address, joined: undefined, failure: target.failure }
        : outcomeOf(address, results.splice(0, target.addresses.length));
    });
  }

  const changeKeys = (action: KeyAction) => (key: string) => send({ type: 'changeKeys', action, key });

  return {
    name: self.name,
    advertised,
    advertise(text) {
      const address = normalizeMemberAddress(text);
      advertised.address = address;
      members.set(self.name, { ...(members.get(self.name) ?? self), address });
      post({ type: 'advertise', address });
    },
    port,
    members: () => [...members.values()].sort((one, other) => (one.name < other.name ? -1 : 1)),
    join: (addresses, { remember = false } = {}) => join(addresses, remember),
    send: (to, bytes, { reliable = false, answered = false } = {}) =>
      post({ type: 'sendUser', to, bytes: new Uint8Array(bytes), reliable, answered }),
    authenticated: (name, address) => post({ type: 'authenticated', name, address }),
    answer: (to, bytes) => post({ type: 'answerUser', to, bytes: new Uint8Array(bytes) }),
    leave: (timeoutMs) => send({ type: 'leave', timeoutMs }),
    keys: {
      list: () => send({ type: 'listKeys' }),
      install: changeKeys('install'),
      use: changeKeys('use'),
      remove: changeKeys('remove'),
    },
    counters: () => send({ type: 'counters' }),
    answersUdp: (to) => send({ type: 'probeUdp', to }),
    close() {
      closing ??= (async () => {
        if (endedBy !== undefined) return;
        const closed = send({ type: 'close' });
        // No callbacks and no commands after this point.
        const error = new GossipError('gossip-closed', 'gossip is closed', 'restart this node');
        endedBy = error;
        await closed.catch(() => {});
        rejectPending(error);
        await channel.close();
      })();
      return closing;
    },
  };
}

/** Applies a membership event. A conflict contains the unchanged member. */
function applyUpdate(members: Map<string, Member>, { change, member }: MemberUpdate): void {
  if (change === 'removed') members.delete(member.name);
  else members.set(member.name, member);
}

async function resolveTarget(network: Network, address: string) {
  try {
    return { addresses: await resolveAddress(network, address) };
  } catch (error) {
    if (error instanceof GossipError) return { failure: `${error.message}; ${error.remedy}` };
    throw error;
  }
}

/** A host name is joined if one of its addresses is. */
export function outcomeOf(address: string, results: readonly JoinResult[]): JoinOutcome {
  const joined = results.find(({ failure }) => failure === undefined)?.address;
  return { address, joined, failure: joined === undefined ? (results[0]?.failure ?? 'the host name has no address') : undefined };
}

const defaultPort = 7946;

/** Resolves `host:port` or `host` to all its addresses. Throws a `GossipError`. */
export async function resolveAddress(network: Network, text: string, portIfOmitted = defaultPort): Promise<readonly Address[]> {
  const { host, port = portIfOmitted } = splitHostPort(text);
  const isHost = text.startsWith('[') ? isIP(host) === 6 : isIP(host) !== 0 || /^[^:[\]\s]+$/.test(host);
  if (!isHost || port > 65_535)
    throw new GossipError('gossip-address-invalid', `invalid member address "${text}"`, 'use host:port, such as 192.0.2.7:7946');
  if (isIP(host) !== 0) return [{ address: normalizeMemberAddress(host), port }];
  try {
    const found = await network.lookup(host);
    return found.map(({ address }) => ({ address: normalizeMemberAddress(address), port }));
  } catch (cause) {
    throw new GossipError(
      'gossip-name-unresolved',
      `cannot resolve host name ${host}`,
      'check its spelling and the DNS resolver of this machine, or use an IP address',
      cause,
    );
  }
}
