/** The sentences of findings, each with its effect on a wait and its remedy. Clients load this file. */
import { shellCommand } from '../../base/shell-command.ts';
import { targetText } from '../servers/endpoint.ts';
import type { Direction, Finding, SomeNames } from './drain-status.ts';

/** A server with its effective status. */
export interface ServerStatus {
  readonly service: string;
  readonly address: string;
  readonly port: number;
  readonly region: string;
  readonly agent?: string | undefined;
  readonly status: string;
  readonly decidedBy: string;
  readonly reason: string;
  readonly unready?: boolean;
}

type Effect = 'fails' | 'waits' | 'note';

const subject = ({ address, service }: ServerStatus) => `${address} of ${service}`;
const explain = ({ service }: ServerStatus) => `show the reason with "${shellCommand`opengslb explain ${service}`}"`;

function about(server: ServerStatus, cause: string, effect: Effect, text: string, remedy: string = explain(server)): Finding {
  return { cause, effect, text, is_example: true, remedy, count: 1, names: [server.service] };
}

export function notDrained(server: ServerStatus): Finding {
  const other = server.status === 'draining' ? 'returns as soon as its container works:' : `is not draining: it is ${server.status},`;
  const finding = server.unready ? 'is only unready, and returns with its pods:' : other;
  const text = `${subject(server)} ${finding} ${server.reason}`;
  const remedy = `it must be drained on every overwatch: ${shellCommand`opengslb drain ${server.address} --reason TEXT`}`;
  return about(server, 'not-drained', 'fails', text, remedy);
}

export function stillAnswered(server: ServerStatus): Finding {
  const text = `${server.address} still answers for ${server.service}, because no other server is healthy`;
  return about(server, 'answered', 'fails', text, `${explain(server)}. Another server must be healthy`);
}

export function answeredByCname(server: ServerStatus, target: string): Finding {
  const text = `${server.service} answers with a CNAME to ${target}, which has the address ${server.address}`;
  return about(server, 'cname', 'fails', text, cnameRemedy(target));
}

export function mayBeAnsweredByCname(server: ServerStatus, target: string): Finding {
  const text = `${server.service} can fail over to a CNAME to ${target}, which has the address ${server.address}`;
  return about(server, 'cname', 'fails', text, cnameRemedy(target));
}

const cnameRemedy = (target: string): string => `drain all addresses of ${target}, or remove the address from that name`;

export function mayGetOtherAddress({ service, region }: Pick<ServerStatus, 'service' | 'region'>, dnsName: string): Finding {
  const text = `a new address of ${dnsName} is not drained, unless you drain its region ${region}`;
  const remedy = shellCommand`opengslb drain ${region} --reason TEXT`;
  return { cause: 'dns-name', effect: 'note', text, is_example: true, remedy, count: 1, names: [service] };
}

export function awaitsSuccessor(server: ServerStatus): Finding {
  return about(server, 'replaced', 'waits', `${subject(server)} is answered until the first check of its successor`);
}

export function othersFailing(server: ServerStatus, others: string, isFrozen: boolean): Finding {
  const keeps = `only ${isFrozen ? 'a freeze' : 'an "up" override'} keeps them in the answers`;
  return about(server, 'others-failing', 'fails', `health checks of all other servers of ${server.service} fail, and ${keeps}: ${others}`);
}

export function othersUnready(server: ServerStatus, others: string): Finding {
  return about(server, 'others-failing', 'fails', `no other server of ${server.service} is healthy, and these are not ready: ${others}`);
}

export function passedRequests(service: string): Finding {
  const text = 'another host passes on the requests that its application fails';
  const remedy = 'find that host with "opengslb status", repair its application, and repeat the command';
  return { cause: 'passed-requests', effect: 'waits', text, is_example: false, remedy, count: 1, names: [service] };
}

export function unwatchedLogs(service: string): Finding {
  const text = 'no access log shows whether another host passes requests on';
  const remedy =
    'on the other host, start its agent, and check with "opengslb agent status" that its log shows requests. If that agent is gone for good, run "opengslb agents forget AGENT --reason TEXT"';
  return { cause: 'unwatched-logs', effect: 'waits', text, is_example: false, remedy, count: 1, names: [service] };
}

export function notReady(server: ServerStatus): Finding {
  const remedy = `in cluster ${server.agent}: make the Service of the name ready`;
  return about(server, 'drained', 'waits', `${subject(server)} is not ready: ${server.reason}`, remedy);
}

/** An agent that starts ends the drain of its last stop by itself. `target`: of the override, if one decides. */
export function stillTakenOut(server: ServerStatus, target: string = targetText(server.address, null)): Finding {
  const { status, decidedBy, reason } = server;
  const text = `${subject(server)} is still ${status === 'draining' ? 'drained' : 'set down'} (${decidedBy}): ${reason}`;
  return about(server, 'drained', decidedBy === 'agent-drain' ? 'waits' : 'fails', text, `end that with ${endCommand(server, target)}`);
}

