/**
 * Problems of servers that fail in part. The first row that applies decides, so a server has one of them:
 *
 *     the server                                                                    code
 *     fails the requests of its clients, by its access log                          server-errors (`request-rules.ts`)
 *     is held as an outlier                                                         server-outlier
 *     belongs to a name whose servers have a common cause                           service-overloaded
 *     has failed no check since its last hold ended                                 none
 *     became unhealthy twice in ten minutes, or has another pattern that goes on    server-flapping
 *
 * One ill host may have hundreds of names, so an address is one problem. No command is more than `explain`: the other servers may lack
 * the capacity for a drain, and the end of a hold sends clients to the outlier. So only the remedy offers that end, for after the repair.
 */

import { shellCommand } from '../../../base/shell-command.ts';
import type { CommonCause, Comparison, Outlier, ServerRecord } from '../../../events/health/outliers.ts';
import { evidenceIn, recentRemovals, removalsMs } from '../../decision/evidence.ts';
import { outlierText, repairCommand, resultsText, spanText } from '../../explain/outliers.ts';
import { checkIntervalMsOf } from '../../health/check-settings.ts';
import { healthOf } from '../../health/health.ts';
import { outlierOf, stayOf } from '../../outliers/comparisons.ts';
import { detectsOutliers, isInUse } from '../../outliers/server-records.ts';
import { endpointText } from '../../servers/endpoint.ts';
import { type Server, serverOf } from '../../servers/registry.ts';
import type { Causes } from '../../situation/causes.ts';
import { serviceFailuresOf } from '../../situation/failed-servers.ts';
import { isReceived } from '../../situation/service.ts';
import type { State } from '../../state.ts';
import type { Description, Occurrence, Rule } from '../rule.ts';
import type { ServiceProblem } from '../service-problems.ts';
import type { Severity } from '../severities.ts';
import { counted, firstThree } from '../words.ts';

/** A failure counts as present for this time. */
const recentMs = 60_000;

const flappingRemedy = 'Find out why the server fails repeatedly, such as a crash loop or packet loss.';

/** These explain why many servers fail now and then, so they are listed before those failures. */
export const partialFailureRules = {
  'service-overloaded': {
    meaning:
      'All servers of a name fail in part or are slow, so no removal helps. Critical while requests fail or take seconds, unless they pass for a peer',
    severities: ['warning', 'critical'],
    graceMs: 0,
    isCommon: true,
    isOfName: true,
    remedy: 'Add capacity, reduce the load, or repair what the servers have in common. Drain nothing: the others would get more load.',
    runbook: 'runbooks/partial-failures.md#service-overloaded',
    find: ({ state, causes, delays = [] }) =>
      [...state.comparisons.values()].flatMap((comparison) => overloadOf(state, comparison, causes, delays.length > 0) ?? []),
  },
  'server-outlier': {
    meaning: 'A server fails in part or is slow, and other servers of its name are clearly better. The text says if it is not ejected',
    severities: ['warning'],
    graceMs: 0,
    isCommon: true,
    remedy: 'Repair the server. It returns by itself when its checks have passed for some minutes.',
    runbook: 'runbooks/partial-failures.md#server-outlier',
    find: ({ state }) => byAddress(heldIn(state), (held, names) => describeOutlier(state, held, names)),
  },
} satisfies Record<string, Rule>;

export const flappingRules = {
  'server-flapping': {
    meaning: 'A server became unhealthy twice in ten minutes, or fails checks again and again, and clients receive it in between',
    severities: ['warning'],
    graceMs: 0,
    isCommon: true,
    remedy: flappingRemedy,
    runbook: 'runbooks/partial-failures.md#server-flapping',
    find: ({ state }) => byAddress(flappingIn(state), (record, names) => describeFlapping(state, record, names)),
  },
} satisfies Record<string, Rule>;

