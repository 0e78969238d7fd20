/**
 * Problems of services: their causes, and the problems of each service (`service-problems.ts`) as one.
 *
 *     the service                                                          code
 *     has a cause; a critical one, if its own worst problem is critical    service-affected
 *     has only problems that repeat the drain or return of a region        service-drained
 *     otherwise                                                            service-impaired
 */

import { formatTime } from '../../base/format-time.ts';
import { shellCommand } from '../../base/shell-command.ts';
import { hourMs, minuteMs } from '../../base/values/duration.ts';
import type { Lapse, NameCheck } from '../../events/health/health.ts';
import { answerOf, hasHealthyServer, type ServiceAnswer } from '../answers/answers.ts';
import { waitingStandbyOf } from '../answers/primary-wait.ts';
import { reallyWorks } from '../decision/condition.ts';
import { maskedByFreezeIn } from '../explain/statuses.ts';
import { type Freeze, scopeText } from '../freezes/freezes.ts';
import { type FailingChange, failingChanges, failingChangeText } from '../health/failing-changes.ts';
import { failingNameChecks } from '../health/name-checks.ts';
import { readFlags } from '../servers/read-sources.ts';
import { serverOf } from '../servers/registry.ts';
import { isOverride } from '../servers/sources.ts';
import { causeDetails } from '../situation/cause-details.ts';
import type { Cause, Causes } from '../situation/causes.ts';
import type { State } from '../state.ts';
import { allProblemsOf, type Ranking } from './rankings.ts';
import { type Description, type Evidence, type Occurrence, type Rule, rebootMs } from './rule.ts';
import { type Severity, severities } from './severities.ts';
import { ipv4FirstCommand, joinCommand, type UnansweredIpv4 } from './unanswered-ipv4.ts';
import type { UnusableStandbys } from './unusable-standbys.ts';
import { firstThree, textOfWords } from './words.ts';

type ServiceCode = 'service-affected' | 'service-drained' | 'service-impaired';

