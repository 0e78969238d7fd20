/**
 * Tells which addresses have been ill. Thresholds no longer say whether such an address is answered, so the rules about thresholds leave
 * it to `harm-rules.ts`, which asks what clients lose. The judge does not know which checks have failed, so a possible pattern is enough.
 *
 *     the checks of the overwatch                                  the address
 *     may fail or pass, or take half a second longer               is ill
 *     fail for the second time                                     is ill
 *     pass inside, while its uplink may be blamed                  is ill
 *     pass, while the log of its host has more than a few errors   is ill
 *     begin, after it has been ill on a peer                       is ill
 *     fail once, for however long                                  is not: thresholds alone decide
 */
import type { Domain } from '../../../events/settings/domains.ts';
import { type Disturbance, delayMsOf } from '../../world/servers.ts';
import type { Address } from '../addresses.ts';
import { mayBlameUplink } from '../hosts/reports.ts';
import type { NameContext } from '../observe-addresses.ts';
import type { Truth } from '../truth.ts';

/** The time since each state, while the overwatch ran. It outlasts a loss of events, after which an older illness may count again. */
const newPast = () => ({ illMs: Infinity, failedMs: Infinity, respondedMs: Infinity, isFailing: false, isAlone: true });
type Past = ReturnType<typeof newPast>;
export type Pasts = Map<string, Past>;
type Context = NameContext & { readonly pasts: Pasts; readonly mayBeFrozen: boolean; readonly mayMove: boolean };

const slowFromMs = 450;
/** The promises of `working-server-returns` and `failed-server-leaves` for a server that has been ill. */
const forgottenAfterMs = 35 * 60_000;
const deadAfterChecks = 6;
/** A bad result counts as trouble for this time. */
export const troubleMs = 30_000;
/** A closer look waits at least so much longer than the timeout. */
export const graceMs = 5_000;

const patienceMsOf = ({ timeoutMs }: Address): number => timeoutMs + Math.max(timeoutMs, graceMs);
export const disturbancesOf = (truth: Truth, { endpoints }: Address): readonly Disturbance[] => endpoints.flatMap(truth.disturbancesOf);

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
  return !suspicion.isAlone || !allowed.some((other) => other.family === family && isSteady(other));
}

export function withSuspicions(context: Context, addresses: readonly Address[]): readonly Address[] {
  const { truth, pasts, overwatch, service, domains, mayMove } = context;
  const mayBeHeld = domains.some((domain) => detectsOutliers(truth, domain));
  const pastOf = ({ address }: Address): Past => pasts.getOrInsertComputed(`${overwatch} ${service} ${address}`, newPast);
  const isIll = (address: Address): boolean => pastOf(address).illMs <= forgottenAfterMs;
  for (const address of addresses) notePresent(context, address, pastOf(address), failedAgoMsOf(truth, address, addresses));
  return addresses.map((own) => {
    const past = pastOf(own);
    const siblings = isIll(own) ? addresses.filter((other) => other !== own && other.family === own.family) : undefined;
    past.isAlone = siblings === undefined || (past.isAlone && !siblings.some(isIll) && siblings.some(({ usableMs }) => usableMs >= 0));
    if (siblings === undefined) return own;
    const mayRespond = mayBeHeld && past.respondedMs <= deadAfterChecks * own.intervalMs + 2 * patienceMsOf(own);
    return { ...own, suspicion: { mayBeHeld, mayBeEjected: mayBeHeld && mayMove, mayRespond, isAlone: past.isAlone } };
  });
}

/** A region with one address of each family is one host, so the log of either address counts for both. */
function failedAgoMsOf(truth: Truth, own: Address, addresses: readonly Address[]): number {
  const ofRegion = addresses.filter(({ regions }) => regions.some((region) => own.regions.includes(region)));
  const isOneHost = ofRegion.length === 2 && ofRegion.some(({ family }) => family !== own.family);
  return Math.min(...(isOneHost ? ofRegion : [own]).map(({ address }) => truth.logAt(address)?.failedAgoMs() ?? Infinity));
}

/** Implements the table above. */
function notePresent(context: Context, address: Address, past: Past, pagesFailedMs: number): void {
  const { truth, pasts, overwatch, service, elapsedMs, mayBeFrozen } = context;
  const { endpoints, host } = address;
  // Behind NAT, the checks fail once, until the overwatch uses its local address.
  const sight = host.checkedAt === 'either' && disturbancesOf(truth, address).length === 0 ? 'fails' : address.sight;
  const isSlow = endpoints.some(
    (server) => delayMsOf(truth.disturbancesOf(server)) + 2 * (truth.roundTripTo(overwatch, server)?.delayMs ?? 0) >= slowFromMs,
  );
  const isInTime = (server: Address['endpoints'][number]): boolean => truth.conditionOf(server, patienceMsOf(address)) !== 'fails';
  const mayRespond = sight !== 'fails' || (isSlow && address.mayBeReached && endpoints.every(isInTime));
  const failsAgain = sight === 'fails' && Math.min(past.illMs, past.isFailing ? Infinity : past.failedMs) <= forgottenAfterMs;
  const isUnsteady = sight === 'unsteady' || (host.isInside && mayBlameUplink(truth, overwatch));
  const peers = context.hasStarted ? truth.overwatches : [];
  const ofPeers = peers.map((peer) => pasts.get(`${peer} ${service} ${address.address}`)?.illMs ?? Infinity);
  past.illMs = isUnsteady || (isSlow && mayRespond) || failsAgain ? 0 : Math.min(past.illMs + elapsedMs, pagesFailedMs, ...ofPeers);
  // The results during a freeze do not count.
  past.respondedMs = mayRespond || mayBeFrozen ? 0 : past.respondedMs + elapsedMs;
  past.failedMs = sight === 'works' ? past.failedMs + elapsedMs : 0;
  past.isFailing = sight === 'fails';
}