/** For the page of a service. They have codes of their own, so `rankings.ts` omits them. The worst first. */
export function comparisonProblems(state: State, service: string, causes: Pick<Causes, 'compared'>): readonly ServiceProblem[] {
  const comparison = state.comparisons.get(service);
  if (comparison === undefined) return [];
  const { outliers } = comparison;
  const overload = overloadOf(state, comparison, causes);
  const problems: ServiceProblem[] = [];
  if (overload !== undefined) problems.push({ severity: overload.severity, text: overload.describe().text });
  const addresses = firstThree(outliers.map(({ address }) => address));
  if (outliers.length > 0)
    problems.push({ severity: 'warning', text: `${addresses} ${outliers.length === 1 ? 'is an outlier' : 'are outliers'}` });
  return problems;
}

function overloadOf(
  state: State,
  { service, common, views }: Comparison,
  { compared }: Pick<Causes, 'compared'>,
  isBusy = false,
): (Occurrence & { readonly severity: Severity; describe(): Description }) | undefined {
  if (common === null) return undefined;
  // Servers that have all failed are not overloaded, and their causes report the outage.
  if (serviceFailuresOf(state, service)?.counted.every(({ kind }) => kind === 'failed')) return undefined;
  const terms = { subject: service, since: common.since, names: [service], topic: `overload ${service}` };
  if (compared.get(service)?.isWellForPeers)
    return { ...terms, severity: 'warning', graceMs: Infinity, describe: () => describeBadPath(service, common) };
  const isSevere = common.severeAt !== null && common.severeAt > state.at - recentMs;
  // A busy overwatch measures its own delays too, so mere slowness then proves nothing about clients.
  const graceMs = isBusy && !isSevere && common.results.failed + common.results.shedding === 0 ? Infinity : undefined;
  return { ...terms, severity: isSevere ? 'critical' : 'warning', graceMs, describe: () => describeOverload(service, common, views) };
}

function describeBadPath(service: string, { results }: CommonCause): Description {
  return {
    title: `The servers of ${service} fail in part, but not for peers`,
    text: `its servers ${resultsText(results)} of this overwatch, but pass those of a peer`,
    remedy: 'Examine the network between this overwatch and the servers. Drain nothing: the servers may work.',
    command: shellCommand`opengslb explain ${service}`,
  };
}

function describeOverload(service: string, { results }: CommonCause, views: Comparison['views']): Description {
  const { servers, shedding, failed, slow } = results;
  const kept = [...new Set(views.flatMap((view) => view.kept))];
  const evidence = [
    ...(failed + slow === 0 ? [] : [resultsText(results)]),
    ...(shedding === 0 ? [] : [`the agents of ${counted(shedding, 'server')} report load, errors or timeouts`]),
  ];
  const subject = servers === 1 ? 'its only responding server is' : `${servers} servers are`;
  const keeps = kept.length === 0 ? '' : `; kept in the answers, also while checks fail: ${firstThree(kept)}`;
  return {
    title: `${service} is overloaded, or all its servers fail in part`,
    text: `${subject} overloaded or ill, and no other can take the clients: ${evidence.join(', and ')}${keeps}`,
    command: shellCommand`opengslb explain ${service}`,
  };
}

/** One occurrence for each address, which its first item describes. `names`: the words for the services to which that applies. */
function byAddress<
  T extends Pick<Held, 'address' | 'service'> & {
    readonly since: number | undefined;
    readonly stay?: Held['stay'];
    readonly isPast?: boolean;
  },
>(items: readonly T[], describe: (first: T, names: string) => Description): readonly Occurrence[] {
  return Array.from(
    Map.groupBy(items, ({ address }) => address),
    ([address, own]) => {
      const first = own[0] as T;
      return {
        subject: `server ${address}`,
        since: first.since,
        names: [...new Set(own.map(({ service }) => service))],
        addresses: [address],
        graceMs: own.every(({ isPast }) => isPast) ? Infinity : undefined,
        describe() {
          const others = new Set(own.flatMap(({ stay, service }) => (stay?.reason === first.stay?.reason ? service : []))).size - 1;
          return describe(first, others === 0 ? first.service : `${first.service} and ${counted(others, 'more name')}`);
        },
      };
    },
  );
}

interface Held extends Outlier {
  readonly service: string;
  readonly comparison: Comparison;
  readonly stay: ReturnType<typeof stayOf>;
}

