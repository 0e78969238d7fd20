/**
 * The parts of an applied file that only the configuration file of a node can define: zones and their nameservers, its own servers with a
 * DNS name, and secrets and key files of health checks. Each must be as in that file.
 */

import { isSame } from '../../base/plain-data.ts';
import { shellCommand } from '../../base/shell-command.ts';
import type { Steps } from '../../base/steps.ts';
import { fileOnlySettings } from '../../events/settings/connection.ts';
import type { HealthCheck } from '../../events/settings/health-check.ts';
import type { NamedServer } from '../../projections/configuration/configuration.ts';
import { closestZoneName, ownerName, recordSetName } from '../../projections/configuration/record-sets.ts';
import { matchesAny } from '../../projections/configuration/wildcards.ts';
import { secretPathsOf } from '../../projections/health/check-parts.ts';
import { isNamedServer, settingsIn } from '../../projections/intent/intent-subjects.ts';
import { subjectLabel } from '../../projections/intent/subject-label.ts';
import { endpointText } from '../../projections/servers/endpoint.ts';
import type { Rejection } from '../command.ts';
import type { Configured } from '../intent/intent-values.ts';
import type { AppliedFile, ApplyFile } from './applied-file.ts';
import { subjectsOfFile } from './apply-shared-file.ts';

const remedy = 'write it into the configuration file of each overwatch and reload, or remove it from this file';
const local = (subject: string, what: string): Rejection => ({
  rejected: 'local-setting',
  error: `${subject}: ${what} cannot be shared, and the configuration file of this node differs`,
  remedy,
});

/** `file`: with this node's digests of its secrets. Returns notes about what is not shared, for the configuration at the first step. */
export function* localSettings(
  { file, addsZones, ...pruning }: Pick<ApplyFile, 'file' | 'addsZones'> & Pruning,
  state: Configured,
): Steps<readonly string[] | Rejection> {
  const notes: string[] = [];
  for (const found of [secrets(file, state), namedServers(file, pruning, state), zones(file, addsZones === true, state)]) {
    for (const each of found) {
      if (typeof each === 'object') return each;
      if (each !== undefined) notes.push(each);
      yield;
    }
  }
  return notes;
}

type Pruning = Pick<ApplyFile, 'prune' | 'pruneNames'>;
/** Undefined: a step without a finding. */
type Findings = Iterable<string | Rejection | undefined>;

function secretsOf(check: HealthCheck = {}): Readonly<Record<string, unknown>> {
  return { ...fileOnlySettings(check), ...secretPathsOf(check) };
}

const unset = (settings: object) => Object.fromEntries(Object.keys(settings).map((setting) => [setting, undefined]));

function* secrets({ regions = [], domains = [] }: AppliedFile, { configuration }: Configured): Findings {
  for (const subject of subjectsOfFile({ regions, domains })) {
    yield;
    const own = secretsOf(settingsIn(configuration.file, subject)?.health_check);
    for (const [setting, value] of Object.entries({ ...unset(own), ...secretsOf(subject.settings.health_check) })) {
      const place = `${subjectLabel(subject)}, health_check.${setting}`;
      if (value !== undefined && !isSame(value, own[setting])) yield local(place, 'a secret or a file of a health check');
      else if (own[setting] !== undefined) yield `${place}: each overwatch uses that of its own configuration file`;
    }
  }
}

function* namedServers({ regions, domains }: AppliedFile, { prune, pruneNames }: Pruning, { configuration }: Configured): Findings {
  if (regions === undefined) return;
  const keyOf = ({ service, dns_name: name, port }: NamedServer) => `server ${service} ${endpointText(name, port)}`;
  const own = new Map([...configuration.file.named.values()].flat().map((server) => [keyOf(server), server]));
  const others = new Map(
    [...configuration.named.values()]
      .flat()
      .filter(({ isShared }) => !isShared)
      .map((server) => [keyOf(server), server]),
  );
  for (const { name: region, servers } of regions) {
    for (const { dns_name, ...settings } of servers) {
      if (dns_name === undefined) continue;
      const server = { ...settings, dns_name, region };
      const key = keyOf(server);
      others.delete(key);
      if (!own.has(key)) {
        const isHostName = isNamedServer({ section: 'server', name: key.slice('server '.length) });
        yield isHostName ? undefined : local(key, 'a dns_name that is no whole host name');
        continue;
      }
      yield isSame(server, own.get(key))
        ? `${key}: each overwatch uses that of its own configuration file`
        : local(key, 'a dns_name of the configuration file');
    }
  }
  const regionsOf = new Map(domains?.map(({ name, regions }) => [name, regions]));
  for (const [key, { service, region }] of others) {
    if (pruneNames !== undefined && !matchesAny(service, pruneNames)) continue;
    // It is removed with its domain, or with its region in that domain.
    if (domains !== undefined && !(regionsOf.get(service)?.includes(region) ?? !prune)) continue;
    const error = `${key}: a server of the configuration file with a dns_name cannot be removed at run time`;
    yield prune
      ? { rejected: 'local-setting', error, remedy: 'add it to this file, or remove it from the configuration file of each overwatch' }
      : `${key}: not in the file, and left as it is`;
  }
}

function* zones({ zones = [] }: AppliedFile, addsZones: boolean, { configuration }: Configured): Findings {
  const own = new Map(
    [...configuration.configuration.dns.zones, ...configuration.file.configuration.dns.zones].map((zone) => [zone.name, zone]),
  );
  const apexes = new Set(zones.map(({ name }) => name));
  const served = { has: (name: string) => configuration.zones.has(name) || apexes.has(name) };
  for (const { name, nameservers, records } of zones) {
    const zone = own.get(name);
    if (zone === undefined && !addsZones)
      yield {
        ...local(`zone ${name}`, 'a new zone'),
        remedy: `use --add-zones, add it first with "${shellCommand`opengslb zones add ${name}`}", or remove it from this file`,
      };
    else if (nameservers.length > 0 && !isSame(nameservers, zone?.nameservers)) yield local(`zone ${name}, nameservers`, 'nameservers');
    for (const record of records) {
      const owner = ownerName(record.name, name);
      const key = `record ${recordSetName(record, name)}`;
      const closest = closestZoneName(closestZoneName(apexes, owner) === name ? served : apexes, owner);
      if (closest === name) continue;
      yield zone?.records.some((each) => isSame(each, record))
        ? `${key}: each overwatch uses that of its own configuration file`
        : {
            rejected: 'configuration-inconsistent',
            error: `${key}: ${owner} is ${closest === undefined ? 'outside of' : `in the zone ${closest}, not in`} the zone ${name}`,
            remedy: `move it to its zone${closest === undefined ? '' : `, or import the zone with ${shellCommand`--skip ${closest}`}`}`,
          };
    }
  }
}