export const serviceRules = {
  'servers-failed': {
    meaning: 'Servers fail, grouped by their [cause](reference/notifications.md#causes). Critical if clients are affected',
    severities: ['warning', 'critical'],
    graceMs: 0,
    remedy: 'Repair the servers, or the network between them and this overwatch.',
    runbook: 'runbooks/server-unhealthy.md',
    find: (evidence) => causeOccurrences(evidence, ({ kind }) => kind !== 'shift'),
  },
  'new-check-fails': {
    meaning: 'A changed health check fails on all its servers, which stay in DNS while they pass the old check',
    severities: ['critical'],
    graceMs: rebootMs,
    remedy: 'Correct or undo the change. Only if the new check is right and these servers must leave DNS, repeat the change with --force.',
    runbook: 'runbooks/service-problems.md#new-check-fails',
    find: ({ state }) => failingChanges(state).map((failing) => describeFailingChange(failing, state)),
  },
  'name-check-fails': {
    meaning: 'The check by name has never passed for some names, so a plain request counts, which may pass while their sites are down',
    severities: ['warning'],
    remedy: 'Set a health_check.path or expected_status that the site passes, or set health_check.host to another name, or to none.',
    runbook: 'runbooks/service-problems.md#name-check-fails',
    find({ state }) {
      const [first, ...others] = failingNameChecks(state);
      return first === undefined ? [] : [describeFailingNames([first, ...others])];
    },
  },
  'name-check-lapsed': {
    meaning: 'The check by name has passed before, and now gets a status below 500, such as a redirect. Only the plain request passes',
    severities: ['warning'],
    graceMs: 0,
    isCommon: true,
    remedy: 'If the site is broken there, repair it. If it has a new redirect or login, exempt the path of the check, or change the check.',
    runbook: 'runbooks/service-problems.md#name-check-lapsed',
    find({ state }) {
      const [first, ...others] = lapsesInUse(state);
      return first === undefined ? [] : [describeLapses([first, ...others])];
    },
  },
  'shift-rolled-back': {
    meaning: 'A shift of clients was aborted because its target failed. The shift has not been ended or replaced yet',
    severities: ['warning'],
    graceMs: 0,
    remedy: 'Repair the server or region that the shift sent clients to. Then start the shift again, or end the shift.',
    runbook: 'runbooks/service-problems.md#shift-rolled-back',
    find: (evidence) => causeOccurrences(evidence, ({ kind }) => kind === 'shift'),
  },
  'service-affected': {
    meaning: 'A name that `servers-failed` or `shift-rolled-back` affects. Critical if clients receive only failed servers, or no address',
    severities: ['warning', 'critical', 'notice'],
    remedy: 'Repair the failed servers of this name, or the target of its aborted shift.',
    runbook: 'runbooks/no-healthy-server.md',
    find: (evidence) => serviceOccurrences(evidence, 'service-affected'),
  },
  'service-impaired': {
    meaning: 'A name with another problem: overrides, drained servers, a shift, or servers that were not checked yet',
    severities: ['warning', 'critical', 'notice'],
    graceMs: { critical: 0 },
    isCommon: true,
    isOfName: true,
    remedy:
      'Look at the status of its servers, and clear overrides that are no longer needed. Do not clear an override that keeps the last working server in DNS.',
    runbook: 'runbooks/service-problems.md#service-impaired',
    find: (evidence) => serviceOccurrences(evidence, 'service-impaired'),
  },
  'service-drained': {
    meaning: 'The drain or return of a region moves clients of a name',
    severities: ['notice'],
    remedy: 'End the drain of the region when its maintenance is over.',
    runbook: 'runbooks/service-problems.md#service-drained',
    find: (evidence) => serviceOccurrences(evidence, 'service-drained'),
  },
  'standby-unusable': {
    meaning: 'All standbys of a name with `failback: manual` have weight 0, so none takes over when the primary fails',
    severities: ['warning'],
    graceMs: rebootMs,
    isCommon: true,
    isOfName: true,
    remedy:
      'If the standby may take over, give it a weight above 0, which moves no clients from a healthy primary. Otherwise set it down with an override.',
    runbook: 'runbooks/service-problems.md#standby-unusable',
    find: ({ unusableStandbys }) =>
      unusableStandbys.map((standbys) => ({ subject: standbys.service, describe: () => describeStandbys(standbys) })),
  },
  'a-record-missing': {
    meaning: 'A is empty beside a healthy IPv4 server, because the selected region has only IPv6',
    severities: ['warning'],
    graceMs: 5 * minuteMs,
    isCommon: true,
    isOfName: true,
    remedy: 'Set address_families to ipv4_first, or give the selected region an IPv4 server.',
    runbook: 'runbooks/service-problems.md#a-record-missing',
    find: ({ unansweredIpv4 }) =>
      unansweredIpv4.map((found) => ({
        subject: found.service,
        harms: [found.service],
        describe: () => describeUnansweredIpv4(found),
      })),
  },
  'health-frozen': {
    meaning: 'A freeze stops health checks from changing answers, so a server that fails keeps its clients',
    severities: ['warning'],
    graceMs: 6 * hourMs,
    remedy: 'End the freeze when the work is over, and "opengslb freeze list" shows no held-back failure on any overwatch.',
    runbook: 'runbooks/service-problems.md#health-frozen',
    find: ({ state }) =>
      Array.from(state.freezes.values(), (freeze) => ({
        // The subject is part of the key of an alert, and the alerts that are open in a pager must still be resolved.
        subject: `freeze of ${scopeText(freeze.service).replace('all names', 'all services')}`,
        since: freeze.at,
        describe: () => describeFreeze(state, freeze),
      })),
  },
  'region-overloaded': {
    meaning:
      'With its measured or planned share of the clients, a region would exceed the `capacity` of its healthy servers at the busiest time',
    severities: ['warning'],
    isCommon: true,
    remedy: 'Repair, undrain or add servers, or move some clients to another region.',
    runbook: 'runbooks/service-problems.md#region-overloaded',
    find: ({ overloads = [] }) =>
      overloads.map(({ region, load, capacity }) => ({
        subject: `region ${region}`,
        title: `Region ${region} is above its capacity`,
        text: `its load at peak is ${Math.round((100 * load) / capacity)} % of the capacity of its healthy servers`,
        command: 'opengslb readiness',
      })),
  },
} satisfies Record<string, Rule>;

function describeStandbys({ service, addresses, allowed }: UnusableStandbys): Description {
  const clients = allowed === undefined ? '' : ` for clients that may use only ${allowed.join(', ')}`;
  return {
    title: `${service} has no standby that can take over`,
    text: `no standby can take over${clients}: ${firstThree(addresses)} ${addresses.length === 1 ? 'has' : 'have'} weight 0 (failback: manual)`,
    // The command sets no weight, because only a person knows whether the server may receive writes.
    command: shellCommand`opengslb explain ${service}`,
  };
}

