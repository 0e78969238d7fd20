/** Sends commands to the agent of this host over its control socket, and prints its status. */

import type { Command } from 'commander';
import {
  type AgentStatus,
  acceptingOverwatches,
  type ControlRequest,
  isAccepted,
  notAccepted,
  notReadyReason,
} from '../../nodes/agent/control/control-messages.ts';
import {
  AgentRequestError,
  controlPath,
  controlPathIn,
  defaultStateFolder,
  requestAgentKeys,
  requestAgentStatus,
} from '../../nodes/agent/control/control-socket.ts';
import { agentFolder, hostPath, inAgentFolder } from '../../platform/host-path.ts';
import { endpointText } from '../../projections/servers/endpoint.ts';
import type { Io } from '../io.ts';
import { style } from './colours.ts';
import { CommandFailure, exitCodes } from './failure.ts';
import { printStep } from './follow-move.ts';
import { printJson } from './node-flags.ts';
import { columns, plain } from './table.ts';

export interface AgentFlags {
  readonly config?: string;
  readonly socket?: string;
  readonly json?: true;
}

/** `join` writes the first; beside it, the second is that of an overwatch. */
const defaultConfigurations = ['/etc/opengslb/agent.yaml', '/etc/opengslb/config.yaml'];
export const defaultAgentConfiguration = (io: Io): string | undefined =>
  defaultConfigurations.map((path) => hostPath(path, io.env)).find((path) => io.files.existsSync(path));

export function withAgentFlags(command: Command): Command {
  return command
    .option('--config <file>', 'agent configuration file')
    .option('--socket <path>', 'agent control socket')
    .option('--json', 'output as JSON');
}

/** How long a change may take until the connected overwatches have stored it. */
const acknowledgeTimeoutMs = 5_000;
const pollMs = 50;

/**
 * Sends a command to the agent and prints the result and the new status. A change waits for the connected overwatches. Fails if no
 * overwatch accepts the agent, or one has not received the change: then DNS still returns the backends.
 */
export async function sendAndShow(
  io: Io,
  { config, socket, json, wait }: AgentFlags & { readonly wait?: true },
  request: ControlRequest,
  done?: string,
): Promise<AgentStatus> {
  const path = socketOf(io, socket, config);
  let status = await checkedStatus(io, path);
  if (request.command !== 'status') status = await withReadableErrors(() => requestAgentStatus(io, path, request));
  const isPending = () => done !== undefined && status.overwatches.some(({ reached, current }) => reached && !current);
  for (const until = io.time.monotonic() + acknowledgeTimeoutMs; isPending() && io.time.monotonic() < until; await io.time.sleep(pollMs))
    status = await withReadableErrors(() => requestAgentStatus(io, path, { command: 'status' }));
  if (json && wait) printStep(io, true, 'accepted', status, '');
  else if (json) printJson(io, status);
  else io.stdout.write(`${done === undefined ? '' : `${style.good(done)}\n\n`}${agentStatusText(status)}\n`);
  if (status.kubernetes !== undefined) {
    const reason = notReadyReason(status);
    if (reason !== undefined) throw new CommandFailure(reason, exitCodes.unreachable, 'see above what to do');
    return status;
  }
  // A drain has no effect on a rejected backend, which may be a server of the overwatch's own file.
  const isComplete = request.command === 'status' || acceptingOverwatches(status).some(({ problem }) => problem === null);
  if (!isAccepted(status) || !isComplete)
    throw new CommandFailure(notAccepted, exitCodes.unreachable, 'see above what to do for each overwatch');
  if (isPending())
    throw new CommandFailure('an overwatch has not stored the change yet', exitCodes.unreachable, 'check "opengslb agent status" again');
  return status;
}

/** The agent's unit has a folder of its own for the paths below /var/lib/opengslb. Only root can look into it. */
function socketOf(io: Io, socket: string | undefined, config: string | undefined): string {
  const path = socket ?? configuredSocket(io, config);
  const hasOwnFolder = io.files.lstatSync(agentFolder, { throwIfNoEntry: false }) !== undefined;
  return hasOwnFolder && !io.files.existsSync(path) ? inAgentFolder(path) : path;
}

/** Without a setting, the default socket path of the packages is used. */
function configuredSocket(io: Io, config: string | undefined): string {
  const file = config ?? defaultAgentConfiguration(io);
  return file === undefined ? controlPath({ state_dir: defaultStateFolder(io.env) }) : controlPathIn(io, file, io.env);
}

/** The agent's gossip keys after the request. */
export async function keysFromAgent(io: Io, { config, socket }: AgentFlags, request: ControlRequest) {
  const path = socketOf(io, socket, config);
  await checkedStatus(io, path);
  return withReadableErrors(() => requestAgentKeys(io, path, request));
}

