/**
 * What `opengslb drain TARGET` and `undrain TARGET` do.
 *
 *     the target is                     it is sent to
 *     ADDRESS or ADDRESS:PORT           /hosts/TARGET/drain
 *     the name of an agent or a host    the same
 *     the name of a region              /regions/TARGET/drain: `region-drain.ts`
 *     that of an agent and of a region  nowhere: wrong usage
 */

import { getAgent, listAgents } from '../../../api/operations/agents/agents.ts';
import { drainHost, getHostDrain, undrainHost } from '../../../api/operations/agents/host-drains.ts';
import { getDrainStatus } from '../../../api/operations/drains/drain-status.ts';
import { parseTarget } from '../../../api/operations/targets.ts';
import { shellCommand } from '../../../base/shell-command.ts';
import { counted } from '../../../projections/problems/words.ts';
import { targetText } from '../../../projections/servers/endpoint.ts';
import { findingText, namesText, restOfHostText, type WaitScope } from '../../../projections/waits/drain-status.ts';
import { type Answer, type NodeClient, yes } from '../../client/client.ts';
import { fetchItems } from '../../client/domains.ts';
import { fetchHosts } from '../../client/hosts.ts';
import { noneReachable } from '../../client/many-nodes.ts';
import type { RegionMove } from '../../client/move-changes.ts';
import { fetchDrains } from '../../client/moves.ts';
import { NodeError } from '../../client/node-error.ts';
import { untilPassing } from '../../drains/until-passing.ts';
import type { Io } from '../../io.ts';
import { applyToNodes } from '../../terminal/change.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { drainOf, type FollowedMove, notComplete, notSafe, returnOf } from '../../terminal/follow-move.ts';
import { warn } from '../../terminal/node-flags.ts';
import { nodesOf } from '../../terminal/node-selection.ts';
import { overrideNotes } from '../../terminal/override-notes.ts';
import { plain } from '../../terminal/table.ts';
import { changedAnswerLines, type MoveFlags, moveReason, moveRegionOnNodes } from './region-drain.ts';

type Action = RegionMove['action'];
type HostResult = Answer<typeof drainHost>;

const obstaclesShownMax = 10;

export async function moveTarget(io: Io, action: Action, target: string, flags: MoveFlags): Promise<void> {
  const reason = moveReason(action, flags);
  const clients = await nodesOf(io, flags);
  const address = parseTarget(target);
  const name = address === undefined ? target : targetText(address.address, address.port);
  const scope: WaitScope = { ...(address ?? (await agentOrRegion(clients, action, name, flags))), services: flags.service };
  const undrain = shellCommand`opengslb undrain ${name} ${{ service: flags.service?.join() }}`;
  const followed = action === 'drain' ? drainOf(scope, undrain) : returnOf(scope);
  if ('region' in scope) {
    await moveRegionOnNodes(io, action, name, flags, { clients, followed });
    if (action === 'drain' && !flags.wait && !flags.dryRun && flags.service === undefined) await warnOfRest(io, clients, scope);
    return;
  }
  if (flags.over !== undefined)
    throw new CommandFailure(`--over is for regions, and ${name} is none`, exitCodes.usage, 'leave it out: servers move at once');
  const isWholeReturn = action === 'undrain' && flags.wait && !flags.dryRun && flags.service === undefined;
  if (isWholeReturn && 'host' in scope) await untilPassing(io, clients, scope.host, flags);
  const result = await moveHost(io, { action, host: name, reason }, flags, clients, followed);
  // A wait has judged all overwatches.
  if (result === undefined || flags.wait) return;
  if (action === 'undrain') return reportUndrain(io, result);
  if (flags.service === undefined) await warnOfRest(io, clients, scope);
  reportDrain(io, result, 'agent' in scope && flags.service === undefined);
}

