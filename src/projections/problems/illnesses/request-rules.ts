/**
 * Problems that agents find in access logs. The errors of a server are one problem from their start until its recovery, so that a chat
 * gets no recovery when only the phase changes. The first row that applies decides:
 *
 *     the server                                                 phase
 *     has a pattern, and clients receive it                      failing
 *     is held, and clients do not receive it                     held
 *     was held, and has not served clients well since            unproven
 *     has only the errors of a crawler                           crawled
 *     passes requests on, and its check does not fail            passing; with one primary, also if it fails
 */

import { formatTime } from '../../../base/format-time.ts';
import { isSame } from '../../../base/plain-data.ts';
import { shellCommand } from '../../../base/shell-command.ts';
import type { Comparison, Move, Outlier } from '../../../events/health/outliers.ts';
import type { RequestDoubt, ServerRequests } from '../../../events/health/requests.ts';
import { familyOf } from '../../answers/address-family.ts';
import { arrivalMs } from '../../decision/move-results.ts';
import { errorsBesideSibling, findingTexts, outlierErrorsText, returnOf, stayTexts } from '../../explain/outliers.ts';
import { stayOf } from '../../outliers/comparisons.ts';
import { hasFailedLately, passedLatelyMs, passesAllOn, passesOn, reportedServers } from '../../outliers/passed-requests.ts';
import { isOnlyReported, presentErrors, type ReportedFinding } from '../../outliers/real-errors.ts';
import { detectsOutliers } from '../../outliers/server-records.ts';
import { serversOf } from '../../servers/registry.ts';
import { isReceived } from '../../situation/service.ts';
import type { State } from '../../state.ts';
import { hasOnePrimary } from '../../traffic-moves/traffic-moves.ts';
import { type Description, type Evidence, type Occurrence, type Rule, rebootMs } from '../rule.ts';
import { counted, firstOf } from '../words.ts';
import { holdRemedy } from './partial-failure-rules.ts';

const criticalPercent = { from: 50, until: 25 } as const;
/** A restart passes requests on for some seconds. */
const graceMsOfPhase: Partial<Record<Ill['phase'], number>> = { crawled: Infinity, passing: 2 * passedLatelyMs };
const repair = 'Read the error log of the server, and repair it.';

export const requestRules = {
  'server-errors': {
    meaning:
      'The access log of a server shows errors, 503 or hanging pages for many clients, or requests that are passed to another host. The text says whether they are moved. Critical if they are not, and half of the requests fail; it stays so while a quarter fails',
    severities: ['warning', 'critical'],
    graceMs: 0,
    isCommon: true,
    remedy: repair,
    runbook: 'runbooks/partial-failures.md#server-errors',
    find: ({ state, served }) => serverErrorsIn(state, served),
  },
} satisfies Record<string, Rule>;

export const accessLogRules = {
  'access-log-unusable': {
    meaning:
      'An agent cannot read or understand an access log, the errors in that log could not move clients, or it shows a health check that was passed to another host. A notice if only a name is missing in the logs',
    severities: ['warning', 'notice'],
    graceMs: rebootMs,
    isCommon: true,
    remedy: 'Correct agent.access_logs, or the log format of the web server.',
    runbook: 'runbooks/partial-failures.md#access-log-unusable',
    find: ({ unusableLogs = [] }) =>
      Array.from(
        Map.groupBy(unusableLogs, ({ agent }) => agent),
        ([agent, logs]) => {
          const { reason, remedy, mayBeMeant, isCheckPassed } = logs[0] as (typeof logs)[number];
          const stopped = logs.flatMap((each) => each.stopped ?? []);
          return {
            severity: mayBeMeant ? 'notice' : 'warning',
            subject: `agent ${agent}`,
            // A full disk stops the log, and may fail the pages too.
            ...(stopped.length > 0 && {
              graceMs: 0,
              names: stopped.map(({ service }) => service),
              addresses: stopped.map(({ address }) => address),
            }),
            title: `Errors in an access log of ${agent} would move no clients`,
            ...(isCheckPassed && { graceMs: 0, title: `The health check of ${agent} is passed to another host` }),
            text: logs.length === 1 ? reason : `${reason} (and ${logs.length - 1} more)`,
            remedy: `${remedy.charAt(0).toUpperCase()}${remedy.slice(1)}.`,
          };
        },
      ),
  },
} satisfies Record<string, Rule>;

