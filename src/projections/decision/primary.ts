/**
 * The primary of a failover service with `failback: manual` or `delay`, as a state machine. Each address family is in one of four states:
 *
 *     none      the name has had no primary, and no server can take the role
 *     serving   one of the servers has the role. It works, or no standby could take over
 *     waiting   a standby could take over, but the primary, or a server that would precede the standby, may still turn out to work
 *     absent    with `manual`: the primary is none of the servers at present, and keeps the role
 *
 * A step has three stages. A choice replaces the memory (`choice.ts`). With `manual`, the name may then wait for a primary that is none
 * of its servers (`absence.ts`). Otherwise the servers compete (`election.ts`).
 */
import assert from 'node:assert/strict';
import { addressBits } from '../../base/network-bits.ts';
import type { Family } from '../routing/routed-service.ts';
import { awaitAbsent, awaitDeleted } from './absence.ts';
import { applyChoice } from './choice.ts';
import { type ByFamily, type Contest, isUsable, ofFamily, type Primary, type PrimaryMemory, primaryAt } from './contest.ts';
import { elect } from './election.ts';

export const noMemory: PrimaryMemory = { primary: { A: null, AAAA: null }, takeoverSince: { A: null, AAAA: null } };

export interface Step {
  /** Only the families of the contest count. */
  readonly primaries: ByFamily<Primary>;
  /** The primaries after the choice. Any further difference is a takeover. */
  readonly predecessors: PrimaryMemory['primary'];
  /** Whether the choice has had its effect. Otherwise the next step needs it again. */
  readonly endsChoice: boolean;
}

/** `choice`: the primaries that a person or a peer has chosen. */
export function next(before: PrimaryMemory, contest: Contest, choice?: PrimaryMemory['primary']): Step {
  const { memory, endsChoice } = applyChoice(before, contest, choice);
  const primaries = contest.failback === 'manual' ? nextManual(memory, contest) : elect(memory, contest);
  for (const family of contest.families) assertInvariants(family, primaries[family], memory, contest);
  return { primaries, predecessors: memory.primary, endsChoice };
}

export function memoryOf({ A, AAAA }: ByFamily<Primary>): PrimaryMemory {
  const sinceOf = (primary: Primary): number | null => (primary.kind === 'waiting' ? primary.since : null);
  return { primary: { A: A.address, AAAA: AAAA.address }, takeoverSince: { A: sinceOf(A), AAAA: sinceOf(AAAA) } };
}

function nextManual(before: PrimaryMemory, contest: Contest): ByFamily<Primary> {
  const ordered = inAddressOrder(contest);
  const { primary, wait } = awaitDeleted(before, ordered) ?? awaitAbsent(before, contest, ordered);
  if (wait === 'unlimited') return { A: primaryAt(primary.A, contest), AAAA: primaryAt(primary.AAAA, contest) };
  if (wait !== undefined)
    return { A: { kind: 'waiting', address: primary.A, ...wait }, AAAA: { kind: 'waiting', address: primary.AAAA, ...wait } };
  // A name that gets `failback: manual` while it is answered keeps its server.
  const isNew = contest.families.every((family) => primary[family] === null && before.takeoverSince[family] === null);
  const elected = elect({ primary, takeoverSince: before.takeoverSince }, isNew ? contest : ordered);
  // The wait for the first primary may be one of both families, and must not depend on whether another step follows.
  const beginsWait = isNew && contest.families.some((family) => elected[family].kind === 'waiting');
  return beginsWait ? nextManual(memoryOf(elected), contest) : elected;
}

/**
 * Agents reach the overwatches in different orders, and all must select the same primary. So the servers that have registered themselves
 * follow the others of their region, in the order of their addresses.
 */
function inAddressOrder(contest: Contest): Contest {
  const { regions, contenders } = contest;
  if (!contenders.some(({ isSelfRegistered }) => isSelfRegistered)) return contest;
  const placed = contenders.map((contender) => ({
    contender,
    region: regions.indexOf(contender.regions[0] as string),
    address: contender.isSelfRegistered ? addressBits(contender.address).value : -1n,
  }));
  placed.sort((one, other) => one.region - other.region || Number(one.address - other.address));
  return { ...contest, contenders: placed.map(({ contender }) => contender) };
}

function assertInvariants(family: Family, { kind, address, dueAt }: Primary, before: PrimaryMemory, contest: Contest): void {
  const { contenders, families, failback, deleted, now } = contest;
  assert(dueAt === null || dueAt > now, 'I14: a wait ends in the future');
  assert(kind !== 'absent' || failback === 'manual', 'I14: only a manual primary keeps the role while it is absent');
  if (failback !== 'manual' || deleted !== undefined || family !== families[0] || address === before.primary[family]) return;
  const predecessor = ofFamily(contenders, family).find((each) => each.address === before.primary[family]);
  assert(predecessor === undefined || !isUsable(predecessor), 'I14: a usable manual primary stays');
}
