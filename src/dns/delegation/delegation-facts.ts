/**
 * Turns a check into the facts from which problems follow. Pure. Every node checks by default, also if its zones are internal, or have always
 * worked with other NS records than the parent has. So the past of a zone decides how much a finding counts.
 */
import type { DelegationFacts } from '../../projections/problems/facts.ts';
import { pointsHere } from './compare.ts';
import { type Finding, findingSeverities, followNextStep, isDifference } from './findings.ts';
import type { Situation } from './handover.ts';
import type { Judgement } from './move.ts';
import { type Observation, parentDsOf } from './observe.ts';
import type { OwnZone } from './own-zones.ts';

export interface DelegationCheck extends Judgement {
  readonly zone: OwnZone;
  readonly at: number;
  readonly observation: Observation;
  /** Undefined: nothing was asked. */
  readonly situation: Situation | undefined;
}

export interface ZonePast {
  /** Whether the operator evidently wants the zone to be delegated. */
  readonly isExpected: boolean;
  readonly wasDelegated: boolean;
  /** Whether a check has ever found no flaw. */
  readonly hasMatched: boolean;
  readonly before: DelegationFacts | undefined;
}

/** A delegation without a DS record works, and may be intended. */
export const isFlaw = (finding: Finding): boolean =>
  (isDifference(finding) && finding.kind !== 'ds-missing') || finding.kind === 'nameserver-unreachable';

/**
 *     the parent          ever delegated here   findings                    status
 *     does not respond    any                   any                         as before if that was a difference; else as below
 *     any                 no                    a nameserver has other keys other-key
 *     any                 no, and not expected  any                         -
 *     responds            no                    any                         not-delegated
 *     names only others   yes                   any, of an emptied zone     moving, if it was so before
 *     names only others   any                   warnings in a planned move  moving, unless a nameserver of the zone is lame
 *     responds            any                   those of a planned move     moving, unless a nameserver is silent
 *     any                 yes                   a difference                broken if it is critical or nothing points here; else differs
 *     any                 yes                   a nameserver is silent      nameserver-silent
 *     any                 any                   another unknown one         unchecked
 *     responds            yes                   none, or notices            -
 */
export function factsOf(check: DelegationCheck, past: ZonePast): DelegationFacts | undefined {
  const { zone, at, findings, move } = check;
  const { wasDelegated, before } = past;
  const isHere = isDelegatedHere(check, past);
  if (isHere === undefined && (before?.status === 'broken' || before?.status === 'differs')) return before;
  const facts = (status: DelegationFacts['status'], shown: readonly Pick<Finding, 'message'>[]): DelegationFacts => {
    const since = before?.status === status ? before.since : at;
    return { zone: zone.name, status, messages: shown.map(({ message }) => message), since };
  };
  const otherKeys = findings.filter(({ kind }) => kind === 'nameserver-other-key');
  if (!wasDelegated && otherKeys.length > 0) return facts('other-key', otherKeys);
  if (!wasDelegated && !past.isExpected) return undefined;
  const differences = findings.filter(isDifference);
  const ofMove = move === undefined ? [] : [{ message: move.resolvers }];
  if (isHere === false && !wasDelegated) return facts('not-delegated', move === undefined ? differences : ofMove);
  // The last step of the way out removes the records that announced the move, and then the zone from one overwatch after the other.
  if (isHere !== true && before?.status === 'moving' && check.situation?.contents().isEmpty) return before;
  // Resolvers are leaving these nameservers, so a flaw such as a lost packet must not make the delegation to others look stolen.
  const isHarmless = ({ kind, remedy }: Finding): boolean =>
    findingSeverities[kind] !== 'critical' && (remedy === followNextStep || (isHere === false && kind !== 'nameserver-lame'));
  const isPlanned = move?.isPlanned === true && differences.every(isHarmless);
  const tolerated = isTolerated(check, past) && { isTolerated: true as const };
  if (wasDelegated && differences.length > 0 && !isPlanned) {
    const isBroken = isHere === false || differences.some(({ kind }) => findingSeverities[kind] === 'critical');
    const hidesNameserver = differences.some(({ kind }) => kind === 'ns-missing' || kind === 'glue-missing' || kind === 'glue-wrong');
    if (isBroken) return facts('broken', differences);
    return { ...facts('differs', [...new Set([...otherKeys, ...differences])]), ...(hidesNameserver && { hidesNameserver }), ...tolerated };
  }
  const silent = findings.filter(({ kind }) => kind === 'nameserver-unreachable');
  if (isHere && silent.length > 0) return { ...facts('nameserver-silent', silent), ...tolerated };
  if (isPlanned && !(move.isDue && move.step.kind === 'stop-old-nameservers')) return facts('moving', ofMove);
  const unknown = findings.filter(({ kind }) => findingSeverities[kind] === 'unknown');
  return unknown.length > 0 ? facts('unchecked', unknown) : undefined;
}

/** A parent may always have used other names for the overwatches. A failed lookup of such a name is no lost delegation. */
function isDelegatedHere({ zone, observation }: DelegationCheck, { isExpected, hasMatched }: ZonePast): boolean | undefined {
  const isHere = pointsHere(zone, observation);
  const hasFailedLookup = [...observation.lookups.values()].some((found) => 'failure' in found);
  const hasNameservers = observation.parent.views.some(({ nameservers }) => nameservers.length > 0);
  return isHere === false && hasFailedLookup && hasNameservers && !isExpected && !hasMatched ? undefined : isHere;
}

/** A flaw that a working delegation has always had is no news. Different keys make validation fail as soon as the parent has a DS record. */
function isTolerated({ observation, findings }: DelegationCheck, { isExpected, hasMatched }: ZonePast): boolean {
  const breaksValidation = findings.some(({ kind }) => kind === 'nameserver-other-key') && parentDsOf(observation).length > 0;
  return !isExpected && !breaksValidation && !(hasMatched && findings.some(isFlaw));
}