const phases = ['failing', 'held', 'unproven', 'crawled', 'passing'] as const;

interface Ill extends ServerRequests {
  readonly phase: (typeof phases)[number];
  readonly comparison: Comparison;
  readonly hold: Outlier | undefined;
  readonly since: number | undefined;
}

const rankOf = ({ phase }: Ill): number => phases.indexOf(phase);
/** A filtered log has no shares. */
const percentOf = ({ counts, finding }: ServerRequests): number =>
  finding === 'filtered' ? 0 : (100 * counts.errors) / Math.max(1, counts.requests);

const isPassedOn = (state: State, { comparison, address }: Ill): boolean => passesAllOn(state, comparison.service, address);

/** A share of errors scatters, and each change of the severity is a message. So the worst counts of a pattern decide when it begins. */
function isSevere(ill: Ill): boolean {
  const worst = ill.comparison.errors?.failing.find(({ address }) => address === ill.address) ?? ill;
  return Math.max(percentOf(worst), percentOf(ill)) >= criticalPercent.from && percentOf(ill) >= criticalPercent.until;
}

const hasOneWriter = ({ configuration }: State, service: string): boolean => hasOnePrimary(configuration?.domains.get(service));

function mayReturnSoon({ outliers, moves = [] }: Comparison, now: number): boolean {
  const isJudged = (move: Move): boolean => outliers.some(({ address, since }) => address === move.address && since === move.since);
  return moves.some((move) => isJudged(move) && move.excessMs > 0 && now < move.since + arrivalMs);
}

/** Pages that move nobody may stay so for hours, as during maintenance, and must not hide that another name of the host has moved. */
function subjectOf(address: string, { finding, phase }: Ill): string {
  return phase === 'failing' && finding === 'unavailable' ? `pages of ${address}` : `server ${address}`;
}

/** Implements the table above. */
function illIn(state: State, comparison: Comparison, served: Evidence['served']): readonly Ill[] {
  const { service, errors, outliers } = comparison;
  // During a partition, the provider of a zone has more addresses than this overwatch would answer.
  const hasClients = (address: string): boolean =>
    isReceived(state, service, address) || served?.names.get(service)?.wanted.includes(address) === true;
  const found = new Map<string, Ill>();
  for (const each of errors?.failing ?? [])
    if (each.heldAt > 0) found.set(each.address, { ...each, phase: 'unproven', comparison, hold: undefined });
  for (const each of errors === undefined ? [] : presentErrors(errors, state.at)) {
    const { address, doubt, finding } = each;
    if ((doubt !== 'shared-log' && !hasClients(address)) || (finding === 'crawler' && found.has(address))) continue;
    // If visitors have just come to a maintenance page, their return is the news.
    if (finding === 'unavailable' && mayReturnSoon(comparison, state.at)) continue;
    found.set(address, { ...each, phase: finding === 'crawler' ? 'crawled' : 'failing', comparison, hold: undefined });
  }
  for (const hold of outliers) {
    const { address, requests } = hold;
    if (requests === undefined) continue;
    const known = found.get(address);
    const finding = known?.finding === 'hanging' ? known.finding : undefined;
    // An outlier that keeps its clients is judged by their present requests.
    if (!isReceived(state, service, address))
      found.set(address, { address, counts: requests.own, finding, phase: 'held', comparison, hold, since: known?.since ?? hold.since });
    else if (known !== undefined) found.set(address, { ...known, hold });
  }
  // Visitors do not notice this failure, so it is reported although too few networks may show it for a pattern.
  for (const each of reportedServers(state, service).filter(passesOn))
    if (
      !found.has(each.address) &&
      (hasOneWriter(state, service) || (hasClients(each.address) && !hasFailedLately(state, service, each.address)))
    )
      found.set(each.address, { ...each, phase: 'passing', comparison, hold: undefined, since: undefined });
  // Both addresses of a host have the counts of one log.
  const ofIpv4 = [...found.values()].filter(({ address }) => familyOf(address) === 'A');
  const repeats = (ill: Ill): boolean => ofIpv4.some((other) => rankOf(other) <= rankOf(ill) && isSame(other.counts, ill.counts));
  return [...ofIpv4, ...[...found.values()].filter((ill) => familyOf(ill.address) !== 'A' && !repeats(ill))];
}