/** Those that are not ejected come first, because their clients fail. */
function heldIn({ comparisons }: State): readonly Held[] {
  const held = [...comparisons.values()].flatMap((comparison) =>
    comparison.outliers.map((each) => ({ ...each, service: comparison.service, comparison, stay: stayOf(comparison, each.address) })),
  );
  return held
    .filter(({ requests }) => requests === undefined)
    .sort((a, b) => Number(a.stay === undefined) - Number(b.stay === undefined) || a.since - b.since);
}

const stayRemedies = {
  manual: 'Repair the server. If it is the primary and a standby is ready for its clients, move them with "opengslb failover".',
  other: 'Repair the server, or add servers that can take its clients.',
};

/** Undefined: no command ends the hold, so the remedy of the rule applies. */
export function holdRemedy(state: State, { service, address }: Pick<Held, 'service' | 'address'>, repair: string): string | undefined {
  const command = repairCommand(state, service, address);
  return command && `${repair} After the repair, you can end its hold with "${command}".`;
}

function describeOutlier(state: State, held: Held, names: string): Description {
  const { address, service, comparison, stay } = held;
  return {
    title: `${address} fails some requests for ${names}, or is slow`,
    text: `for ${names}, it is ${outlierText(state, comparison, held)}`,
    remedy:
      stay === undefined
        ? holdRemedy(state, held, 'Repair the server.')
        : stayRemedies[stay.reason === 'manual-failback' ? 'manual' : 'other'],
    command: shellCommand`opengslb explain ${service}`,
  };
}

interface Flapping extends ServerRecord {
  readonly since: number | undefined;
  /** A server counts as flapping for minutes after its last failure, which harms no visitor now. */
  readonly isPast: boolean;
}

/** Implements the table above. */
function flappingIn(state: State): readonly Flapping[] {
  const flapping = [...state.serverRecords].flatMap(([service, records]) => {
    const comparison = state.comparisons.get(service);
    if (comparison?.common || comparison?.uplink) return [];
    return [...records.values()].filter((record) => {
      const { address, port, results, removals } = record;
      if ((results.length === 0 && removals.length < 2) || outlierOf(state, service, address) !== undefined) return false;
      const { pattern, lastBadAt } = evidenceIn(record, state.at);
      const goesOn = recentRemovals(record, state.at).length >= 2 || lastBadAt > state.at - recentMs;
      const endedAt = comparison?.former.find((each) => each.address === address)?.endedAt ?? 0;
      if (pattern === undefined || !goesOn || Math.max(lastBadAt, removals.at(-1) ?? 0) <= endedAt) return false;
      const server = serverOf(state.registry, service, address, port);
      return server !== undefined && isInUse(state, server);
    });
  });
  return flapping.map((record) => {
    const removals = recentRemovals(record, state.at);
    const server = serverOf(state.registry, record.service, record.address, record.port) as Server;
    const quietMs = removals.length < 2 ? recentMs : 4 * checkIntervalMsOf(state, server);
    return { ...record, since: removals[0], isPast: evidenceIn(record, state.at).lastBadAt <= state.at - quietMs };
  });
}

function describeFlapping(state: State, record: Flapping, names: string): Description {
  const { service, address, port, isPast } = record;
  const removals = recentRemovals(record, state.at);
  const evidence = evidenceIn(record, state.at);
  const found =
    removals.length >= 2
      ? `became unhealthy ${removals.length} times in ${spanText(removalsMs)}`
      : `${resultsText(evidence)} in ${spanText(evidence.spanMs)}`;
  const isOut = healthOf(state.health, service, address, port)?.status === 'unhealthy';
  const isOptedOut = state.configuration?.domains.get(service)?.outlier_detection === false;
  const setting = `"outlier_detection: false" of ${isOptedOut ? service : 'overwatch.validation'}`;
  const isOff = !detectsOutliers(state.configuration, service);
  const advice = `To keep such a server out of the answers, remove ${setting}.`;
  return {
    title: `${address} fails again and again for ${names}`,
    text: `for ${names}, ${endpointText(address, port)} ${found}${isOff ? `; it returns each time, because of ${setting}` : ''}`,
    effect: isPast || isOut || !isReceived(state, service, address) ? undefined : 'Visitors are served there only between its failures.',
    remedy: isOff ? `${flappingRemedy} ${advice}` : undefined,
    command: shellCommand`opengslb explain ${service}`,
  };
}
