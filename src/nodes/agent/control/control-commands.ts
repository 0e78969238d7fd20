/**
 * Executes the requests of the control socket.
 *
 *     request              condition                                        result
 *     status               -                                                the status
 *     drain-on SERVICE     no backend of this service                       unknown-service
 *     drain-on             -                                                the drain starts
 *     drain-off SERVICE    no backend of this service                       unknown-service
 *     drain-off SERVICE    drained only as part of the whole agent          drained-as-a-whole
 *     drain-off            no matching drain by the socket                  not-draining
 *     drain-off            -                                                the drain ends; others, such as a file's, remain
 *     gossip-keys          -                                                fingerprints of the keys, never keys
 *     gossip-key           the gossip rejects the change                    gossip-key-rejected
 *     gossip-key           -                                                the keys after the change
 */

import { assertNever } from '../../../base/assert-never.ts';
import { describeError } from '../../../base/program-error.ts';
import type { GossipKeys } from '../../../cluster/gossip/host/gossip.ts';
import type { Drains } from '../backends/drains.ts';
import { type AgentStatus, type ControlRejection, type ControlReply, type ControlRequest, rejectControl } from './control-messages.ts';

type KeyRequest = Extract<ControlRequest, { command: 'gossip-keys' | 'gossip-key' }>;
type DrainRequest = Exclude<ControlRequest, KeyRequest>;

export interface ControlContext {
  readonly drains: Drains;
  /** The services of the agent's backends. */
  readonly services: ReadonlySet<string>;
  readonly status: () => AgentStatus;
}

export function executeControl(request: DrainRequest, context: ControlContext): ControlReply {
  return execute(request, context) ?? { ok: true, status: context.status() };
}

/** Undefined: the request was executed. */
function execute(request: DrainRequest, { drains, services }: ControlContext): ControlRejection | undefined {
  switch (request.command) {
    case 'status':
      return undefined;
    case 'drain-on': {
      const { service, reason } = request;
      if (service !== null && !services.has(service)) return unknownService(service, services);
      return store(() => drains.begin({ by: 'socket', service, reason }));
    }
    case 'drain-off':
      return endDrain(request.service, drains, services);
    default:
      return assertNever(request);
  }
}

/** `service` null: ends all drains by the socket. */
function endDrain(service: string | null, drains: Drains, services: ReadonlySet<string>): ControlRejection | undefined {
  if (service !== null && !services.has(service)) return unknownService(service, services);
  const bySocket = drains.list().filter(({ by }) => by === 'socket');
  const matches = bySocket.some((drain) => service === null || drain.service === service);
  if (matches) return store(() => drains.end('socket', service));
  if (service !== null && bySocket.some((drain) => drain.service === null)) return drainedAsAWhole(service);
  return notDraining(service, drains);
}

/** A drain that cannot be stored does not start, because a restart would end it. */
function store(change: () => void): ControlRejection | undefined {
  try {
    change();
    return undefined;
  } catch (error) {
    const { message, remedy = 'check agent.state_dir' } = describeError(error);
    return rejectControl('state-unavailable', message, remedy);
  }
}

/** Such a drain would move no client, and `--wait` would then report the host as safe to stop. */
export const undrainableReader = rejectControl(
  'unknown-service',
  'this agent only reads access logs, and has no backends to drain',
  'drain the host through an overwatch, with "opengslb drain ADDRESS"',
);

function unknownService(service: string, services: ReadonlySet<string>): ControlRejection {
  const remedy = `use one of ${[...services].join(', ')}, or no name for all`;
  return rejectControl('unknown-service', `this agent has no backend of ${service}`, remedy);
}

function drainedAsAWhole(service: string): ControlRejection {
  const remedy = 'end it with "opengslb drain off", then drain the other names one by one';
  return rejectControl('drained-as-a-whole', `${service} drains with all names of this agent`, remedy);
}

function notDraining(service: string | null, drains: Drains): ControlRejection {
  const name = service ?? 'this agent';
  const other = drains.list().find(({ by }) => by !== 'socket');
  if (other === undefined) return rejectControl('not-draining', `${name} is not draining`, 'no action is needed');
  const remedy = other.by === 'file' ? 'remove the drain file' : 'wait for the agent to stop';
  return rejectControl('not-draining', `${name} was not drained by a command; it drains because: ${other.reason}`, remedy);
}

export function isKeyRequest(request: ControlRequest): request is KeyRequest {
  return request.command === 'gossip-keys' || request.command === 'gossip-key';
}

/** `keys` undefined: the gossip has not started yet. */
export async function executeKeyRequest(
  request: KeyRequest,
  keys: GossipKeys | undefined,
  status: () => AgentStatus,
): Promise<ControlReply> {
  if (keys === undefined) return rejectControl('gossip-key-rejected', 'the agent is still starting', 'try again in a few seconds');
  if (request.command === 'gossip-keys') return { ok: true, status: status(), keys: [...(await keys.list())] };
  const outcome = await keys[request.action](request.key);
  if (!('error' in outcome)) return { ok: true, status: status(), keys: [...outcome.keys] };
  return rejectControl('gossip-key-rejected', `gossip keys unchanged: ${outcome.error.message}`, outcome.error.remedy);
}