/** One ill host may have hundreds of names, so an address is one problem, which its worst name describes. */
function serverErrorsIn(state: State, served: Evidence['served']): readonly Occurrence[] {
  const all = [...state.comparisons.values()]
    .flatMap((comparison) => illIn(state, comparison, served))
    .sort((one, other) => rankOf(one) - rankOf(other) || percentOf(other) - percentOf(one));
  const failing = new Set([...state.comparisons.values()].flatMap(({ errors }) => errors?.failing.map(({ address }) => address) ?? []));
  return Array.from(Map.groupBy(all, (ill) => subjectOf(ill.address, ill)).values(), (own) => {
    const first = own[0] as Ill;
    const alike = own.filter(({ phase }) => phase === first.phase).map(({ comparison }) => comparison.service);
    // Servers that fail together are one incident, although they cross the thresholds some seconds apart, and first for different names.
    const [topic = first.address] = [...serversOf(state.registry, first.comparison.service)]
      .flatMap((each) => (failing.has(each.address) ? each.address : []))
      .sort();
    const isOfServer = subjectOf(first.address, first) === `server ${first.address}`;
    return {
      subject: subjectOf(first.address, first),
      since: first.since,
      names: own.map(({ comparison }) => comparison.service),
      addresses: [first.address],
      topic: isOfServer ? topic : subjectOf(topic, first),
      graceMs: first.phase === 'passing' && hasOneWriter(state, first.comparison.service) ? 0 : graceMsOfPhase[first.phase],
      severity: first.phase === 'failing' && isSevere(first) && !isPassedOn(state, first) ? 'critical' : 'warning',
      describe() {
        const described = describeErrors(state, first, alike.length - 1);
        const held = own.flatMap(({ phase, comparison }) => (phase === 'held' && first.phase !== 'held' ? comparison.service : []));
        return held.length === 0 ? described : { ...described, text: `${described.text}; it is held as an outlier for ${firstOf(held)}` };
      },
    };
  });
}