/** Precedes every other request, so that an agent whose release is too old gets no change. */
function checkedStatus(io: Io, path: string): Promise<AgentStatus> {
  return withReadableErrors(() => requestAgentStatus(io, path, { command: 'status' }));
}

async function withReadableErrors<T>(send: () => Promise<T>): Promise<T> {
  try {
    return await send();
  } catch (error) {
    if (!(error instanceof AgentRequestError)) throw error;
    const code = error.kind === 'refused' ? exitCodes.failed : exitCodes.unreachable;
    throw new CommandFailure(plain(error.message), code, plain(error.remedy));
  }
}

function agentStatusText(status: AgentStatus): string {
  const { agent, version, boot, backends, drains, overwatches, latency, tailscale, docker, kubernetes } = status;
  const accepting = acceptingOverwatches({ overwatches }).length;
  const acceptance = `accepted by ${accepting} of ${overwatches.length} overwatches`;
  const head = `${style.strong(plain(agent))}: ${accepting === overwatches.length ? acceptance : style.odd(acceptance)}, opengslb ${plain(version)}, boot ${boot}`;
  if (kubernetes !== undefined) return clusterLines(status, kubernetes, head).join('\n');
  const drainLines = drains.map(({ by, service, reason }) =>
    style.odd(plain(`${service ?? 'all names'} draining (${drainSources[by]}): ${reason}`)),
  );
  const backendRows = backends.map((backend) => [
    plain(backend.service),
    plain(endpointText(backend.address, backend.port)),
    healthText(backend),
    String(backend.weight),
    plain(backend.draining ?? backend.error ?? ''),
  ]);
  const overwatchRows = overwatches.map((overwatch) => [
    plain(overwatch.address),
    plain(overwatch.name ?? '-'),
    connectionText(overwatch),
    String(overwatch.sent),
    String(overwatch.acknowledged),
    claimsText(overwatch),
  ]);
  const onlyReadsLogs = backends.length === 0 && status.access_logs !== undefined;
  return [
    head,
    ...drainLines,
    ...(onlyReadsLogs ? [] : ['', columns(['name', 'backend', 'health', 'weight', 'details'], backendRows)]),
    ...connectionLines(backends),
    ...containerLines(docker),
    ...accessLogLines(status),
    '',
    columns(['overwatch', 'name', 'connection', 'sent', 'acknowledged', 'claims'], overwatchRows),
    ...overwatches.flatMap(problemLines),
    ...overwatches.flatMap(warningLines),
    ...(typeof tailscale?.problem === 'string' ? ['', style.odd(plain(`Tailscale: ${tailscale.problem}`))] : []),
    ...latencyLines(latency),
  ].join('\n');
}

const warningLines = ({ warning }: AgentStatus['overwatches'][number]): string[] =>
  warning === undefined ? [] : ['', style.odd(plain(warning))];

/** `leaderHead`: the first line of a replica that reports. */
function clusterLines(
  { agent, version, overwatches }: AgentStatus,
  cluster: NonNullable<AgentStatus['kubernetes']>,
  leaderHead: string,
): string[] {
  const { role, leader, names, kinds } = cluster;
  const problems = cluster.problems.flatMap(({ reason, remedy }) => ['', style.odd(plain(`${reason}; ${remedy}`))]);
  if (role !== 'leader') {
    const state = role === 'standby' ? `standby, the leader is ${plain(leader ?? 'not known')}` : style.odd('starting');
    return [`${style.strong(plain(agent))}: ${state}, opengslb ${plain(version)}`, ...problems];
  }
  const rows = overwatches.map((overwatch) => [
    plain(overwatch.address),
    plain(overwatch.name ?? '-'),
    connectionText(overwatch),
    String(overwatch.names?.confirmed ?? 0),
    claimsText(overwatch),
  ]);
  return [
    leaderHead,
    plain(`leader; names: ${names}; kinds listed: ${kinds.join(', ') || 'none yet'}`),
    ...problems,
    '',
    columns(['overwatch', 'name', 'connection', 'confirmed', 'names'], rows),
    ...overwatches.flatMap(problemLines),
    ...overwatches.flatMap(warningLines),
    ...unservedLines(overwatches),
  ];
}

/** One line for all overwatches that have the same reason. */
function unservedLines(overwatches: AgentStatus['overwatches']): string[] {
  const byReason = new Map<string, { readonly name: string; readonly text: string; readonly by: Set<string> }>();
  for (const { name: overwatch, address, names } of overwatches)
    for (const { name, reason, remedy } of names?.unserved ?? []) {
      const text = `${reason}; ${remedy}`;
      byReason.getOrInsertComputed(`${name} ${text}`, () => ({ name, text, by: new Set<string>() })).by.add(overwatch ?? address);
    }
  const lines = Array.from(byReason.values(), ({ name, text, by }) => `${name} is not served by ${[...by].join(', ')}: ${text}`);
  return lines.length === 0 ? [] : ['', ...lines.map((line) => style.odd(plain(line)))];
}

