/**
 * `opengslb status`: shows what is wrong on all nodes of a context, then their services; with `--all`, the differences between them.
 */

import type { Command } from 'commander';
import { servedAddressesText, servedTtlText } from '../../../history/shapes/served-text.ts';
import { type HostOf, withHosts } from '../../../projections/hosts/host-labels.ts';
import { severities } from '../../../projections/problems/severities.ts';
import { counted, firstOf } from '../../../projections/problems/words.ts';
import { answerLine, unavailableText } from '../../client/answer-text.ts';
import type { NodeClient } from '../../client/client.ts';
import { type NodeOutcome, noneReachable, requestEach } from '../../client/many-nodes.ts';
import { activeMonitors } from '../../client/monitors.ts';
import { fetchMoves, type Moves } from '../../client/moves.ts';
import { type Families, fetchReadyState, fetchVersion } from '../../client/node-api.ts';
import { NodeError } from '../../client/node-error.ts';
import { fetchSomeServices, fetchStatus, type NodeStatus, type SomeServices } from '../../client/node-status.ts';
import { problemsOfMonitors } from '../../client/problems/monitor-problems.ts';
import { fetchOtherOverwatches } from '../../client/problems/peer-problems.ts';
import {
  countLines,
  fetchProblems,
  isLine,
  type NodeProblems,
  problemFields,
  problemJson,
  problemsOfNodes,
  rankOf,
  type SeenProblem,
  unreachable,
} from '../../client/problems/problems.ts';
import { selectedAdvice, selectedCommand, selectedSentence } from '../../contexts/selected-advice.ts';
import { fetchHostOf, noHosts } from '../../hosts/named-hosts.ts';
import type { Io } from '../../io.ts';
import { style } from '../../terminal/colours.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { addressDrainLines, drainLines, freezeLines, shiftLines } from '../../terminal/move-rows.ts';
import { commandWith, type NodeFlags, printJson, withNodeFlags } from '../../terminal/node-flags.ts';
import { nodesOf } from '../../terminal/node-selection.ts';
import { overrideRows } from '../../terminal/override-rows.ts';
import { problemLines, problemsShown, runbookLines } from '../../terminal/problem-lines.ts';
import { remedyOf } from '../../terminal/remedies.ts';
import { filledColumns, momentOf, plain } from '../../terminal/table.ts';
import { monitorRows } from './monitors.ts';
import { failIfCritical, failIfUnavailable, statusOfAll, unavailableRemedy } from './status-all.ts';
import { headlineLines, linesOfOthers, type Overwatches, summaryLine } from './status-summary.ts';

interface StatusFlags extends NodeFlags {
  readonly all?: true;
}

interface NodeView extends NodeProblems {
  readonly status: NodeStatus;
  readonly moves: Moves;
  readonly client: NodeClient;
  /** The number of all services. Without `--json`, `status` may have only the first ones. */
  readonly total: number;
}

export function statusCommand(io: Io): Command {
  const examples = ['opengslb status', 'opengslb status --all --context production'];
  return withNodeFlags(commandWith('status', 'Show problems, and what clients get', ...examples))
    .option('--all', 'comparison of all nodes and their peers; exit code 4 if they differ')
    .action((flags: StatusFlags) =>
      showStatus(io, flags).catch((error: unknown) => {
        if (error instanceof NodeError && error.kind === 'unreachable') throw unreachableFailure(error);
        if (!(error instanceof CommandFailure) || error.remedy === undefined) throw error;
        throw new CommandFailure(error.message, error.exitCode, selectedSentence(error.remedy, flags));
      }),
    );
}

function unreachableFailure(error: NodeError): CommandFailure {
  const remedy = [remedyOf(error), ...runbookLines('docs/runbooks/node-down.md')].join('\n  ');
  return new CommandFailure(error.message, exitCodes.unreachable, remedy);
}

async function showStatus(io: Io, flags: StatusFlags): Promise<void> {
  if (flags.all) return statusOfAll(io, flags);
  const nodes = await nodesOf(io, flags);
  // The first response decides, so that an unreachable node delays the status only once.
  const isMonitor = await Promise.any(nodes.map(fetchVersion)).then(
    ({ mode }) => mode === 'monitor',
    () => false,
  );
  return isMonitor ? statusOfMonitors(io, nodes, flags) : statusOfNodes(io, nodes, flags);
}