function describeErrors(state: State, ill: Ill, moreNames: number): Description {
  const { address, phase, comparison, hold, counts, doubt, finding } = ill;
  const { service } = comparison;
  const names = doubt === 'shared-log' ? '' : ` for ${service}${moreNames === 0 ? '' : ` and ${counted(moreNames, 'more name')}`}`;
  const isHarmless = isPassedOn(state, ill);
  const fault = isHarmless || phase === 'passing' ? 'passes failed requests to another host' : 'responds with errors';
  const title = finding === 'hanging' ? `The pages of ${address} hang${names}` : `${address} ${fault}${names}`;
  const command = shellCommand`opengslb explain ${service}`;
  if (phase === 'unproven')
    return { title: `${address} had errors${names}`, text: 'it gets clients, and its access log shows no recovery yet', command };
  const evidence =
    phase === 'held' && hold?.requests
      ? outlierErrorsText(comparison, address, hold.requests)
      : errorsBesideSibling(comparison, address, counts);
  if (passesOn(ill) && hasOneWriter(state, service)) {
    const remedy = `Stop passing requests on: ${service} has failback: manual, so only its primary should get them. ${repair}`;
    return { title, text: evidence, remedy, command };
  }
  if (phase === 'passing') return { title, text: `${evidence}; too few networks show that to move clients`, command };
  if (phase === 'crawled') {
    const text = `${evidence}; ${findingTexts.crawler}`;
    return { title: `${address} responds with errors to a crawler${names}`, text, remedy: findingRemedies.crawler, command };
  }
  if (phase === 'held' && hold !== undefined) {
    const until = state.frozenServices.has(service) ? 'the freeze ends' : formatTime(hold.until);
    const text = `${evidence}; it is held as an outlier until ${until}${blindnessText(comparison, hold)}`;
    return { title, text, remedy: holdRemedy(state, { service, address }, repair), command };
  }
  const { reason, remedy } = whyClientsStay(state, ill);
  const text = `${evidence}; clients are not moved, because ${reason}`;
  return { title, text, effect: isHarmless ? undefined : `Visitors get them, because ${reason}.`, remedy, command };
}

/** Empty if the log of a sibling shows what visitors get there. */
function blindnessText({ errors }: Comparison, { address, requests }: Outlier): string {
  if (errors?.servers.some((other) => other.address !== address && familyOf(other.address) === familyOf(address) && other.successes))
    return '';
  return `; clients would not return early if ${requests?.sibling} were worse, because that needs an agent with a usable log there`;
}

const doubtTexts: Readonly<Record<RequestDoubt, string>> = {
  'shared-log': 'its log has no host names',
  proxy: 'its log shows only a proxy',
};

interface Stay {
  readonly reason: string;
  readonly remedy: string;
}

const findingRemedies: Readonly<Record<ReportedFinding, string>> = {
  crawler: 'Find the failing URL in the access log, and repair it.',
  filtered: 'Let its web server log all requests.',
  unavailable: 'Apache responds with 503 if the application is down, so let the health check reach the application.',
};

function whyClientsStay(state: State, { comparison, address, doubt, finding, hold }: Ill): Stay {
  const { service, errors } = comparison;
  // The other names of the host may work only here. A log without host names cannot tell which of them fail.
  const command =
    doubt === 'shared-log'
      ? shellCommand`opengslb drain ${address} --reason errors`
      : shellCommand`opengslb drain ${address} --service ${service} --reason errors`;
  const drain = `Repair it. Meanwhile, if the pages of another server work, run "${command}".`;
  if (returnOf(comparison, address, state.at) !== undefined) return { reason: 'the other server was worse', remedy: repair };
  if (hold === undefined && mayReturnSoon(comparison, state.at))
    return { reason: 'they have only just arrived', remedy: 'Repair both servers. Visitors return by themselves if this one stays worse.' };
  const siblings = errors?.failing.filter((other) => other.address !== address && familyOf(other.address) === familyOf(address)) ?? [];
  if (siblings.some((other) => other.finding !== 'crawler' && other.finding !== 'filtered'))
    return { reason: 'other servers fail too', remedy: 'Repair what the servers share, such as the database or the release.' };
  if (doubt !== undefined) return { reason: doubtTexts[doubt], remedy: drain };
  if (isOnlyReported(finding)) return { reason: findingTexts[finding], remedy: `${drain} ${findingRemedies[finding]}` };
  if (!detectsOutliers(state.configuration, service)) return { reason: 'outlier_detection is off', remedy: drain };
  if (state.frozenServices.has(service)) return { reason: 'health is frozen', remedy: drain };
  if (errors?.managed.some((each) => each.address === address && each.isUp && each.at >= errors.at))
    return { reason: 'an override keeps it up', remedy: 'Repair the server, or clear the override.' };
  const stay = hold && stayOf(comparison, address);
  return { reason: stayTexts[stay?.reason ?? 'nothing-better'], remedy: repair };
}
