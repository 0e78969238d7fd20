/**
 * Validates the health check settings of regions, domains, servers and backends. The rules apply to a check together with the settings
 * that it inherits. A problem is reported once: where the setting is written.
 */

import { isSame } from '../../base/plain-data.ts';
import { isStrictCheckType } from '../../base/values/check-types.ts';
import { durationMs } from '../../base/values/duration.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import { onlyOnAgents, partsMax } from '../../events/settings/health-check.ts';
import type { Region } from '../../events/settings/regions.ts';
import { partLists } from '../../events/settings/secret-paths.ts';
import {
  type AnyCheck,
  addedAddresses,
  allPartsOf,
  inheritedCheck,
  type PlacedCheck,
  partListOf,
  singleChecksOf,
} from '../../projections/health/check-parts.ts';
import { outerChecksIn } from '../../projections/health/check-settings.ts';
import { type ConfigurationPath, type ConfigurationProblem, error, warning } from './problem.ts';

/** Each `health_check` of the configuration. */
export function* configuredChecks({ regions, domains, agent }: Configuration): Iterable<PlacedCheck> {
  const outerOf = outerChecksIn({ domains });
  for (const [regionIndex, { health_check: ofRegion, servers }] of regions.entries()) {
    yield { path: ['regions', regionIndex, 'health_check'], own: ofRegion, check: ofRegion };
    for (const [serverIndex, { service, health_check: own }] of servers.entries()) {
      const path = ['regions', regionIndex, 'servers', serverIndex, 'health_check'];
      if (own !== undefined) yield { path, own, check: inheritedCheck(outerOf(ofRegion, service), own) };
    }
  }
  const ofRegions = new Map(regions.map(({ name, health_check: check }) => [name, check]));
  for (const [index, { regions: names, health_check: own }] of domains.entries()) {
    if (own === undefined) continue;
    const outer = commonSettings(names.map((name) => ofRegions.get(name) ?? {}));
    yield { path: ['domains', index, 'health_check'], own, check: inheritedCheck(outer, own) };
  }
  for (const [index, { health_check: own }] of (agent?.backends ?? []).entries()) {
    yield { path: ['agent', 'backends', index, 'health_check'], own, check: own };
  }
}

/** The check of a domain must be valid in all its regions, so it can rely only on what they have in common. */
function commonSettings([first = {}, ...others]: readonly AnyCheck[]): AnyCheck {
  return Object.fromEntries(
    Object.entries(first).filter(([name, value]) => others.every((other) => isSame(Reflect.get(other, name), value))),
  );
}

export function* healthCheckProblems(configuration: Configuration): Iterable<ConfigurationProblem> {
  yield* sharedAddresses(configuration);
  yield* blockedByMysql(configuration);
  yield* slowRetries(configuration);
  for (const configured of configuredChecks(configuration)) {
    yield* partProblems(configured);
    yield* unusedConditions(configured);
    yield* missingQuestions(configured);
    if (configured.path[0] === 'agent') yield* commandProblems(configured, configuration.mode);
  }
}

/** The check, and each part that is written there. */
function withParts({ path, own, check }: PlacedCheck): readonly PlacedCheck[] {
  const parts = partLists.some((list) => own[list] !== undefined) ? allPartsOf(check) : [];
  return [{ path, own, check }, ...parts.map((part) => ({ ...part, path: [...path, ...part.path] }))];
}

/** Errors in the settings that combine several checks. */
export function* partProblems(configured: PlacedCheck): Iterable<ConfigurationProblem> {
  for (const { path, own, check } of withParts(configured)) {
    const [list, second] = partLists.filter((each) => own[each] !== undefined);
    const { at_least: needed, of } = check;
    if (second !== undefined) yield error([...path, second], `cannot be used beside ${list}`, `keep one, or make it a part of ${list}`);
    else if (list === 'of' && needed === undefined) yield error([...path, list], 'requires at_least', 'add the number that must succeed');
    else if (own.at_least !== undefined && own.at_least > (of?.length ?? 0)) {
      const message = of === undefined ? 'requires of' : `${needed} checks can never succeed, because of lists only ${of.length}`;
      yield error([...path, 'at_least'], message, 'list at least so many checks in of');
    }
    const count = list === undefined ? 0 : singleChecksOf(check).length;
    if (count > partsMax) yield error([...path, list as string], `has ${count} checks, the maximum is ${partsMax}`, 'remove some');
  }
}

function* unusedConditions(configured: PlacedCheck): Iterable<ConfigurationProblem> {
  for (const { path, own, check } of withParts(configured)) {
    // `doubtfulCheck` reports all unused settings of these types.
    if (isStrictCheckType(own.type)) continue;
    for (const setting of ['expected_json', 'conditions'] as const) {
      if (Object.keys(own[setting] ?? {}).length === 0) continue;
      if (singleChecksOf(check).some(({ type = 'http' }) => type === 'http' || type === 'https')) continue;
      yield warning([...path, setting], 'has no effect on a check of this type', 'remove it, or use type http or https');
    }
  }
}