/** The drain has applied, whether or not the hosts can be read. A wait reports the same. */
async function warnOfRest(io: Io, clients: readonly NodeClient[], scope: WaitScope): Promise<void> {
  if ('host' in scope || ('port' in scope && scope.port != null)) return;
  const query = 'address' in scope ? { addresses: scope.address } : { ...scope, addresses: undefined, services: undefined };
  const read = async (client: NodeClient): Promise<readonly string[]> => {
    const hosts = await fetchHosts(client);
    const isHost = hosts.some(({ name }) => 'region' in scope && name === scope.region);
    // The status of a drain visits all names, which only a host that it may cover in part is worth.
    if (!isHost && hosts.every(({ addresses }) => addresses.length <= 1)) return [];
    const { rest_of_hosts: rests, findings } = await client.call(getDrainStatus, { query });
    const obstacles = findings.filter(({ effect }) => isHost && effect === 'fails');
    return [...rests.map(restOfHostText), ...obstacles.map((each) => `${findingText(each)}; ${each.remedy}`)];
  };
  for (const text of await Promise.any(clients.map(read)).catch(() => [])) warn(io, text);
}

/** The first node that knows the name decides, so that one in a lost region delays nothing. */
async function agentOrRegion(clients: readonly NodeClient[], action: Action, name: string, { over }: MoveFlags): Promise<WaitScope> {
  const kinds = await Promise.any(clients.map(async (client) => ({ client, ...(await kindsOf(client, name)) }))).catch(
    ({ errors }: AggregateError) => {
      const final = errors.find((error) => !(error instanceof NodeError) || error.kind === 'rejected');
      throw final ?? noneReachable(errors);
    },
  );
  const needsRegion = kinds.isRegion && over !== undefined;
  if (kinds.addresses !== undefined && !needsRegion) return { host: name, addresses: kinds.addresses };
  if (!kinds.isRegion) return { agent: name };
  if (!kinds.isAgent) return { region: name };
  // The region only goes by the name of the agent's host.
  if ((await fetchHosts(kinds.client)).some((host) => host.name === name && host.region !== undefined))
    return needsRegion ? { region: name } : { agent: name };
  const ofCluster = await scopeOfCluster(kinds.client, action, name);
  if (ofCluster !== undefined) return ofCluster;
  const remedy = `use "${shellCommand`opengslb regions ${action} ${name}`}" for the region, or an address of the host`;
  throw new CommandFailure(`${plain(name)} is both a region and an agent`, exitCodes.usage, plain(remedy));
}

/** A Kubernetes cluster has the name of its region by default. Undefined: the agent is none. */
async function scopeOfCluster(client: NodeClient, action: Action, name: string): Promise<WaitScope | undefined> {
  const { agents } = await client.call(listAgents);
  const agent = agents.some(({ agent_id: id }) => id === name) ? await client.call(getAgent, { params: { id: name } }) : undefined;
  if (agent?.cluster === undefined) return undefined;
  if (action === 'undrain' && agent.cordon != null) return { agent: name };
  if (action === 'undrain' || agents.every(({ agent_id: id, region }) => (id === name) === (region === name))) return { region: name };
  const remedy = `use "${shellCommand`opengslb regions drain ${name}`}" for the whole region, or "${shellCommand`opengslb agents cordon ${name} --reason TEXT`}" for the cluster`;
  throw new CommandFailure(`${plain(name)} is both a region and one of its clusters`, exitCodes.usage, plain(remedy));
}

interface Kinds {
  readonly isRegion: boolean;
  readonly isAgent: boolean;
  /** Set if the node takes it for the name of a host. */
  readonly addresses?: readonly string[] | undefined;
}

/** Throws if it is none of them. */
async function kindsOf(client: NodeClient, name: string): Promise<Kinds> {
  const [{ items: regions }, drains, host] = await Promise.all([
    fetchItems(client, 'region'),
    fetchDrains(client),
    client.call(getHostDrain, { params: { host: name } }).catch((error: unknown) => {
      if (error instanceof NodeError && (error.reason === 'unknown-agent' || error.reason === 'unknown-server')) return error;
      throw error;
    }),
  ]);
  const isRegion = drains.some(({ region }) => region === name) || regions.some((region) => region.name === name);
  if (!(host instanceof NodeError)) return { isRegion, isAgent: !host.host_addresses, addresses: host.host_addresses };
  if (isRegion) return { isRegion, isAgent: false };
  const remedy =
    host.reason === 'unknown-server'
      ? `for this name alone, add ${shellCommand`--service ${name}`} to an address, host or region`
      : 'list the targets with "opengslb hosts list", "opengslb servers list", "opengslb agents list" and "opengslb regions list"';
  throw new CommandFailure(plain(host.message), exitCodes.failed, plain(remedy));
}

