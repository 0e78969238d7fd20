/**
 * Problems of the records that a provider serves. A usual write is none, although it may wait for the note of a silent peer.
 *
 *     a name has other addresses than it should             for     severity
 *     a dead one or none, and requests fail                 10 s    critical
 *     a dead one or none                                    30 s    critical
 *     any, but this overwatch cannot see what another wrote  -      none: the writer reports it
 *     otherwise                                             2 min   warning
 *     only at a nameserver                                  60 s    critical with a dead one or none, otherwise warning
 *     none, because all nameservers respond with SERVFAIL   -       critical
 */

import { formatTime } from '../../base/format-time.ts';
import { shellCommand } from '../../base/shell-command.ts';
import { minuteMs } from '../../base/values/duration.ts';
import { type Description, type Evidence, type Occurrence, type Rule, rebootMs } from '../problems/rule.ts';
import { firstThree } from '../problems/words.ts';
import { hostWordsOf } from '../situation/host-words.ts';
import { lagText } from './lag-text.ts';
import {
  isOfToken,
  isUnproven,
  lagMsMax,
  type NameserverLag,
  type ServedName,
  type ServedZone,
  unknownNameserversOf,
  zonesOf,
} from './served-zone.ts';

const lateMs = { failing: 10_000, harmful: 30_000, harmless: 2 * minuteMs } as const;

export const servedRules = {
  'records-outdated': {
    meaning:
      'The DNS provider or one of its nameservers serves other addresses for a name than it should. Critical if one of them fails, or the name has none',
    severities: ['warning', 'critical'],
    graceMs: { critical: 0, warning: rebootMs },
    isCommon: true,
    isOfName: true,
    remedy: 'Repair the access to the provider. If clients get errors, first change the records at the provider by hand.',
    runbook: 'runbooks/provider-records.md#records-outdated',
    find: inEachZone(outdatedRecords),
  },
  'records-unproven': {
    meaning: 'This overwatch does not see the ownership record of a name that another one should have written, as with views of a zone',
    severities: ['warning'],
    graceMs: rebootMs,
    isOfName: true,
    remedy: 'If the nameserver has views, let the key select the one that visitors get. Otherwise repair the failure of the writer.',
    runbook: 'runbooks/provider-records.md#records-unproven',
    find: inEachZone(unprovenNames),
  },
  'nameserver-unknown': {
    meaning: 'This overwatch cannot tell what a nameserver of the provider gives visitors, so it would not notice outdated records there',
    severities: ['notice'],
    remedy: 'Let this host resolve the names of the NS records, and query their public addresses on port 53.',
    runbook: 'runbooks/provider-records.md#nameserver-unknown',
    find: inEachZone(unknownNameservers),
  },
  'hosts-cut-off': {
    meaning: 'Overwatches run but are cut off from each other, or were in the last five minutes, so all working addresses are published',
    severities: ['warning'],
    graceMs: 0,
    isCommon: true,
    remedy: 'Repair the network between the hosts. If visitors cannot reach one of them, drain that host.',
    runbook: 'runbooks/provider-records.md#hosts-cut-off',
    find: unitedRecords,
  },
} satisfies Record<string, Rule>;

function inEachZone(find: (evidence: Evidence, zone: ServedZone) => readonly Occurrence[]): Rule['find'] {
  return (evidence) => zonesOf(evidence.served).flatMap((zone) => find(evidence, zone));
}

/** Implements the table above. */
function outdatedRecords(evidence: Evidence, served: ServedZone): readonly Occurrence[] {
  const found: Occurrence[] = [...failingZone(served)];
  for (const [name, records] of served.names) {
    const lags = records.lags.filter(({ staleSince = Infinity }) => served.at - staleSince >= lagMsMax);
    const isLate = isUnwritten(served, records);
    // The nameservers of another provider never follow, and the move has its own problem.
    if (!isLate && (served.moved ? !lags.some(harms) : lags.length === 0)) continue;
    const isHarmful = isLate ? records.isHarmful : lags.some(harms);
    const describe = () =>
      isLate ? describeOutdated(evidence, served, name, records) : describeLags(evidence, served, name, records, lags);
    const since = isLate ? records.differsSince : Math.min(...lags.map(({ staleSince = Infinity }) => staleSince));
    const service = evidence.state.configuration?.aliases.get(name) ?? name;
    const severity = isHarmful ? 'critical' : 'warning';
    found.push({ subject: name, severity, since, names: [service], harms: isHarmful ? [name] : undefined, describe });
  }
  return found;
}

const harms = ({ dead, addresses }: NameserverLag): boolean => dead.length > 0 || addresses.length === 0;

function failingZone({ publisher, nameservers, names }: ServedZone): readonly Occurrence[] {
  if (nameservers.length === 0 || nameservers.some(({ doubt }) => doubt !== 'failing')) return [];
  return [
    {
      severity: 'critical',
      subject: publisher,
      harms: [...names.keys()],
      title: 'All nameservers of the zone respond with SERVFAIL',
      text: `no name can be resolved at ${firstThree(nameservers.map(({ name }) => name))}`,
      remedy: 'Repair the nameservers. A secondary responds so when its copy of the zone has expired.',
    },
  ];
}

function isUnwritten(served: ServedZone, { differsSince: since, isHarmful, rejection }: ServedName): boolean {
  const harmfulMs = (served.failure ?? rejection) === undefined ? lateMs.harmful : lateMs.failing;
  if (since === undefined || served.at - since < (isHarmful ? harmfulMs : lateMs.harmless)) return false;
  return served.role !== 'standby' || (served.readAt ?? -Infinity) >= since + lateMs.failing;
}