function describeUnansweredIpv4({ service, healthy, answered, mayBorrow }: UnansweredIpv4): Description {
  const why = mayBorrow
    ? 'address_families: ipv4_first would answer it'
    : 'failback: manual answers only the primary, also with address_families: ipv4_first';
  return {
    title: `${service} has no address for IPv4 clients`,
    text: `IPv4 clients receive no address, because the region of ${answered} has only IPv6. ${healthy} is healthy, ${mayBorrow ? 'and' : 'but'} ${why}`,
    remedy: mayBorrow ? undefined : 'Give the primary an IPv4 address, or promote a standby that has one and fail over to it.',
    command: mayBorrow ? ipv4FirstCommand(service) : joinCommand(service, answered, 'A'),
  };
}

function describeFailingNames(checks: readonly [NameCheck, ...NameCheck[]]): Occurrence {
  const [{ service, region, host, error }] = checks;
  const names = firstThree([...new Set(checks.map((check) => check.service))]);
  return {
    subject: 'health checks',
    title: 'Some health checks do not test their site',
    text: `${names} can pass while the site is down, because the check by name has never passed; for ${host} in ${region}: ${error}`,
    since: checks.reduce((earliest, { at }) => Math.min(earliest, at), Infinity),
    command: shellCommand`opengslb explain ${service}`,
  };
}

type ServerLapse = Lapse & Pick<NameCheck, 'service' | 'host'>;

/** A failed server has a problem of its own, and the site of a drained one may be stopped. */
function lapsesInUse(state: State): readonly ServerLapse[] {
  return [...state.nameChecks.values()].flat().flatMap(({ service, host, lapses = [] }) =>
    lapses.flatMap((lapse) => {
      const server = serverOf(state.registry, service, lapse.address, lapse.port);
      return server !== undefined && reallyWorks(readFlags(state, server)) ? { ...lapse, service, host } : [];
    }),
  );
}

function describeLapses(lapses: readonly [ServerLapse, ...ServerLapse[]]): Occurrence {
  const [{ service, host, address, error }] = lapses;
  const names = [...new Set(lapses.map((lapse) => lapse.service))];
  const others = lapses.length === 1 ? '' : `. In all, ${lapses.length} servers of ${firstThree(names)} fail so`;
  const addresses = firstThree([...new Set(lapses.map((lapse) => lapse.address))]);
  return {
    subject: 'health checks',
    names,
    title: `The site of ${firstThree(names)} no longer passes its health check on ${addresses}`,
    text: `the check for ${host} at ${address} has passed in its region before, and now gets: ${error}${others}`,
    effect: 'Visitors go to the servers that still pass. If none does, or the server is a manual primary, they stay where they are.',
    since: lapses.reduce((earliest, { at }) => Math.min(earliest, at), Infinity),
    command: shellCommand`opengslb explain ${service}`,
  };
}

function describeFailingChange(failing: FailingChange, { fileChanges }: State): Occurrence {
  const { region, change, checks } = failing;
  const ofFile = fileChanges.findLast(({ at }) => at === checks[0].at);
  const { id, actor } = change ?? ofFile ?? {};
  const named = `${change === undefined ? ofFile?.way : 'change'} ${id}${actor === undefined ? '' : ` by ${actor.name}`}`;
  const cause = id === undefined ? 'the configuration changed' : named;
  return {
    subject: change === undefined ? `region ${region}` : `change ${change.id} in ${region}`,
    title: `A new health check fails in ${region}`,
    text: `since ${cause}, ${failingChangeText(failing)}; the old check still counts`,
    since: checks[0].at,
    command: change === undefined ? shellCommand`opengslb explain ${checks[0].service}` : shellCommand`opengslb undo ${change.id}`,
  };
}

/** Returns a function that implements the table above, for services with a problem. */
export function serviceCodes({ causes, keysOfNames }: Pick<Causes, 'causes' | 'keysOfNames'>): (ranking: Ranking) => ServiceCode {
  const critical = new Set(causes.flatMap(({ key, level }) => (level === 2 ? key : [])));
  return ({ name, rank, isOnlyDrained }) => {
    const keys = keysOfNames.get(name);
    if (keys !== undefined && (severities[rank] !== 'critical' || [...keys].some((key) => critical.has(key)))) return 'service-affected';
    return isOnlyDrained ? 'service-drained' : 'service-impaired';
  };
}