/** Exit code 3 before 1: without all nodes, the status of the services is incomplete. */
async function statusOfNodes(io: Io, clients: readonly NodeClient[], flags: StatusFlags): Promise<void> {
  const outcomes = await requestEach(clients, async (client): Promise<NodeView> => {
    const some = flags.json ? undefined : fetchSomeServices(client, { limit: servicesShown, answers: true });
    const ofStatus = fetchStatus(
      client,
      some?.then(({ services }) => services),
    );
    const [status, listed, moves] = await Promise.all([ofStatus, fetchProblems(client), fetchMoves(client)]);
    const total = (await some)?.total ?? status.services.length;
    return { ...listed, status, moves, client, total };
  });
  const [first, ...others] = outcomes.flatMap((outcome) => (outcome.ok ? [outcome.value] : []));
  const errors = outcomes.flatMap((outcome) => (outcome.ok ? [] : [outcome.error]));
  if (first === undefined) throw errors.find(({ kind }) => kind === 'rejected') ?? noneReachable(errors);
  const nodes = [first, ...others] as const;
  const listings = [...nodes, ...errors.map(unreachable)];
  const lines = problemsOfNodes(listings, isLine);
  const unavailable = outcomes.flatMap((outcome) => nodeProblem(outcome.ok ? { ...outcome, value: outcome.value.status } : outcome) ?? []);
  if (flags.json) {
    const shown = nodes.map(({ status: { endpoint, node, ready, version, position, logBegins } }) => ({
      endpoint,
      node,
      ready,
      version,
      position,
      logBegins,
    }));
    printJson(io, {
      ...first.status,
      ...first.moves,
      unavailable,
      ...problemFields(
        problemsOfNodes(listings).map((problem) => selectedAdvice(problem, flags)),
        nodes,
      ),
      nodes: shown,
    });
  } else {
    const problems = problemsOfNodes(nodes, ({ cause, service }) => cause === undefined && !service?.only_drained);
    const [services, hostOf] = await Promise.all([servicesFor(first, problems), fetchHostOf(flags, first.client)]);
    const responding = nodes.map(({ client }) => client);
    const counts = { ready: clients.length - unavailable.length, count: clients.length };
    const overwatches = { nodes, ...counts, others: await fetchOtherOverwatches(responding) };
    io.stdout.write(statusText(overwatches, lines, namesText(services, problems, hostOf, flags), hostOf, flags));
    // Only a terminal gets these lines, because cron mails all of standard error.
    if (io.stderr.isTTY) for (const line of nodes.flatMap(({ status }) => reachLines(status))) io.stderr.write(`${line}\n`);
  }
  failIfUnavailable(unavailable.length, clients.length, unavailableRemedy(nodes, errors.length));
  failIfCritical(lines, nodes);
}

async function statusOfMonitors(io: Io, nodes: readonly NodeClient[], flags: StatusFlags): Promise<void> {
  const [{ client, shown }, readiness, lists] = await Promise.all([
    activeMonitors(nodes),
    requestEach(nodes, fetchReadyState),
    requestEach(nodes, fetchProblems),
  ]);
  const unavailable = readiness.flatMap((outcome) => nodeProblem(outcome) ?? []);
  const problems = problemsOfMonitors(lists, readiness).map((problem) => selectedAdvice(problem, flags));
  if (flags.json) printJson(io, { endpoint: client.endpoint, ...shown, unavailable, problems: problems.map(problemJson) });
  else {
    const lines = unavailable.map(({ endpoint, problem }) => style.bad(`${endpoint}: ${plain(problem)}`));
    lines.push(...problems.flatMap((problem) => problemLines(problem, nodes.length)));
    io.stdout.write(`${[`monitor node at ${client.endpoint}`, ...lines, '', monitorRows(shown)].join('\n')}\n`);
  }
  failIfUnavailable(unavailable.length, nodes.length);
}

interface NodeProblem {
  readonly endpoint: string;
  /** Why the node does not serve. */
  readonly problem: string;
}

/** Undefined: the node is ready. */
function nodeProblem(outcome: NodeOutcome<Pick<NodeStatus, 'ready'> & { readonly message?: string | undefined }>): NodeProblem | undefined {
  const { endpoint } = outcome;
  if (!outcome.ok) return { endpoint, problem: outcome.error.message };
  return outcome.value.ready ? undefined : { endpoint, problem: `not ready: ${outcome.value.message ?? 'no reason given'}` };
}

/** Longer lists are for `--json`: the status fits on a screen. */
const servicesShown = 20;

