/**
 * The first start after an upgrade. It keeps the primaries of a log of release 5d6005b, which recorded none, and the checks that applied
 * untried. It reports what is different now: answers, and servers that the configuration no longer allows.
 */

import { addedServerProblem, serverNetworkProblem } from '../commands/servers/server-networks.ts';
import type { EventLog } from '../engine/log/log.ts';
import { createPublishedFold, type Listener } from '../engine/published-fold.ts';
import type { NewEvent } from '../events/event.ts';
import { firstCheckpoint, firstConfigurationApplied, mayBeFirstRelease } from '../events/first-release.ts';
import type { Logger } from '../platform/logger.ts';
import type { Family } from '../projections/answers/address-family.ts';
import { candidatesWithin } from '../projections/answers/answers.ts';
import { contestOf } from '../projections/answers/contest.ts';
import { evolvePrimaries } from '../projections/answers/failover-state.ts';
import { delaysFailback, primariesOf, type RecordedPrimary } from '../projections/answers/primaries.ts';
import { failBack } from '../projections/decision/election.ts';
import { allPendingChecks } from '../projections/health/pending-checks.ts';
import { hasAnswers } from '../projections/node/recorded-answers.ts';
import { endpointText } from '../projections/servers/endpoint.ts';
import { type Server, serverOf } from '../projections/servers/registry.ts';
import { initialState, type State } from '../projections/state.ts';

export interface UpgradeOptions {
  /** The version of this program. */
  readonly version: string;
  readonly logger: Pick<Logger, 'info' | 'warn'>;
}

/** `state`: at the end of the log. Returns the events to append before any other. */
export async function inspectUpgrade(log: EventLog, state: State, { version, logger }: UpgradeOptions): Promise<readonly NewEvent[]> {
  if (state.configuration === undefined || state.version === version) return [];
  logger.info({ from: state.version ?? '0.1.0', to: version }, 'version changed');
  const isFirstRelease = mayBeFirstRelease(state.version) && (await endsWithFirstRelease(log, state));
  const primaries = isFirstRelease && state.failoverStates.size > 0 ? await answeredPrimaries(log, state) : [];
  const upgraded = { ...state, failoverStates: new Map(state.failoverStates) };
  evolvePrimaries(upgraded, primaries);
  // After a crash, the last digest can be older than the last change.
  const { attested } = state;
  if (attested?.at === state.at && !hasAnswers(upgraded, attested.answers))
    logger.warn({ remedy: 'compare this node with the others: opengslb status --all' }, 'answers changed with this version');
  const recorded: readonly NewEvent[] = primaries.length === 0 ? [] : [{ type: 'primaries.recorded', actor, data: { primaries } }];
  return [...recorded, ...untriedChecks(state)];
}

const actor = { kind: 'system', name: 'upgrade' } as const;

/**
 * Before 0.8.0, a changed check applied at once unless the file had `guards.prove_checks`. A replay of such a log keeps the old check, and
 * that check would return a server to DNS which fails its present check.
 */
function untriedChecks({ version = '0.1.0', configuration, pendingChecks }: State): readonly NewEvent[] {
  if (!/^0\.[1-7]\./.test(version) || configuration?.configuration.guards.prove_checks === true) return [];
  return Array.from(
    Map.groupBy(allPendingChecks(pendingChecks), ({ region }) => region),
    ([region, checks]) => ({ type: 'check.forced', actor, data: { region, services: [...new Set(checks.map(({ service }) => service))] } }),
  );
}

/** Every start of a later release records its configuration again, because the defaults differ. */
async function endsWithFirstRelease(log: EventLog, { configuration }: State): Promise<boolean> {
  const position = Math.max(configuration?.position ?? 0, log.oldest.position);
  for await (const { events } of log.readStored({ from: position })) {
    const data = events.find((event) => event.position === position)?.data as Record<string, unknown>;
    return firstConfigurationApplied.matches(data) || firstCheckpoint.matches(data);
  }
  return false;
}

/**
 * Release 5d6005b had no primary apart from its answer: the answered address stayed for as long as it could be answered. So its primaries
 * follow from its last checkpoint and the candidates since then. `inspectUpgrade` checks the result against the last recorded digest.
 */
async function answeredPrimaries(log: EventLog, { checkpoint }: State): Promise<RecordedPrimary[]> {
  const state = initialState();
  const answered = new Map<string, RecordedPrimary>();
  function follow(service: string): void {
    const domain = state.configuration?.domains.get(service);
    if (domain === undefined || !delaysFailback(domain)) return void answered.delete(service);
    const contest = contestOf(state, { domain, candidates: candidatesWithin(state, service, undefined), allowed: undefined });
    const addressOf = (family: Family) => {
      const answering = contest.contenders.filter((candidate) => candidate.family === family && candidate.answers);
      const before = answering.find(({ address }) => address === answered.get(service)?.[family]);
      return before === undefined ? (answering[0]?.address ?? null) : failBack(before, answering, contest).address;
    };
    answered.set(service, { service, A: addressOf('A'), AAAA: addressOf('AAAA') });
  }
  const listener: Listener = ({ cause, services }) => {
    if ('event' in cause && cause.event.type === 'log.checkpoint') for (const each of primariesOf(state)) answered.set(each.service, each);
    services.forEach(follow);
  };
  const { foldEvents } = createPublishedFold(state, [listener]);
  for await (const events of log.readEvents(checkpoint === undefined ? {} : { from: checkpoint.position })) foldEvents(events);
  // A failback delay may have passed since the last change.
  [...answered.keys()].forEach(follow);
  return [...answered.values()].filter(({ A, AAAA }) => A !== null || AAAA !== null);
}

/** `before`: the servers of agents and of the API before the start applied its configuration. */
export function reportExcludedServers(before: readonly Server[], { configuration, registry }: State, logger: Pick<Logger, 'warn'>): void {
  if (configuration === undefined) return;
  for (const { service, address, port, source } of before) {
    const isRemoved = serverOf(registry, service, address, port) === undefined;
    const problemOf = source === 'api' ? addedServerProblem : serverNetworkProblem;
    const problem = isRemoved || source === 'api' ? problemOf(configuration, address) : undefined;
    if (problem === undefined) continue;
    const details = { service, server: endpointText(address, port), reason: problem.error, remedy: problem.remedy };
    logger.warn(details, isRemoved ? 'server removed: outside server_networks' : 'server kept outside server_networks');
  }
}
