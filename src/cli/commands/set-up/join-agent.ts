/** The part of `opengslb join` that is for an agent: its access logs, its gossip port, and the rights of its unit. */
import { InvalidArgumentError } from 'commander';
import { shellCommand } from '../../../base/shell-command.ts';
import { joinHostPort, splitHostPort } from '../../../base/values/host-port.ts';
import { agent as agentSettings } from '../../../events/settings/agent.ts';
import { inspectAccessLog, type LogInspection } from '../../../inputs/access-logs/inspect-log.ts';
import { agentFiles } from '../../../nodes/install/agent-files.ts';
import { logRightsOf } from '../../../nodes/install/log-rights.ts';
import { freeGossipPort, localAddress, type NewNode } from '../../../nodes/install/new-node.ts';
import type { AgentAdmission } from '../../../nodes/install/redeem-token.ts';
import { canUseSystemd, writeLogRights } from '../../../nodes/install/systemd-unit.ts';
import { counted } from '../../../projections/problems/words.ts';
import { namesText } from '../../../projections/waits/drain-status.ts';
import type { Io } from '../../io.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { completeSetup, defaultConfig, type SetupFlags } from '../../terminal/node-setup.ts';
import { serviceNames } from '../../terminal/setting-arguments.ts';
import { plain } from '../../terminal/table.ts';

export interface AccessLog {
  readonly path: string;
  readonly names?: readonly string[];
}

type InspectedLog = AccessLog & { readonly found: LogInspection };

/** Parses `PATH` or `NAME,NAME=PATH`. */
export function accessLogFlag(text: string, before: readonly AccessLog[] = []): readonly AccessLog[] {
  const [, names, path = ''] = /^(?:([^/\\=]*)=)?(.*)$/s.exec(text) ?? [];
  const logs = [...before, { path, ...(names !== undefined && { names: serviceNames(names) }) }];
  if (agentSettings.shape.access_logs.safeParse(logs).success && !path.includes('${')) return logs;
  throw new InvalidArgumentError('Expected a file, or NAME,NAME=FILE: at most 64 files, each with at most 64 names and without "${".');
}

/** The inviter accepts only a short request. */
export function namesToVerify(logs: readonly AccessLog[]): string[] {
  const all = [...new Set(logs.flatMap(({ names = [] }) => names))];
  return all.filter((_name, index) => JSON.stringify(all.slice(0, index + 1)).length <= 1_200);
}

/** Throws unless each log can be read. */
export async function inspectLogs(io: Io, logs: readonly AccessLog[]): Promise<readonly InspectedLog[]> {
  const inspected: InspectedLog[] = [];
  for (const log of logs) {
    const path = io.system.resolve(log.path);
    if (inspected.some((other) => other.path === path))
      throw new CommandFailure(plain(`${path} is given twice`), exitCodes.usage, 'give it once, with all its names: NAME,NAME=PATH');
    const found = await inspectAccessLog(io.files, path);
    if (found.problem?.state === 'unreadable')
      throw new CommandFailure(plain(`cannot read ${path}: ${found.problem.reason}`), exitCodes.failed, found.problem.remedy);
    inspected.push({ ...log, path, found });
  }
  return inspected;
}

export async function setUpAgent(io: Io, planned: NewNode, admission: AgentAdmission, logs: readonly InspectedLog[], flags: SetupFlags) {
  const gossip = flags.gossipPort ?? (await freeGossipPort(io.network, planned.listen, reservedPorts(io, admission)));
  const node = { ...planned, name: admission.name ?? planned.name, ports: { ...planned.ports, gossip } };
  const more = logs.length === 0 ? {} : { access_logs: logs.map(({ path, names }) => ({ path, names })) };
  const rights = grantRights(io, node, logs, flags);
  const isPortNew = logs.length > 0 || (flags.gossipPort === undefined && gossip !== 7946);
  const lines = [
    ...logs.map(logLine),
    ...rights.lines,
    ...(isPortNew ? [firewallLine(node, admission)] : []),
    ...hostLines(admission, logs),
  ];
  const notes = [...logs.flatMap((log) => logNotes(log, admission, node)), ...rights.notes];
  await completeSetup(
    io,
    { mode: 'agent', node, files: agentFiles(node, withOwnOverwatch(io, node, admission), more), lines, notes },
    flags,
  );
}

/** Many routers do not forward a connection from inside to the public address, so an overwatch on this host is reached at the local one. */
const sharesNatWithOverwatch = (io: Io, { address, listen }: NewNode): boolean =>
  listen !== address && io.files.existsSync(defaultConfig(io.env, 'overwatch'));

/** The URL at which this host reaches the inviter. The token pins its certificate at any address. */
export function inviterUrl(io: Io, node: NewNode, url: string): string {
  const { host, port = 443 } = splitHostPort(new URL(url).host);
  return host === node.address && sharesNatWithOverwatch(io, node) ? `https://${joinHostPort(localAddress(node), port)}` : url;
}