export function* missingQuestions(configured: PlacedCheck): Iterable<ConfigurationProblem> {
  for (const { path, own, check } of withParts(configured)) {
    if (own.type === 'dns' && singleChecksOf(check).some(({ type, query_name: name }) => type === 'dns' && name === undefined))
      yield error([...path, 'query_name'], 'type dns requires a name to query', 'add a name that the server answers, such as example.com');
  }
}

function* commandProblems(configured: PlacedCheck, mode: Configuration['mode']): Iterable<ConfigurationProblem> {
  for (const { path, own, check } of withParts(configured)) {
    const singles = singleChecksOf(check);
    if (singles[0] === check && check.type === 'command' && !check.command?.[0]) {
      yield error([...path, 'command'], 'type command requires a program', 'add command: [PROGRAM, ARGUMENT, ...]');
    }
    if (own.command === undefined) continue;
    if (mode !== 'agent') yield error([...path, 'command'], onlyOnAgents, 'move this backend to a file with mode: agent');
    else if (!singles.some(({ type }) => type === 'command')) {
      yield error([...path, 'command'], 'is not run, because the check has another type', 'add type: command');
    }
  }
}

/** An inherited value is no problem, and neither is the interval itself: it turns retries off. */
function* slowRetries(configuration: Configuration): Iterable<ConfigurationProblem> {
  const { validation } = configuration.overwatch;
  for (const { path, own, check } of configuredChecks(configuration)) {
    const interval = check.interval ?? validation.check_interval;
    if (own.retry_interval === undefined || durationMs(own.retry_interval) <= durationMs(interval)) continue;
    const message = `${own.retry_interval} is longer than the interval of ${interval}, so it has no effect on checks with that interval`;
    yield warning([...path, 'retry_interval'], message, 'shorten or remove it');
  }
}

/** One address for all servers of a region or domain would give them all the same health status. */
function* sharedAddresses({ regions, domains }: Configuration): Iterable<ConfigurationProblem> {
  for (const [index, { health_check: check }] of domains.entries()) {
    const [address] = check === undefined ? [] : addedAddresses(check, undefined);
    if (address === undefined) continue;
    const message = `the servers of this name are checked at ${address}, so its failure counts against all of them`;
    yield warning(['domains', index, 'health_check'], message, 'move the address to the health_check of the servers that may fail with it');
  }
  for (const [index, { health_check: check, servers }] of regions.entries()) {
    yield* sharedPartAddresses(['regions', index, 'health_check'], check, servers);
    if (check.address === undefined || servers.length < 2) continue;
    const message = `all ${servers.length} servers of this region are checked at ${check.address}, so they are healthy or unhealthy together`;
    yield warning(['regions', index, 'health_check', 'address'], message, 'set health_check.address of each server');
  }
}

/** The failure of one host, such as a metrics server, would take every server out of DNS that has no parts of its own. */
function* sharedPartAddresses(path: ConfigurationPath, check: AnyCheck, servers: Region['servers']): Iterable<ConfigurationProblem> {
  for (const { path: below, own } of allPartsOf(check)) {
    if (own.address === undefined) continue;
    const count = servers.filter((server) => partListOf(server.health_check ?? {}) === undefined).length;
    if (count < 2) return;
    const message = `${count} servers of this region are checked at ${own.address}, so its failure counts against all of them`;
    yield warning([...path, ...below, 'address'], message, 'move this part to the health_check of the servers that may fail with it');
  }
}

const mysqlPort = 3306;

function isBlocked(check: AnyCheck, serverPort: number): boolean {
  return singleChecksOf(check).some(({ type, port = serverPort }) => type === 'tcp' && port === mysqlPort);
}

/** MySQL and MariaDB count each connection that ends before a login, and block the host after `max_connect_errors`. */
function* blockedByMysql({ regions, domains, agent }: Configuration): Iterable<ConfigurationProblem> {
  const outerOf = outerChecksIn({ domains });
  const message = 'MySQL and MariaDB block a host after 100 TCP checks, because each ends without a login';
  const remedy = 'use health_check.type: mysql';
  for (const [regionIndex, { health_check: ofRegion, servers }] of regions.entries()) {
    for (const [serverIndex, { service, port, health_check: own }] of servers.entries()) {
      const outer = outerOf(ofRegion, service);
      if (!isBlocked(own === undefined ? outer : inheritedCheck(outer, own), port)) continue;
      yield warning(['regions', regionIndex, 'servers', serverIndex, 'port'], message, remedy);
    }
  }
  for (const [index, { port, health_check: own }] of (agent?.backends ?? []).entries()) {
    if (isBlocked(own, port)) yield warning(['agent', 'backends', index, 'port'], message, remedy);
  }
}