/** Those that `serviceRows` may show. If the node fails between its responses, its problems are shown without them. */
async function servicesFor({ client, status, total }: NodeView, problems: readonly SeenProblem[]): Promise<SomeServices> {
  if (status.services.length === total) return { services: status.services, total };
  const subjects = new Set(problems.map(({ subject }) => subject).filter((subject) => /^[\w*.-]+$/.test(subject)));
  if (subjects.size === 0) return { services: [], total };
  // More than are shown, because a subject may also be a zone or a name that only another node has.
  return fetchSomeServices(client, { names: [...subjects].slice(0, 2 * servicesShown).join() }).catch((error: unknown) => {
    if (!(error instanceof NodeError)) throw error;
    return { services: [], total };
  });
}

/** What is wrong comes first, then the services, and last the details of the nodes. */
function statusText(
  overwatches: Overwatches & { readonly nodes: readonly [NodeView, ...NodeView[]] },
  own: readonly SeenProblem[],
  names: string,
  hostOf: HostOf,
  flags: StatusFlags,
): string {
  const nodes: readonly [NodeView, ...NodeView[]] = overwatches.nodes;
  const [{ status, moves }] = nodes;
  const { drains, shifts, freezes = [], address_drains: ofAddresses = [] } = moves;
  const { agents, leases } = status;
  const overrides = nodes.flatMap((node, index) => node.status.overrides.filter(({ only_this_node: isLocal }) => index === 0 || isLocal));
  const lines = [...own, ...linesOfOthers(overwatches)].sort((a, b) => rankOf(a) - rankOf(b));
  const readNodes = (line: SeenProblem) => nodes.length + (own.includes(line) ? 0 : overwatches.others.read.length);
  const parts = [...headlineLines(overwatches, hostOf), summaryLine(lines, overwatches)];
  parts.push(...drainLines(drains), ...addressDrainLines(ofAddresses, hostOf), ...shiftLines(shifts), ...freezeLines(freezes), '');
  for (const problem of lines.slice(0, problemsShown)) parts.push(...problemLines(selectedAdvice(problem, flags), readNodes(problem)));
  const more = countLines(lines.slice(problemsShown), nodes, ...severities);
  const [asJson, ofServices] = ['opengslb status --json', 'opengslb state'].map((command) => selectedCommand(command, flags));
  if (more > 0) parts.push(`${counted(more, 'more problem')}: ${asJson}, or ${ofServices} for all names`);
  if (lines.length > 0) parts.push('');
  parts.push(names, '', overrides.length === 0 ? 'no overrides' : overrideRows(overrides, hostOf));
  const trusted = agents.filter(({ status: agentStatus }) => agentStatus !== 'revoked');
  if (trusted.length > 0) parts.push('', agentsText(trusted));
  parts.push('', ...nodes.map((node) => nodeLine(node.status)), ...leases.map(leaseLine));
  return `${parts.join('\n')}\n`;
}

function namesText(services: SomeServices, problems: readonly SeenProblem[], hostOf: HostOf, flags: StatusFlags): string {
  if (services.total === 0) return `no names; add one with: ${selectedCommand('opengslb add URL ADDRESS...', flags)}`;
  return serviceRows(services, problems, hostOf);
}

/** Of many services, only those with problems. */
export function serviceRows({ services, total }: SomeServices, problems: readonly SeenProblem[], hostOf = noHosts): string {
  const ranks = new Map(problems.map(({ subject }, rank) => [subject, rank]));
  const placeOf = ({ name }: { readonly name: string }) => ranks.get(name) ?? problems.length;
  const inOrder = [...services].sort((a, b) => placeOf(a) - placeOf(b));
  const shown = total <= servicesShown ? inOrder : inOrder.filter(({ name }) => ranks.has(name)).slice(0, servicesShown);
  // An address is also kept while it is spared, beside servers that work.
  const overloaded = new Set(problems.flatMap(({ code, subject }) => (code === 'service-overloaded' ? subject : [])));
  const rows = shown.map(
    ({
      name,
      behind,
      algorithm,
      tiers,
      nodata,
      active_fallback_cname: cname,
      servers,
      candidates,
      ttl,
      dns_names: dnsNames = [],
      kept = 0,
      ejected = 0,
      families,
      provider,
    }) => [
      name,
      behind === undefined
        ? tierText(
            kept > 0 && overloaded.has(name) ? { A: 'overloaded' } : tiers,
            provider ? 'no server' : unavailableText(nodata),
            provider ? undefined : cname,
          )
        : proxiedText(tiers, behind),
      algorithm,
      provider ? servedTtlText(provider) : `${ttl} s`,
      String(servers),
      Object.entries({ ...candidates, healthy: candidates.healthy - kept - ejected, kept, ejected })
        .filter(([, count]) => count > 0)
        .map(([tier, count]) => `${count} ${tier}`)
        .join(', '),
      firstOf(dnsNames.map(({ name: dnsName, addresses }) => `${addresses.length} of ${plain(dnsName)}`)),
      families === undefined || total > servicesShown
        ? ''
        : plain(withHosts(provider ? servedAddressesText(provider) : answerCell(families), hostOf)),
    ],
  );
  const hidden = total - shown.length;
  return [
    ...(rows.length === 0
      ? []
      : [filledColumns(['name', 'active tier', 'algorithm', 'TTL', 'servers', 'addresses', 'from DNS names', 'clients get'], rows)]),
    ...(hidden === 0 ? [] : [`${hidden} ${rows.length === 0 ? 'names without problems' : 'more names'}`]),
  ].join('\n');
}