function withOwnOverwatch(io: Io, node: NewNode, admission: AgentAdmission): AgentAdmission {
  if (!admission.hasOverwatch || !sharesNatWithOverwatch(io, node)) return admission;
  const others = admission.gossip.overwatches.filter((each) => splitHostPort(each).host !== node.address);
  const overwatches = [...others, joinHostPort(localAddress(node), inviterPort(admission))];
  return { ...admission, gossip: { ...admission.gossip, overwatches } };
}

const inviterPort = ({ gossip }: AgentAdmission): number => splitHostPort(gossip.overwatches[0] ?? '').port ?? 7946;

/** An overwatch that is stopped at present must find its ports free at its next start. */
function reservedPorts(io: Io, admission: AgentAdmission): readonly number[] {
  const file = defaultConfig(io.env, 'overwatch');
  try {
    const written = Array.from(io.files.readFileSync(file, 'utf8').matchAll(/:(\d+)/g), ([, port]) => Number(port));
    return [7946, ...written];
  } catch {
    return admission.hasOverwatch ? [7946, inviterPort(admission)] : [];
  }
}

function grantRights(io: Io, { config }: NewNode, logs: readonly AccessLog[], { foreground }: SetupFlags) {
  const paths = io.windows || foreground ? [] : logs.map(({ path }) => path);
  const { settings, text } = logRightsOf(io.files, paths, io.systemd.hiddenFolders);
  if (settings.length === 0) return { lines: [], notes: [] };
  if (!canUseSystemd(io) || config !== defaultConfig(io.env, 'agent'))
    return { lines: [`To read the logs also after a rotation, a service of this agent needs ${text}.`], notes: [] };
  const file = writeLogRights(io.files, io.systemd, settings);
  const isBroad = settings.some((line) => line.startsWith('AmbientCapabilities'));
  const note = `the agent may read most files of this host. To end that, let a group read the log and its folder, and write only SupplementaryGroups=GROUP into ${file}`;
  return { lines: [`Wrote ${file}, which gives the agent ${text}.`], notes: isBroad ? [note] : [] };
}

const formats = {
  common: 'common format',
  combined: 'combined format',
  'proxy-manager': 'format of Nginx Proxy Manager',
  caddy: 'JSON of Caddy',
  traefik: 'JSON of Traefik',
};

function logLine({ path, found: { format, lines, understood, errors, networks, hasHostNames } }: InspectedLog): string {
  if (lines === 0) return `${path} is empty. If the agent does not understand its later lines, "opengslb status" reports that.`;
  if (format === undefined) return `${path}: understood none of the last ${counted(lines, 'line')}.`;
  const form = `${formats[format]}, ${hasHostNames ? 'with' : 'without'} host names`;
  return `${path}: understood ${understood} of the last ${counted(lines, 'line')} (${form}), with ${counted(errors, 'error')} and clients in ${counted(networks, 'network')}.`;
}

function logNotes({ path, names, found }: InspectedLog, { logs }: AgentAdmission, { config }: NewNode): readonly string[] {
  if (found.problem !== undefined) return [`${path} moves no clients, because ${found.problem.reason}: ${found.problem.remedy}`];
  if (found.format === undefined || found.hasHostNames || names !== undefined || logs === undefined || logs.services.count < 2) return [];
  return [
    `${path} has no host names, and this host serves ${namesText(logs.services)}, so its errors are only reported. Use a log format with the host name. If some names are one site, list them as "names" of this log in ${config}, as --access-log NAME,NAME=PATH does`,
  ];
}

function firewallLine({ address, ports }: NewNode, admission: AgentAdmission): string {
  return `Each overwatch must accept ${address} at its port ${inviterPort(admission)}, UDP and TCP. The agent's port ${ports.gossip} may stay closed.`;
}

function hostLines({ logs: ofHost }: AgentAdmission, logs: readonly InspectedLog[]): readonly string[] {
  if (ofHost === undefined) return [];
  const flags = logs.map(({ path, names }) => shellCommand`--access-log ${names === undefined ? path : `${names}=${path}`}`);
  const join = (addresses: readonly string[]) => [shellCommand`opengslb join TOKEN --address ${addresses.join()}`, ...flags].join(' ');
  const commands = ofHost.siblings.map(({ name, addresses }) => `  on ${name}: ${join(addresses)}`);
  const head = 'Other hosts of these names have no log yet. For each, get a token with "opengslb invite agent", and run:';
  const verb = logs.some(({ found }) => found.problem === undefined) ? 'The agent reports' : 'With a usable log, the agent will report';
  return [`${verb} the errors of ${namesText(ofHost.services)}.`, ...(commands.length === 0 ? [] : ['', head, ...commands])];
}
