/** Problems of a manual primary that stays although it fails: by the votes of peers (`health/peer-votes.ts`), or for lack of a healthy standby. */

import { shellCommand } from '../../base/shell-command.ts';
import { minuteMs } from '../../base/values/duration.ts';
import { familyOf } from '../answers/address-family.ts';
import { candidatesWithin } from '../answers/answers.ts';
import { type Candidate, isLeaving } from '../answers/candidate-tiers.ts';
import { failoverTarget } from '../answers/primaries.ts';
import { mayStepIn } from '../answers/responding-servers.ts';
import { summaryOf } from '../decision/condition.ts';
import { isUsable } from '../decision/contest.ts';
import { outcomeOf } from '../decision/majority.ts';
import { thresholdsOf } from '../health/check-settings.ts';
import { type BackendHealth, healthOf } from '../health/health.ts';
import { hasPeerVotes, tallyOf } from '../health/peer-votes.ts';
import { passesForPeer } from '../health/reports.ts';
import { votesText } from '../health/votes.ts';
import { serverOf } from '../servers/registry.ts';
import { isManualPrimary } from '../servers/replaced-servers.ts';
import { isReceived } from '../situation/service.ts';
import type { State } from '../state.ts';
import { hasOnePrimary } from '../traffic-moves/traffic-moves.ts';
import type { Description, Occurrence, Rule } from './rule.ts';

export const takeoverRules = {
  'primary-disputed': {
    meaning: 'The primary of a name fails the checks of this overwatch, and the votes of its peers keep it. Critical after a tie',
    severities: ['warning', 'critical'],
    graceMs: { critical: minuteMs },
    isOfName: true,
    remedy: 'Repair the network between this overwatch and the primary. Switch to the standby only if clients fail too.',
    runbook: 'runbooks/peer-problems.md#primary-disputed',
    find: ({ state }) => manualNames(state).flatMap((service) => disputesOf(state, service)),
  },
  'standby-responds': {
    meaning:
      'The manual primary of a name is dead. Its standby fails the check with a status below 500, so it may work, but does not take over',
    severities: ['critical'],
    graceMs: 0,
    isCommon: true,
    isOfName: true,
    remedy:
      'Try the standby in a browser. If it works, promote it and switch to it. Then let the check through its login or bot protection.',
    runbook: 'runbooks/peer-problems.md#standby-responds',
    find: ({ state }) => manualNames(state).flatMap((service) => respondingStandbyOf(state, service)),
  },
} satisfies Record<string, Rule>;

function manualNames({ failoverStates, configuration }: State): readonly string[] {
  return [...failoverStates.keys()].filter((service) => hasOnePrimary(configuration?.domains.get(service)));
}

/** The chat has already heard that all checks fail, and would not hear that visitors fail now too. */
function respondingStandbyOf(state: State, service: string): readonly Occurrence[] {
  if (![...(state.health.get(service)?.values() ?? [])].some(({ respondedAgo }) => respondedAgo !== undefined)) return [];
  const candidates = candidatesWithin(state, service, undefined);
  const primaries = candidates.filter(({ servers }) => isManualPrimary(state, servers[0].server));
  const isDead = ({ servers: [{ server, condition }] }: Candidate): boolean =>
    summaryOf(condition) === 'failing' && !condition.reports.rejectsChecks && !passesForPeer(state, server);
  const standby = candidates.find((each) => !primaries.includes(each) && each.servers.every((port) => mayStepIn(state, port)));
  const [primary] = primaries;
  if (primary === undefined || standby === undefined || !primaries.every(isDead) || candidates.some(isUsable)) return [];
  const errorAt = ({ address, servers }: Candidate) => healthOf(state.health, service, address, servers[0].server.port)?.lastError;
  return [
    {
      subject: service,
      title: `The primary of ${service} is dead, and its standby may work`,
      text: `its primary ${primary.address} fails (${errorAt(primary)}), and ${standby.address} still responds (${errorAt(standby)}). Run the command only if that standby works, and is promoted`,
      effect: 'Visitors still get the primary, because of failback: manual.',
      command: shellCommand`opengslb failover ${service} --to ${failoverTarget(state, service, standby.address)}`,
    },
  ];
}

/** At most one: a tie, or else any other dispute. */
function disputesOf(state: State, service: string): readonly Occurrence[] {
  const disputed = [...(state.health.get(service)?.values() ?? [])].filter((health) => isDisputedPrimary(state, health));
  const tied = disputed.find((health) => outcomeOf(tallyOf(state, health, health.repeated?.votes ?? [])) === 'tie');
  const health = tied ?? disputed[0];
  return health === undefined
    ? []
    : [{ subject: service, severity: tied ? 'critical' : 'warning', describe: () => describeDispute(state, health, health === tied) }];
}

function isDisputedPrimary(state: State, { repeated, run, last: { service, address, port } }: BackendHealth): boolean {
  if (!repeated?.ok || repeated.votes.length === 0 || !hasPeerVotes(state, service)) return false;
  const server = serverOf(state.registry, service, address, port);
  if (server === undefined || run < thresholdsOf(state.configuration, server).failure) return false;
  // With `failover_between: regions`, the primary is a region, and each of its answered servers has visitors.
  const isPooled = state.configuration?.domains.get(service)?.failover_between === 'regions';
  return isManualPrimary(state, server) || (isPooled && isReceived(state, service, address));
}

/** `status` prints the command without the remedy. */
const caution = 'Repair the path; run the command only if clients fail too, and the standby is promoted';

function describeDispute(state: State, { last: { service, address, error }, repeated }: BackendHealth, isTie: boolean): Description {
  const target = standbyOf(state, service, address);
  return {
    effect: isTie ? 'It is unknown whether visitors reach the primary.' : undefined,
    title: `The primary of ${service} fails from some overwatches`,
    text: `its primary ${address} fails here (${error}), and stays by ${isTie ? 'a tie' : 'the majority'}: ${votesText(repeated?.votes ?? [], error)}. ${caution}`,
    command:
      target === undefined ? shellCommand`opengslb explain ${service} --all` : shellCommand`opengslb failover ${service} --to ${target}`,
  };
}

/** The argument of `failover --to` for the first standby that passes the checks of this overwatch. */
function standbyOf(state: State, service: string, primary: string): string | undefined {
  const passing = candidatesWithin(state, service, undefined).filter((each) => {
    const passes = each.servers.every(({ server }) => healthOf(state.health, service, server.address, server.port)?.last.ok);
    return passes && each.family === familyOf(primary) && isUsable(each) && !isLeaving(each);
  });
  const present = failoverTarget(state, service, primary);
  return passing.map(({ address }) => failoverTarget(state, service, address)).find((target) => target !== present);
}