function endCommand({ decidedBy, service, address, region, agent = 'AGENT' }: ServerStatus, target: string): string {
  if (decidedBy.endsWith('override')) return `"${shellCommand`opengslb overrides clear ${service} ${target}`}"`;
  if (decidedBy === 'region-drain') return `"${shellCommand`opengslb undrain ${region}`}"`;
  if (decidedBy === 'cordon') return `"${shellCommand`opengslb undrain ${agent}`}"`;
  if (decidedBy === 'agent-drain')
    return 'a start of its agent, or "opengslb drain off" on its host; "opengslb agent status" there names other drains';
  return `"${shellCommand`opengslb undrain ${address}`}"`;
}

export function notHealthy(server: ServerStatus): Finding {
  const text = `${subject(server)} ${server.status === 'healthy' ? 'fails its health check' : `is ${server.status}`}: ${server.reason}`;
  return about(server, 'not-healthy', 'waits', text, `repair the server, or give it more time with --timeout; ${explain(server)}`);
}

export function heldAsOutlier(server: ServerStatus): Finding {
  const remedy = `repair the server, or give it more time with --timeout; ${explain(server)}`;
  return about(server, 'not-healthy', 'waits', `${subject(server)} gets no clients: it is held as an outlier`, remedy);
}

export function weightReduced(server: ServerStatus, percent: number): Finding {
  const text = `${subject(server)} has ${percent} % of its weight, because its agent reports load or errors`;
  return about(server, 'reduced-weight', percent === 0 ? 'waits' : 'note', text);
}

export function frozenSlowStart(server: ServerStatus, percent: number): Finding {
  return about(server, 'frozen', 'note', `${subject(server)} has ${percent} % of its weight, because a freeze pauses its slow start`);
}

export function withoutWeight(server: ServerStatus): Finding {
  const remedy = shellCommand`opengslb servers set ${server.service} ${targetText(server.address, server.port)} --weight N`;
  return about(server, 'weight-zero', 'note', `${subject(server)} gets no clients: its weight is 0`, remedy);
}

/** `canChoose`: whether the name keeps a chosen primary. */
export function standby(server: ServerStatus, canChoose: boolean): Finding {
  const choose = `make it the primary with "${shellCommand`opengslb failover ${server.service} --to ${server.address}`}"`;
  const remedy = canChoose ? choose : 'it gets them when the servers before it fail';
  return about(server, 'standby', 'note', `${subject(server)} gets no clients: it is a standby`, remedy);
}

export function notSelected(server: ServerStatus): Finding {
  return about(server, 'not-selected', 'note', `${subject(server)} gets no clients: routing selects other servers`);
}

/** The names for which the drain of a region is incomplete, as `GET /regions/{name}/drain` lists them. */
export interface RegionObstacles {
  readonly drained: SomeNames;
  readonly not_drained: SomeNames;
  readonly without_other_region: SomeNames;
  readonly cannot_leave: readonly (SomeNames & { readonly client_region: string })[];
  readonly lost_families: readonly (SomeNames & { readonly family: string; readonly independent: boolean })[];
}

function ofRegion(cause: string, effect: Effect, text: string, { count, names }: SomeNames): Finding[] {
  const remedy = 'show the drains with "opengslb regions list", and the servers of a name with "opengslb explain NAME"';
  return count === 0 ? [] : [{ cause, effect, text, is_example: false, remedy, count, names }];
}

/** They are known before the last step of a gradual drain. */
export function regionFindings(direction: Direction, region: string, obstacles: RegionObstacles): Finding[] {
  if (direction === 'return') return ofRegion('region-drained', 'fails', `region ${region} is drained`, obstacles.drained);
  // Unless families are independent, a name is meant to have those of the region that answers.
  const lost = obstacles.lost_families.filter(({ independent }) => independent);
  return [
    ...ofRegion('region-not-drained', 'fails', `region ${region} is not drained`, obstacles.not_drained),
    ...ofRegion('no-other-region', 'fails', 'no other region', obstacles.without_other_region),
    ...obstacles.cannot_leave.flatMap((of) =>
      ofRegion('cannot-leave', 'fails', `clients of ${of.client_region} may not leave (allowed_regions)`, of),
    ),
    ...lost.flatMap((of) => ofRegion('lost-family', 'fails', `no ${of.family === 'A' ? 'IPv4' : 'IPv6'} address is left`, of)),
  ];
}

export const regionProgressText = (region: string): string => `of its clients are in region ${region}`;
export const singleStepText = (region: string): string => `${regionProgressText(region)} until the last step (failback: manual)`;
