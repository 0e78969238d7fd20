/** What agents count in access logs: the evidence for outlier detection, metrics, and the facts of logs that cannot be used. */
import { loggedNamesMax } from '../../../cluster/identity/request-fields.ts';
import { loggedNamesOf } from '../../../inputs/access-logs/logged-names.ts';
import { type AgentRequests, createRequestReports } from '../../../inputs/access-logs/server-requests.ts';
import type { Agents } from '../../../inputs/agents/agents.ts';
import { unenrolledReaders } from '../../../projections/agents/log-readers.ts';
import { healthOf } from '../../../projections/health/health.ts';
import type { WatchedLogs } from '../../../projections/outliers/passed-requests.ts';
import type { Facts } from '../../../projections/problems/facts.ts';
import { firstOf } from '../../../projections/problems/words.ts';
import type { Server } from '../../../projections/servers/registry.ts';
import type { State } from '../../../projections/state.ts';
import type { FactSources } from '../../fact-sources.ts';
import type { Node } from '../../node.ts';
import { requestMetrics } from './metrics.ts';

/** An agent that has joined needs at most this time to find every overwatch. */
const enrollmentMs = 120_000;

/** `agents` undefined: gossip is disabled. */
export function setupRequests(
  node: Pick<Node, 'engine' | 'world' | 'metrics' | 'onStop'>,
  agents: Pick<Agents, 'requests'> | undefined,
): FactSources<'unusableLogs'> & { readonly watchedLogs: () => WatchedLogs } {
  const { state, observe } = node.engine;
  const { clock } = node.world;
  const reports = createRequestReports(state, observe);
  agents?.requests.onReport((report) => {
    const { servers } = reports.add(report, clock.now());
    if (state.configuration === undefined) return;
    const { digest, names } = loggedNamesOf(state.configuration, servers);
    if (digest !== report.namesDigest) agents.requests.sendNames(report.agent, digest, names);
  });
  node.onStop(() => agents?.requests.onReport(() => {}));
  node.metrics((exposition) => requestMetrics(exposition, () => reports.current(clock.now())));
  const startedAt = clock.now();
  const readLogs = new Set<string>();
  return {
    watchedLogs: () => reports.watchedLogs(clock.now()),
    unusableLogs() {
      const now = clock.now();
      const unheard = unenrolledReaders(state).filter(({ since }) => Math.max(since, startedAt) < now - enrollmentMs);
      return [
        ...unheard.map(({ agent }) => unheardLog(agent)),
        ...reports.current(now).flatMap((each) => unusableLogsOf(state, each, readLogs)),
      ];
    },
  };
}

function unheardLog(agent: string): Facts['unusableLogs'][number] {
  const remedy = 'start that agent, and let it reach the gossip port of this overwatch, by default 7946 UDP and TCP';
  return { agent, reason: 'it has joined, but does not report to this overwatch', remedy };
}

/** `readLogs`: those that were readable at some time. Only their loss takes evidence away. */
function unusableLogsOf(state: State, { report, servers }: AgentRequests, readLogs: Set<string>): Facts['unusableLogs'] {
  const { agent, logs, names, unlogged = [] } = report;
  const { path: withPassedCheck } = logs.find(({ sign }) => sign === 'passed-check') ?? {};
  if (withPassedCheck !== undefined) {
    const reason = `${withPassedCheck}: a health check was passed to another host, so the checks cannot find a dead application here`;
    return [{ agent, reason, remedy: 'exempt the path of the health check from the requests that are passed on', isCheckPassed: true }];
  }
  // A web server that is down writes no checks, and has a problem of its own.
  const passes = ({ service, address, port }: Server) => healthOf(state.health, service, address, port)?.last.ok === true;
  const passing = [...servers.values()].flat().filter(passes);
  const found = logs.flatMap(({ path, state: own, reason, remedy }) => {
    if (own === 'read') readLogs.add(`${agent} ${path}`);
    if (own === 'read' || (own === 'no-checks' && passing.length === 0)) return [];
    const hasStopped = own === 'no-checks' || (own === 'unreadable' && readLogs.has(`${agent} ${path}`));
    return { agent, reason: `${path}: ${reason}`, remedy: remedy ?? '', ...(hasStopped && { stopped: passing }) };
  });
  const limit = (reason: string, remedy: string) => found.push({ agent, reason, remedy });
  const named = new Set(names.map(({ name }) => name));
  if (servers.size > 1 && named.has(null) && [...servers.keys()].some((name) => !named.has(name)))
    limit(
      `a log has no host names, and the host serves ${servers.size} names, so its errors are only reported`,
      'add the host name to the log format, or list the names of the site in "names" of agent.access_logs',
    );
  if (servers.size > loggedNamesMax)
    limit(`the host serves ${servers.size} names, and only the first ${loggedNamesMax} are counted`, 'serve fewer names on this host');
  const foreign = [...named].find((name) => name !== null && !servers.has(name));
  if (foreign !== undefined) limit(`a log counts for ${foreign}, which has no server on this host`, 'correct "names" in agent.access_logs');
  // Only a check over HTTP leaves a line.
  const isLogged = (server: Server) =>
    passes(server) && healthOf(state.health, server.service, server.address, server.port)?.last.status != null;
  const missing = named.has(null) ? [] : unlogged.filter((name) => servers.get(name)?.some(isLogged));
  if (missing.length === 0) return found;
  const reason = `its logs show the checks of other names, but no request for ${firstOf(missing)}`;
  const remedy =
    "add the log of that site to agent.access_logs; in Apache's vhost_combined, replace %v by %V, because %v hides each ServerAlias";
  return [...found, { agent, reason, remedy, mayBeMeant: true }];
}
