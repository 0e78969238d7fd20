/**
 * Law 2 for a shift: a target that fails beside a working server gets no clients any more (`docs/releasing-a-canary.md`). Law 4 for the
 * target of `failover --to`: it gets the clients whenever it works (`docs/routing.md`).
 */
import type { Address } from './addresses.ts';
import type { Answer } from './answer-rules.ts';
import { mayBeKept } from './illnesses/suspicions.ts';
import type { Entry } from './ledger.ts';
import { clientText, settingOf } from './names.ts';
import { mayOverflow } from './primary-rules.ts';
import type { RuleContext } from './truth.ts';

export interface ShiftMemory {
  shift: Entry | undefined;
  target: 'unknown' | 'has worked' | 'has failed';
}

export const newShiftMemory = (): ShiftMemory => ({ shift: undefined, target: 'unknown' });

/** IPv6 follows IPv4, so a target that has the last working IPv4 address gets clients of both families (`docs/reference/routing.md`). */
const canReplaceTarget = ({ family }: Address, name: Answer['name']): boolean =>
  family === 'A' || settingOf(name, (domain) => domain.address_families) === 'independent' || !name.listed.some((a) => a.family === 'A');

/** An overwatch waits 5 s for the contact with its peers, and reads that contact once a second. */
const contactMs = 7_000;

/** Whether the overwatch has reached most overwatches for so long. One that may be cut off aborts no shift. */
function isLinkedFor({ overwatch }: Answer['name'], ms: number, { truth: { overwatches }, links }: RuleContext): boolean {
  return 2 * overwatches.filter((peer) => peer === overwatch || links(peer, overwatch) > ms).length > overwatches.length;
}

export function checkShift({ name, view, preferred, answered, results }: Answer, memory: ShiftMemory, sources: RuleContext): void {
  const [shift, isUncertain] = [...name.used].find(([{ kind }]) => kind === 'shift') ?? [];
  const isTarget = ({ address, regions }: Address): boolean => [address, ...regions].includes(shift?.values[0] as string);
  const targets = name.addresses.filter((each) => isTarget(each) && each.mayBeListed);
  // Removing the target ends the shift.
  const isRunning = isUncertain === false && targets.length > 0 && targets.every(({ isListed, mayBeUp }) => isListed && !mayBeUp);
  if (!isRunning || shift !== memory.shift) Object.assign(memory, { shift: isRunning ? shift : undefined, target: 'unknown' });
  if (!isRunning) return;
  const others = preferred.filter((each) => !isTarget(each) && each.weight > 0);
  const stable = others.some((each) => canReplaceTarget(each, name)) ? others : [];
  function hasFailed({ failingMs, leavesMs, intervalMs, timeoutMs, mayBeOutByPlan, balancer }: Address): boolean {
    // A silent target must fail one more check after the peers were reached.
    const proofMs = sources.truth.overwatches.length === 1 ? 0 : contactMs + intervalMs + timeoutMs;
    const isProven = balancer?.isOut === true || (failingMs > leavesMs + proofMs && isLinkedFor(name, proofMs, sources));
    return isProven && !mayBeOutByPlan && stable.some(({ usableMs }) => usableMs > Math.max(failingMs, leavesMs));
  }
  if (memory.target === 'unknown' && targets.every(({ usableMs }) => usableMs >= 0)) memory.target = 'has worked';
  if (memory.target === 'has worked' && targets.every((each) => hasFailed(each) && !mayBeKept(each, view.allowed)))
    memory.target = 'has failed';
  // A shift takes no client from a target that the algorithm alone would select.
  if (memory.target !== 'has failed' || (name.algorithm !== 'round-robin' && name.algorithm !== 'weighted')) return;
  const canary = answered.find((each) => isTarget(each) && stable.some(({ family }) => family === each.family));
  const reason = canary && `${canary.address} is answered${clientText(view)}, although it has failed as the target of a shift`;
  if (targets.some(({ usableMs }) => usableMs >= 0)) results.check('failed-canary-is-avoided', reason);
}

/** The entry of the `failover` command, if that is certainly the last change of the name, and has not expired. */
function lastChoiceOf({ used, overwatch, service, now }: Answer['name']): Entry | undefined {
  const entries = [...used.keys()];
  const [choice, other] = entries.filter(({ kind }) => kind === 'shift');
  if (choice?.service !== service || other !== undefined || now > (choice.expiresAt ?? Infinity) - 10_000) return undefined;
  const { change, values } = choice;
  const isOfFailover = entries.some((each) => each.kind === 'primary' && each.change === change) && !values.slice(1).some(Boolean);
  const isLast = entries.every((each) => each.change === change || each.change.certainFrom < change.at);
  return isOfFailover && isLast && change.mustBeOn.has(overwatch) && !change.isPending ? choice : undefined;
}

export function checkChosenStandby({ name, view, answered, results }: Answer): void {
  const isPlain = name.algorithm === 'failover' && !name.mayBeFrozen && !view.isRestricted && !mayOverflow(name);
  const to = isPlain && settingOf(name, ({ failback }) => failback) === 'auto' ? lastChoiceOf(name)?.values[0] : undefined;
  const region = name.listed.find(({ address, regions }) => [address, ...regions].includes(to as string))?.regions[0];
  const isThere = ({ regions }: Address): boolean => regions.includes(region as string);
  const works = ({ usableMs, suspicion }: Address): boolean => usableMs >= 0 && !suspicion?.mayBeHeld;
  if (region === undefined || !name.listed.filter(isThere).every(works)) return;
  results.check(
    'chosen-standby-is-answered',
    !answered.some(isThere) && `${to} was chosen and works, but is not answered${clientText(view)}`,
  );
}
