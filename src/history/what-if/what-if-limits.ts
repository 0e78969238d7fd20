/** What recorded observations cannot tell about another policy, as sentences. The result is then an estimate in this respect. */

import { isSame } from '../../base/plain-data.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { HealthCheck } from '../../events/settings/health-check.ts';
import type { LookupTables } from '../../projections/configuration/configuration.ts';
import { activeChanges, listOfChanges } from '../../projections/configuration/runtime-changes.ts';
import { type CheckSettings, checkSettingsOf, retrySettingsOf, thresholdsOf } from '../../projections/health/check-settings.ts';
import type { Subject } from '../../projections/intent/intent.ts';
import { settingsIn } from '../../projections/intent/intent-subjects.ts';
import { subjectLabel } from '../../projections/intent/subject-label.ts';
import { detectsOutliers } from '../../projections/outliers/server-records.ts';
import { firstOf } from '../../projections/problems/words.ts';
import { endpointText } from '../../projections/servers/endpoint.ts';
import { allServers, serverOf } from '../../projections/servers/registry.ts';
import type { State } from '../../projections/state.ts';
import type { ListedServer } from './other-policy.ts';

/** `unrecorded`: servers that only the other configuration lists. */
export function limitsBetween(recorded: State, other: State, unrecorded: readonly ListedServer[]): readonly string[] {
  const [was, is] = [recorded.configuration?.configuration, other.configuration?.configuration];
  if (was === undefined || is === undefined) return [];
  return [
    ...overruledDefaults(was, is),
    ...overruledChanges(recorded, other),
    ...limitsOfChecks(recorded, other),
    ...limitsOfOutliers(recorded, other),
    ...limitsOfVotes(was, is),
    ...limitsOfAgents(recorded, was, is),
    ...limitsOfServers(unrecorded),
  ];
}

const defaultsOfChecks = {
  failure_threshold: 'failure_threshold',
  success_threshold: 'success_threshold',
  check_interval: 'interval',
  retry_interval: 'retry_interval',
  check_timeout: 'timeout',
} as const;

/** A changed default has no effect on regions and domains with a value of their own. */
function* overruledDefaults(was: Configuration, is: Configuration): Iterable<string> {
  for (const [name, own] of Object.entries(defaultsOfChecks) as [keyof typeof defaultsOfChecks, keyof HealthCheck][]) {
    if (was.overwatch.validation[name] === is.overwatch.validation[name]) continue;
    for (const section of ['regions', 'domains'] as const) {
      const names = is[section].filter(({ health_check: check }) => check?.[own] !== undefined).map((each) => each.name);
      if (names.length === 0) continue;
      yield `overwatch.validation.${name} has no effect on ${section === 'domains' ? 'names' : section} with their own ${own}: ${listed(names)}. The setting ${own} alone changes all.`;
    }
  }
}

/** Another file has no effect on what was changed at run time. */
function* overruledChanges({ configuration: was, runtimeChanges }: State, { configuration: is }: State): Iterable<string> {
  if (was === undefined || is === undefined) return;
  const isAlike = (one: LookupTables, other: LookupTables, subject: Subject) =>
    isSame(settingsIn(one, subject), settingsIn(other, subject));
  const names = listOfChanges(activeChanges(runtimeChanges))
    .filter((subject) => subject.section !== 'record' && !isAlike(was.file, is.file, subject) && isAlike(was, is, subject))
    .map(subjectLabel);
  if (names.length > 0) yield `Changes at run time take precedence over the other settings of ${listed(names)}.`;
}