/** Backends with the same address and port share their counts. */
function connectionLines(backends: AgentStatus['backends']): string[] {
  const byEndpoint = new Map(
    backends.flatMap(({ address, port, connections }) => (connections ? [[endpointText(address, port), connections] as const] : [])),
  );
  const rows = [...byEndpoint].flatMap(
    ([endpoint, { state, open, new_total: total, new_per_second: rate, quiet_seconds: quiet, networks }]) =>
      state === 'measured'
        ? [
            [
              plain(endpoint),
              String(open),
              String(total),
              (rate ?? 0).toFixed(1),
              `${Math.floor(quiet ?? 0)}s`,
              plain(
                networks
                  .slice(0, 3)
                  .map(({ network }) => network)
                  .join(', '),
              ),
            ],
          ]
        : [],
  );
  const reasons = [...byEndpoint].flatMap(([endpoint, { reason }]) =>
    reason === null ? [] : [plain(`connections of ${endpoint} not counted: ${reason}`)],
  );
  return [
    ...(rows.length === 0 ? [] : ['', columns(['clients of', 'open', 'total', 'new/s', 'quiet for', 'networks'], rows)]),
    ...(reasons.length === 0 ? [] : ['', ...reasons]),
  ];
}

function accessLogLines({ access_logs: logs, requests = [] }: AgentStatus): string[] {
  if (logs === undefined) return [];
  const rows = logs.map(({ path, format, lines: { counted, checks, unmatched, ignored } }) => [
    plain(path),
    plain(format ?? '-'),
    ...[counted, checks, unmatched, ignored].map(String),
  ]);
  const names = requests.map((each) => [plain(each.name ?? '(no host name)'), String(each.requests_total), String(each.errors_total)]);
  return [
    '',
    columns(['access log', 'format', 'counted', 'checks', 'unmatched', 'ignored'], rows),
    ...(names.length === 0 ? [] : ['', columns(['name', 'requests', 'errors'], names)]),
    ...logs.flatMap(({ path, reason, remedy }) => (reason === null ? [] : ['', style.odd(plain(`${path}: ${reason}; ${remedy}`))])),
  ];
}

function containerLines(docker: AgentStatus['docker']): string[] {
  if (docker === undefined) return [];
  const { problem, containers } = docker;
  const rows = containers.map(({ name, state, health, backends, restarts }) => [
    plain(name),
    plain(health === null ? state : `${state}, ${health}`),
    plain(backends.map(({ service }) => service).join(', ') || '-'),
    restarts === null ? '-' : `${restarts.count}${restarts.exhausted ? ', limit reached' : ''}`,
  ]);
  const problems = containers.flatMap(({ name, problems: own }) =>
    own.map(({ reason, remedy }) => `container ${name}: ${reason}; ${remedy}`),
  );
  // Without the engine, no container is known.
  const none = problem === null ? ['', 'no running container has labels for opengslb'] : [];
  return [
    ...(rows.length === 0 ? none : ['', columns(['container', 'state', 'names', 'restarts'], rows)]),
    ...[...(problem === null ? [] : [problem]), ...problems].flatMap((sentence) => ['', style.odd(plain(sentence))]),
  ];
}

function latencyLines(latency: AgentStatus['latency']): string[] {
  if (latency === undefined || latency.state === 'off') return [];
  const { state, reason, remedy, connections, networks } = latency;
  if (reason !== undefined) return ['', style.odd(plain(`client latency ${state}: ${reason}${remedy === undefined ? '' : `; ${remedy}`}`))];
  const ignored = networks === 0 && connections > 0 ? '; clients on loopback and link-local addresses are ignored' : '';
  return ['', `client latency: ${networks} networks measured, ${connections} open connections${ignored}`];
}

function connectionText({ reached, rejected }: AgentStatus['overwatches'][number]): string {
  if (reached) return style.good('connected');
  return style.bad(rejected === true ? 'rejected' : 'unreachable');
}

/** An unreachable overwatch had all data at the last contact. */
function claimsText({ reached, current }: AgentStatus['overwatches'][number]): string {
  if (!current) return style.odd('pending');
  return reached ? style.good('up to date') : style.odd('up to date when last connected');
}

function problemLines({ problem }: AgentStatus['overwatches'][number]): string[] {
  return problem === null ? [] : ['', style.odd(plain(problem))];
}

const drainSources = { stop: 'agent stop', file: 'drain file', socket: 'command' } as const;

function healthText({ healthy, draining }: AgentStatus['backends'][number]): string {
  if (draining !== null) return style.odd('draining');
  if (healthy === null) return style.odd('unknown');
  return healthy ? style.good('healthy') : style.bad('unhealthy');
}
