/**
 * Bounds what an overwatch may conclude from the recent results of an address (`docs/partial-failures.md`). The judge does not know which
 * checks have failed, so an address is suspect from the first moment at which a pattern is possible, until the longest hold has ended.
 *
 *     the checks of the overwatch                                  the address
 *     may fail or pass, or take half a second longer               is suspect
 *     fail for the second time in ten minutes                      is suspect
 *     fail while it is suspect                                     stays suspect
 *     pass inside, while its uplink may be blamed                  is suspect
 *     pass, while the log of its host has more than a few errors   is suspect
 *     begin, while it is suspect on a peer                         is suspect for as long as there
 *     fail once, for however long                                  is not: thresholds alone decide
 */
import { getOrCreate } from '../../../base/maps.ts';
import type { Domain } from '../../../events/settings/domains.ts';
import type { Address, NameContext } from '../addresses.ts';
import { hasOutsideChecks, mayBlameUplink } from '../hosts/reports.ts';
import type { Truth } from '../truth.ts';

/** The times count only while the overwatch runs. The memory outlasts a loss of events, after which an older hold may apply again. */
interface Past {
  now: number;
  failedAt: number;
  isFailing: boolean;
  /** The first and the last moment of its bad results, since a person last ended its hold. */
  badSince: number;
  badAt: number;
  respondedAt: number;
  slowAt: number;
  sparedAt: number;
  /** When it was last slow without a working sibling. That may be an overload, after which no slow server is removed for `resultsMs`. */
  overloadedAt: number;
  /** The shortest hold is doubled by relapses, which need no time once holds are undone. */
  mayHaveRelapsed: boolean;
}

export type Pasts = Map<string, Past>;

const slowFromMs = 450;
const resultsMs = 120_000;
const removalsMs = 600_000;
const sparedMs = 600_000;
const holdMs = { min: 180_000, max: 1_800_000 } as const;
const deadAfterChecks = 6;
/** A bad result counts as trouble for this time. */
export const troubleMs = 30_000;
/** A closer look waits at least so much longer than the timeout. */
export const graceMs = 5_000;

const patienceMsOf = ({ timeoutMs }: Address): number => timeoutMs + Math.max(timeoutMs, graceMs);

export function detectsOutliers({ configuration }: Truth, domain: Domain | undefined): boolean {
  const { enabled, outlier_detection: isOn } = configuration.overwatch.validation;
  return enabled && isOn === true && domain !== undefined && domain.outlier_detection !== false;
}

/** Whether it certainly takes the clients of an ill sibling. */
export const isSteady = ({ usableMs, passingMs, weight, suspicion, mayBeReported }: Address): boolean =>
  usableMs >= 0 && passingMs > troubleMs && weight > 0 && !suspicion?.mayBeHeld && !mayBeReported;

/** Whether it may be answered although it fails its checks, because it still serves requests and none of these addresses does better. */
export function mayBeKept({ suspicion, family }: Address, allowed: readonly Address[]): boolean {
  if (!suspicion?.mayBeEjected || !suspicion.mayRespond) return false;
  return suspicion.mayBeSpared || !allowed.some((other) => other.family === family && isSteady(other));
}

export function withSuspicions(
  context: NameContext & { readonly pasts: Pasts },
  addresses: readonly Address[],
  mayBeFrozen: boolean,
): readonly Address[] {
  const { truth, pasts, overwatch, service, domains } = context;
  const mayDetect = domains.some((domain) => detectsOutliers(truth, domain));
  const mayMove = domains.some((domain) => domain?.routing_algorithm !== 'failover' || domain.failback !== 'manual');
  const pastOf = ({ address }: Address): Past => getOrCreate(pasts, `${overwatch} ${service} ${address}`, newPast);
  const suspected = addresses.map((address) => {
    const past = pastOf(address);
    if (context.hasStarted && hasOutsideChecks(truth))
      for (const peer of truth.overwatches) adopt(past, pasts.get(`${peer} ${service} ${address.address}`));
    notePresent(context, address, past, mayBeFrozen, lastErrorAt(truth, address, addresses));
    if (past.badAt === -Infinity) return address;
    const mayBeHeld = mayDetect && isSuspect(address, past);
    const suspicion = {
      mayFlap: past.now - past.badAt <= removalsMs + address.leavesMs,
      mayBeHeld,
      mayBeEjected: mayBeHeld && mayMove,
      mayHaveBeenHeld: mayDetect && mayMove,
      mayRespond: mayBeHeld && past.now - past.respondedAt <= deadAfterChecks * address.intervalMs + 2 * patienceMsOf(address),
      mayBeSpared: past.now - past.sparedAt <= sparedMs || past.now - past.overloadedAt <= resultsMs,
    };
    return { ...address, suspicion };
  });
  for (const own of suspected.filter(({ suspicion }) => suspicion?.mayBeHeld)) {
    const siblings = suspected.filter((other) => other !== own && other.family === own.family);
    const hasSlowSibling = siblings.some((other) => pastOf(other).now - pastOf(other).slowAt <= troubleMs);
    const past = pastOf(own);
    if (past.now - past.slowAt <= troubleMs && siblings.every(({ usableMs }) => usableMs < 0)) past.overloadedAt = past.now;
    if (hasSlowSibling || (siblings.some(({ suspicion }) => suspicion?.mayRespond) && !siblings.some(isSteady)))
      Object.assign(past, { sparedAt: past.now, mayHaveRelapsed: true });
  }
  return suspected;
}