function* limitsOfChecks(recorded: State, other: State): Iterable<string> {
  const [was, is] = [recorded.configuration, other.configuration];
  if (was === undefined || is === undefined) return;
  if (isValidated(is.configuration) && !isValidated(was.configuration))
    yield 'The node checked no servers, so none can fail under this policy.';
  const counts = { interval: 0, retries: 0, rechecks: 0, thresholds: 0, timeout: 0, check: 0 };
  for (const server of allServers(other.registry)) {
    const { service, address, port } = server;
    const known = serverOf(recorded.registry, service, address, port);
    if (known === undefined) continue;
    const [before, after] = [checkSettingsOf(was, known), checkSettingsOf(is, server)];
    if (before.intervalMs !== after.intervalMs) counts.interval += 1;
    const [retried, retries] = [retrySettingsOf(was, known, before.intervalMs), retrySettingsOf(is, server, after.intervalMs)];
    if (retried?.intervalMs !== retries?.intervalMs) counts.retries += 1;
    if (retried?.regionFailures !== retries?.regionFailures) counts.rechecks += 1;
    if (retried?.intervalMs !== undefined && !isSame(thresholdsOf(was, known), thresholdsOf(is, server))) counts.thresholds += 1;
    if (before.timeoutMs !== after.timeoutMs) counts.timeout += 1;
    if (!isSame(requestOf(before), requestOf(after))) counts.check += 1;
  }
  if (counts.interval > 0)
    yield `${servers(counts.interval)} would be checked at another interval. The recorded checks are used; none is added or left out.`;
  if (counts.retries > 0)
    yield `${servers(counts.retries)} would be checked with another retry_interval. The recorded checks are used, so its effect on the times is not shown.`;
  if (counts.rechecks > 0)
    yield `${servers(counts.rechecks)} would be checked with another recheck_region_after. The recorded checks are used, so its effect on the times is not shown.`;
  if (counts.thresholds > 0)
    yield `${servers(counts.thresholds)} had retries, which ended at the recorded thresholds. With a higher threshold they would continue, so a status would change sooner than shown.`;
  if (counts.timeout > 0)
    yield `${servers(counts.timeout)} would be checked with another timeout. Recorded results are used, although slow checks might have another one.`;
  if (counts.check > 0)
    yield `${servers(counts.check)} would be checked in another way. Recorded results are used, although these checks might have another one.`;
}

function* limitsOfOutliers({ configuration: was }: State, { configuration: is }: State): Iterable<string> {
  if (was === undefined || is === undefined) return;
  const names = [...is.domains.keys()].filter((name) => was.domains.has(name));
  const added = names.filter((name) => detectsOutliers(is, name) && !detectsOutliers(was, name));
  if (added.length > 0)
    yield `The recording has no closer looks for ${listed(added)}. Only scheduled checks count, so outliers are found later or not at all, and slow or late responses are not recognized.`;
  if (added.length > 0 || names.some((name) => detectsOutliers(was, name) && !detectsOutliers(is, name)))
    yield 'With another outlier_detection, servers would get another load. Their recorded results are used, and only outages count as wrong answers.';
  const asked = names.filter((name) => is.domains.get(name)?.outlier_detection && !was.domains.get(name)?.outlier_detection);
  if (asked.some((name) => !detectsOutliers(is, name)))
    yield 'outlier_detection of a name has no effect without overwatch.validation.outlier_detection.';
}

function isValidated({ overwatch }: Configuration): boolean {
  return overwatch.validation.enabled;
}

/** What a check sends and expects, without secrets: the recording has digests in their place. */
function requestOf({ intervalMs: _interval, timeoutMs: _timeout, headers: _headers, path, ...request }: CheckSettings) {
  return { ...request, path: path.split('?')[0] };
}

function* limitsOfVotes(was: Configuration, is: Configuration): Iterable<string> {
  const sitesOf = ({ overwatch }: Configuration) => (overwatch.validation.vantage_points ?? []).map(({ name }) => name);
  const missing = sitesOf(is).filter((site) => !sitesOf(was).includes(site));
  if (missing.length > 0) yield `There are no recorded votes of the vantage points ${missing.join(', ')}. Each counts as no vote.`;
}

/** The rules by which agents add and lose servers. */
function limitsOfAgents({ trust }: State, was: Configuration, is: Configuration): readonly string[] {
  const rulesOf = ({ overwatch, domains }: Configuration) => ({
    networks: overwatch.server_networks,
    removal: overwatch.stale.remove_after,
    agents: Object.entries(overwatch.agent_tokens).map(([service, terms]) => [
      service,
      typeof terms === 'string' ? {} : { ...terms, token: '' },
    ]),
    wildcards: domains.filter(({ discover }) => discover).map(({ name }) => name),
  });
  if (trust.size === 0 || isSame(rulesOf(was), rulesOf(is))) return [];
  return ['Other rules would apply to the servers of agents. Those that were added and removed are those of the recording.'];
}

const listed = (names: readonly string[]): string => firstOf(names, 5, ' and ');

function limitsOfServers(unrecorded: readonly ListedServer[]): readonly string[] {
  if (unrecorded.length === 0) return [];
  const names = unrecorded.map(({ server: { service, address, dns_name: name, port } }) => {
    return `${endpointText(address ?? name ?? '', port)} of ${service}`;
  });
  return [`${servers(unrecorded.length)} without recorded checks cannot be judged and never answer: ${listed(names)}.`];
}

function servers(count: number): string {
  return count === 1 ? '1 server' : `${count} servers`;
}