const failedHostsOf = ({ state }: Evidence, name: string, dead: readonly string[]): string =>
  hostWordsOf(state, [state.configuration?.aliases.get(name) ?? name]).listed(dead) ?? 'failed servers';

function describeLags(
  evidence: Evidence,
  { moved }: ServedZone,
  name: string,
  { addresses }: ServedName,
  all: readonly NameserverLag[],
): Description {
  const harmful = all.filter(harms);
  const lags = harmful.length > 0 ? harmful : all;
  const where = `${lags.length === 1 ? 'nameserver' : 'nameservers'} ${firstThree(lags.map(({ nameserver }) => nameserver))}`;
  const dead = [...new Set(lags.flatMap((lag) => lag.dead))];
  const lack = dead.length > 0 ? `still goes to ${failedHostsOf(evidence, name, dead)}` : 'has no address';
  const harm = harmful.length > 0 ? `${lack} at ${where}` : undefined;
  const present = firstThree(all.map((lag) => lagText(lag)));
  return {
    title: `${name} ${harm ?? `has outdated records at ${where}`}`,
    text: `${harm ? `${harm}; ` : ''}the zone has ${firstThree(addresses)}, but ${present}`,
    effect: harm && (moved ? 'Visitors get errors, because the zone has moved.' : 'Visitors whose resolver asks there get errors.'),
    remedy: moved
      ? `Change the records of ${name} at ${where} by hand, because ${moved.message}.`
      : `Make ${where} follow the zone: check its NOTIFY messages and transfers, and that visitors get the view that opengslb writes.`,
    command: shellCommand`opengslb explain ${name}`,
  };
}

function unprovenNames({ node }: Evidence, served: ServedZone): readonly Occurrence[] {
  const unproven = [...served.names].filter(([, records]) => isUnproven(served, records));
  return unproven.map(([name, { untakenSince }]) => ({
    subject: name,
    title: `${name} may have no failover, because ${node} does not see it taken over at the provider`,
    text: `its ownership record is missing in the zone that ${node} reads: the writer ${served.writer} changes another view of the zone, or its write has failed`,
    since: untakenSince,
    command: 'opengslb publishers list',
  }));
}

function unknownNameservers({ node }: Evidence, { publisher, nameservers }: ServedZone): readonly Occurrence[] {
  return unknownNameserversOf(nameservers).map(({ name, reason }) => ({
    subject: `${name} (${publisher})`,
    title: `${node} cannot tell what visitors get from ${name}`,
    text: `what visitors get from it is unknown, because ${reason}`,
  }));
}

function describeOutdated(evidence: Evidence, served: ServedZone, name: string, records: ServedName): Description {
  const { provider, readAt, failure = records.rejection } = served;
  const { addresses, wanted, dead, isHarmful, ttlSeconds } = records;
  const failed = failedHostsOf(evidence, name, dead);
  const harm = dead.length === 0 ? `has no address at ${provider}` : `${readAt === undefined ? 'may still go' : 'still goes'} to ${failed}`;
  const [lack, age] = readAt === undefined ? ['its records are unknown', 'unknown'] : ['its failover is not written', 'outdated'];
  const title = isHarmful ? `${name} ${harm}${dead.length === 0 ? '' : `: ${lack}`}` : `${name} has ${age} records`;
  const refusal = isOfToken(failure) ? `${provider} rejects the token` : failure?.message.replace(/[:,] .*/s, '');
  const ofRefusal = isOfToken(failure) ? 'opengslb publishers set-token' : 'opengslb publishers list';
  const cause = failure?.isUnauthorized ? refusal : `requests to ${provider} fail`;
  const present = addresses.length === 0 ? 'no address' : `${firstThree(addresses)} with TTL ${ttlSeconds} s`;
  const read = readAt === undefined ? `${provider} has not been read` : `${provider} had ${present} at ${formatTime(readAt)}`;
  // A person who changes the records needs every address.
  const repair = `set the records of ${name} to ${wanted.join(', ')} at ${provider} by hand`;
  return {
    title,
    text: `${isHarmful ? `${harm}; ` : ''}${reasonOf({ ...served, failure })}; ${read}, but it should have ${firstThree(wanted)}`,
    effect: isHarmful && failure ? `Visitors may get errors, because ${cause}.` : undefined,
    remedy: isHarmful ? `${dead.length === 0 ? 'To end this,' : `Repair ${failed}, or`} ${repair}.` : failure?.remedy,
    command: failure?.isUnauthorized ? ofRefusal : shellCommand`opengslb explain ${name}`,
  };
}

function reasonOf({ failure, awaited, writer }: ServedZone): string {
  if (failure !== undefined) return `requests fail: ${failure.message}`;
  if (writer !== undefined) return `the writer ${writer} has not changed the records`;
  return awaited.length > 0 ? `it is not known yet whether ${firstThree(awaited)} still writes` : 'no overwatch is ready to write';
}

/** The subject is the same on both sides, so that their messages are one incident. */
function unitedRecords({ served }: Evidence): readonly Occurrence[] {
  if (!served?.union) return [];
  const { hosts, isCutOff } = served.union;
  const isWritten = [...served.names.values()].every(({ differsSince }) => differsSince === undefined);
  const which = hosts.length === 2 ? 'the working addresses of both' : 'all working addresses';
  const title = `${firstThree(hosts)} ${isCutOff ? 'are' : 'were'} cut off from each other, so ${which} ${isWritten ? 'are' : 'will be'} published`;
  const text = `${isCutOff ? 'are' : 'were'} cut off from each other, so ${served.provider} ${isWritten ? 'has' : 'will get'} ${which}, until five minutes of contact`;
  return [{ subject: hosts.join(' and '), title, text, command: 'opengslb publishers list' }];
}