function newPast(): Past {
  const never = { failedAt: -Infinity, badAt: -Infinity, respondedAt: -Infinity, slowAt: -Infinity, sparedAt: -Infinity };
  return { ...never, overloadedAt: -Infinity, now: 0, isFailing: false, badSince: Infinity, mayHaveRelapsed: false };
}

/** A starting overwatch takes the holds of its peers. */
function adopt(past: Past, ofPeer: Past | undefined): void {
  if (ofPeer === undefined) return;
  past.badSince = Math.min(past.badSince, ofPeer.badSince + past.now - ofPeer.now);
  past.badAt = Math.max(past.badAt, ofPeer.badAt + past.now - ofPeer.now);
  past.mayHaveRelapsed ||= ofPeer.mayHaveRelapsed;
}

/** A region with one address of each family is one host, so the log of either address counts for both. */
function lastErrorAt(truth: Truth, own: Address, addresses: readonly Address[]): number {
  const ofRegion = addresses.filter(({ regions }) => regions.some((region) => own.regions.includes(region)));
  const isOneHost = ofRegion.length === 2 && ofRegion.some(({ family }) => family !== own.family);
  return Math.max(...(isOneHost ? ofRegion : [own]).map(({ address }) => truth.logAt(address)?.failedAt() ?? -Infinity));
}

/** Implements the table above. */
function notePresent(
  { truth, overwatch, elapsedMs }: NameContext,
  address: Address,
  past: Past,
  mayBeFrozen: boolean,
  errorAt: number,
): void {
  const { endpoints, outBy, leavesMs, host } = address;
  // Behind NAT, the checks fail once, until the overwatch uses its local address.
  const sight = host.checkedAt === 'either' && endpoints.flatMap(truth.disturbancesOf).length === 0 ? 'fails' : address.sight;
  past.now += elapsedMs;
  const delayMs = Math.max(
    ...endpoints.map((server) => slownessOf(truth, server) + 2 * (truth.roundTripTo(overwatch, server)?.delayMs ?? 0)),
  );
  const isSlow = delayMs >= slowFromMs;
  const isInTime = (server: Address['endpoints'][number]): boolean => truth.conditionOf(server, patienceMsOf(address)) !== 'fails';
  const mayRespond = sight !== 'fails' || (isSlow && address.mayBeReached && endpoints.every(isInTime));
  const isRelapse = !past.isFailing && past.now - past.failedAt <= removalsMs + leavesMs;
  const isUnsteady = sight === 'unsteady' || (host.isInside && mayBlameUplink(truth, overwatch));
  const isBad = isUnsteady || (isSlow && mayRespond) || (sight === 'fails' && (isRelapse || isSuspect(address, past)));
  const erredAt = past.now - truth.now() + errorAt;
  if (erredAt > past.badAt) Object.assign(past, { badSince: Math.min(past.badSince, erredAt), badAt: erredAt });
  // An override or a drain ends a hold.
  if ((outBy === 'down' || outBy === 'drain') && !truth.hasFullDisk(overwatch))
    Object.assign(past, { badSince: Infinity, badAt: -Infinity, failedAt: -Infinity });
  else if (isBad) Object.assign(past, { badSince: Math.min(past.badSince, past.now), badAt: past.now });
  // A freeze keeps the holds, and its results do not count.
  if (mayRespond || mayBeFrozen) past.respondedAt = past.now;
  if (isSlow && mayRespond) past.slowAt = past.now;
  if (sight !== 'works') past.failedAt = past.now;
  past.isFailing = sight === 'fails';
}

function slownessOf(truth: Truth, server: Address['endpoints'][number]): number {
  return truth.disturbancesOf(server).reduce((sum, each) => sum + (each.kind === 'slow' ? each.byMs : 0), 0);
}

/** A hold can begin as long as a bad result counts. Each relapse doubles it, and needs the time of the hold before. */
function isSuspect(address: Address, { now, badSince, badAt, mayHaveRelapsed }: Past): boolean {
  if (badAt === -Infinity) return false;
  const relapses = mayHaveRelapsed ? Infinity : Math.floor(Math.log2(1 + (badAt - badSince) / holdMs.min));
  return now - badAt <= patienceMsOf(address) + resultsMs + Math.min(holdMs.max, holdMs.min * 2 ** relapses);
}