const causeRemedies: Partial<Record<Cause['kind'], string>> = {
  view: 'Repair the network or the firewall between this overwatch and the servers. Drain a server only if a request from another network fails too.',
  held: 'Drain the server if it is really down: the freeze keeps it in the answers.',
};

/** Most nameservers of a provider follow sooner, and the message can then tell where visitors have gone. */
const unwrittenMs = 45_000;

function causeOccurrences(evidence: Evidence, isWanted: (cause: Cause) => boolean): readonly Occurrence[] {
  return evidence.causes.causes.filter(isWanted).map((cause) => {
    const { subject, level, since, names, members, event, isUnwritten } = cause;
    return {
      subject,
      severity: level === 2 ? 'critical' : 'warning',
      since,
      names,
      addresses: [...new Set(members.map(({ server }) => server.address))],
      graceMs: event === null ? Infinity : Number(isUnwritten) * unwrittenMs,
      cause,
      describe(sight) {
        const details = causeDetails(evidence, cause, sight);
        const command = shellCommand`opengslb explain ${names[0] ?? 'NAME'}`;
        return {
          title: details.title,
          text: textOfWords(details),
          effect: details.effect,
          remedy: causeRemedies[cause.kind],
          command,
          details,
        };
      },
    };
  });
}

function serviceOccurrences(evidence: Evidence, code: ServiceCode): readonly Occurrence[] {
  const codeOf = serviceCodes(evidence.causes);
  return evidence.impaired
    .filter((ranking) => codeOf(ranking) === code)
    .map((ranking) => ({
      subject: ranking.name,
      severity: severities[ranking.rank] as Severity,
      names: [ranking.name],
      topic: `name:${ranking.name}`,
      // An `up` override hides a failure from the causes.
      graceMs: code === 'service-impaired' && ranking.isHarmed ? 0 : undefined,
      describe: () => describeService(evidence, ranking),
    }));
}

function describeFreeze(state: State, { service, reason, actor, until }: Freeze): Description {
  const count = maskedByFreezeIn(state, service).length;
  const held = `it holds back the status of ${count} ${count === 1 ? 'server' : 'servers'}`;
  return {
    title: `A freeze has switched off failover for ${scopeText(service)} on all hosts`,
    effect: 'Meanwhile, visitors may be sent to dead servers.',
    text: `frozen until ${formatTime(until)}${actor === undefined ? '' : ` by ${actor.name}`}: ${reason}; ${held}; end it when the work is over, and no overwatch holds back failures`,
    // Not `--end`: the work may not have begun, or a peer may hold back failures that this node does not see.
    command: 'opengslb freeze list',
  };
}

const serviceTitles = { critical: 'has no healthy server', warning: 'has a warning', notice: 'has an override, a drain or a shift' };

const waitRemedy = 'Restore the primary, or wait. If it will not return, end the wait with "opengslb failover".';

function hasOverride({ candidates }: ServiceAnswer): boolean {
  return candidates.some(({ servers }) => servers.some(({ sources }) => isOverride(sources.requested)));
}

function describeService({ state, causes }: Evidence, { name, rank, isOnlyDrained }: Ranking): Description {
  const answer = answerOf(state, name) as ServiceAnswer;
  const problems = allProblemsOf(state, answer, causes);
  const solution = problems[0]?.command;
  const isWaiting = rank === 0 && waitingStandbyOf(state, answer) !== undefined;
  const title = rank === 0 && hasHealthyServer(answer) ? 'fails for some clients' : serviceTitles[severities[rank] as Severity];
  const remedy = causes.keysOfNames.has(name) || hasOverride(answer) ? undefined : 'Look at the status of its servers.';
  return {
    title: `${name} ${isWaiting ? 'waits for its primary' : title}`,
    remedy: isWaiting ? waitRemedy : remedy,
    text: problems.map(({ text }) => text).join('; '),
    command: solution ?? shellCommand`opengslb explain ${name}`,
    service: { causes: [...(causes.keysOfNames.get(name) ?? [])], isOnlyDrained, hasSolution: solution !== undefined },
  };
}