interface HostMove {
  readonly action: Action;
  readonly host: string;
  readonly reason: string | undefined;
}

/** Returns the response of the node that changed most; undefined for a dry run. */
async function moveHost(
  io: Io,
  { action, host, reason }: HostMove,
  flags: MoveFlags,
  clients: readonly NodeClient[],
  followed: FollowedMove,
): Promise<HostResult | undefined> {
  const { service: services, expiresIn } = flags;
  const [params, query] = [{ host }, { force: yes(flags.force) }];
  const start = { params, query, body: { services: services && [...services], reason: reason as string, expires_in: expiresIn } };
  const end = { params, query: { ...query, services: services?.join(), reason } };
  const fields: { host?: Omit<HostResult, 'change' | 'repeated'> } = {};
  let result: HostResult | undefined;
  await applyToNodes(io, flags, {
    clients,
    summary: { fields },
    apply: async (client, key) => {
      const moved = await (action === 'drain' ? client.call(drainHost, { ...start, key }) : client.call(undrainHost, { ...end, key }));
      const { change: _change, repeated: _repeated, ...shown } = moved;
      if (result === undefined || (moved.ended?.length ?? 0) > (result.ended?.length ?? 0)) [result, fields.host] = [moved, shown];
      return action === 'drain' ? drainedText(moved, expiresIn) : undrainedText(moved);
    },
    preview: (client) => (action === 'drain' ? client.preview(drainHost, start) : client.preview(undrainHost, end)),
    previewText: (preview) =>
      [`${action} of ${plain(host)}: ${counted(preview.changed_names, 'changed answer')}`, ...changedAnswerLines(preview)].join('\n'),
    ...(action === 'undrain' && { notes: overrideNotes }),
    failedText: action === 'drain' ? notSafe : notComplete,
    follow: async () => followed,
  });
  return result;
}

function drainedText({ repeated, change, services }: HostResult, expiresIn: string | undefined): string {
  const names = services.count === 0 ? 'no name yet' : `${counted(services.count, 'name')}: ${namesText(services)}`;
  return `${repeated || change === undefined ? 'already ' : ''}drained${expiresIn === undefined ? '' : ` for ${expiresIn},`} for ${names}`;
}

function undrainedText({ repeated, ended = [], obstacles }: HostResult): string {
  const done = ended.length === 0 && !repeated ? 'no drain to end' : `${repeated ? 'already ' : ''}undrained`;
  return `${done}${ended.length === 0 ? '' : `: ${namesText({ count: ended.length, names: ended })}`}${obstacles.length === 0 ? '' : '; still held'}`;
}

/** `isWhole`: whether no name was meant to keep the host. */
function reportDrain(io: Io, { host, addresses, not_drained: others, without_other_server: alone }: HostResult, isWhole: boolean): void {
  if (alone.count > 0) warn(io, `${host} is still answered for ${namesText(alone)}, because no other server is healthy`);
  if (others.count === 0) return;
  const message = `${addresses.join(', ')} is not drained for ${counted(others.count, 'name')}: ${namesText(others)}`;
  const remedy = `to stop the machine, run "${shellCommand`opengslb drain ${addresses.length === 1 ? addresses : 'ADDRESS'} --reason TEXT --wait`}"`;
  if (isWhole) throw new CommandFailure(plain(`${host} is drained, but ${message}`), exitCodes.failed, plain(remedy));
  warn(io, `${message}; ${remedy}`);
}

function reportUndrain(io: Io, { host, ended = [], repeated, obstacles }: HostResult): void {
  for (const obstacle of obstacles.slice(0, obstaclesShownMax)) warn(io, `${obstacle.text}. To end that: ${obstacle.remedy}`);
  if (obstacles.length > obstaclesShownMax) warn(io, 'there is more; --json lists it');
  const remedy = 'follow the notes above';
  if (obstacles.length > 0 && ended.length === 0 && !repeated)
    throw new CommandFailure(`this command ends nothing that keeps ${plain(host)} out of DNS`, exitCodes.failed, remedy);
}