/** A long answer is cut between two addresses; `explain` has all of it. */
const answerCell = (families: Families): string => answerLine(families).replace(/^(?=.{81})(.{1,76}) .*/, '$1 ...');

function nodeLine(status: NodeStatus): string {
  const { endpoint, node, version, position } = status;
  return `${style.strong(plain(node ?? endpoint))} at ${endpoint}: ${readinessText(status)}, opengslb ${plain(version)}, log position ${position ?? 'unknown'}`;
}

function reachLines({ endpoint, node, logBegins }: NodeStatus): string[] {
  return logBegins === null ? [] : [`log of ${plain(node ?? endpoint)}: events since ${momentOf(logBegins)}`];
}

function leaseLine({ name, holder, own }: NodeStatus['leases'][number]): string {
  return `${plain(name)}: ${holder === null ? 'no known holder' : plain(holder)}${own ? ', this node' : ''}`;
}

/** Number of agents per status, with the names of agents that have problems, as far as they fit. An agent that left in order has none. */
function agentsText(all: NodeStatus['agents']): string {
  const agents = all.filter(({ status }) => status !== 'left');
  const healthy = agents.filter(({ status }) => status === 'healthy').length;
  const others = agents.filter(({ status }) => status !== 'healthy').map(({ agent_id: id, status }) => `${plain(id)} ${plain(status)}`);
  const unauthenticated = agents.filter(({ unauthenticated }) => unauthenticated).length;
  const cordoned = all.filter(({ cordon }) => cordon != null).map(({ agent_id: id }) => plain(id));
  const withoutUdp = agents.filter(({ udp_blocked: isBlocked }) => isBlocked === true).map(({ agent_id: id }) => plain(id));
  const health = healthy === agents.length ? style.good('all healthy') : style.odd(`${healthy} healthy: ${firstOf(others)}`);
  return [
    agents.length === 0 ? '0 agents' : `${agents.length} ${agents.length === 1 ? 'agent' : 'agents'}, ${health}`,
    ...(agents.length === all.length ? [] : [`${all.length - agents.length} left`]),
    ...(cordoned.length === 0 ? [] : [style.odd(`cordoned: ${firstOf(cordoned)}`)]),
    ...(unauthenticated === 0 ? [] : [style.odd(`${unauthenticated} unauthenticated`)]),
    ...(withoutUdp.length === 0
      ? []
      : [style.odd(`UDP blocked: ${withoutUdp.slice(0, 5).join(', ')}${withoutUdp.length > 5 ? ' ...' : ''}`)]),
  ].join('; ');
}

function readinessText({ ready, missing }: Pick<NodeStatus, 'ready' | 'missing'>): string {
  const why = missing === null ? '' : ` (${plain(missing)})`;
  if (!ready) return style.bad(`not ready${why}`);
  return why === '' ? style.good('ready') : style.odd(`ready${why}`);
}

/** The active tier; of both address families if they differ. */
function tierText(tiers: Readonly<Record<string, string | null>>, unavailable: string, cname: string | undefined): string {
  if (cname !== undefined) return style.bad(`CNAME ${plain(cname)} (fallback)`);
  const active = [...new Set(Object.values(tiers))];
  if (active.length === 0) return style.bad('no addresses');
  const textOf = (tier: string | null) => {
    if (tier === null) return style.bad(unavailable);
    return tier === 'healthy' ? style.good(tier) : style.odd(tier);
  };
  return active.map(textOf).join(', ');
}

/** Clients receive the reverse proxies, whatever the status of the servers behind them. */
function proxiedText(tiers: Readonly<Record<string, string | null>>, behind: string): string {
  const active = [...new Set(Object.values(tiers))].map((tier) => tier ?? 'no server');
  const text = `${active.join(', ') || 'no server'}, behind ${plain(behind)}`;
  return active.every((tier) => tier === 'healthy') && active.length > 0 ? style.good(text) : style.odd(text);
}
