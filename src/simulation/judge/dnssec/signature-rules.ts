/** Law 5 for a resolver that validates: the responses for load-balanced names are proven by the keys that their overwatch publishes. */
import type { Results } from '../laws.ts';
import type { SeenName, View } from '../names.ts';
import { type Ask, anyClient, keysIn } from '../responses.ts';
import type { Links, Truth } from '../truth.ts';
import { type Anchors, validated } from './validator.ts';

type SignedName = Pick<SeenName, 'overwatch' | 'service'> & { readonly views: readonly Pick<View, 'responses'>[] };

export type SignatureCheck = (name: SignedName, ask: Ask, results: Results) => void;

/** Peers compare their clocks every 3 s, and new signatures take a moment. */
const comparedWithinMs = 10_000;

export function createSignatureCheck(truth: Truth, links: Links): SignatureCheck {
  const { configuration, now, overwatches, hasRightClock } = truth;
  const zones = configuration.dns.zones.map(({ name }) => name).sort((one, other) => other.length - one.length);
  /** The valid packets, by zone and key tags. The judge reads the same packets every second, and verifies each only once. */
  const verified = new Map<string, Set<string>>();
  /** By overwatch: what has misled it. */
  const misled = new Map<string, 'start' | 'peer'>();
  const misledAt = new Map<string, number>();
  const firstWrongStarts = new Map<string, number>();

  /** After a second start with a wrong clock, the log has no right time either, until a correction or a peer shows it. Wrong clocks confirm each other for good. */
  function mayLackTime(overwatch: string): boolean {
    const startedAt = truth.runningSince(overwatch) ?? 0;
    const isWrongStart = now() - startedAt <= 2_000 && !hasRightClock(overwatch);
    const isSecond = isWrongStart && firstWrongStarts.getOrInsertComputed(overwatch, () => startedAt) !== startedAt;
    const hasPeer = overwatches.some((peer) => peer !== overwatch && hasRightClock(peer) && links(peer, overwatch) > comparedWithinMs);
    if (overwatches.filter((each) => !hasRightClock(each)).length > 1) misled.set(overwatch, 'peer');
    else if (hasRightClock(overwatch) || (hasPeer && misled.get(overwatch) === 'start')) misled.delete(overwatch);
    else if (isSecond && !hasPeer) misled.set(overwatch, 'start');
    if (misled.has(overwatch)) misledAt.set(overwatch, now());
    return now() - (misledAt.get(overwatch) ?? -Infinity) <= comparedWithinMs;
  }

  return ({ overwatch, service, views }, ask, results) => {
    const excuse = mayLackTime(overwatch) && 'confirmed-wrong-time';
    const zone = zones.find((name) => `.${service}`.endsWith(`.${name}`));
    const keys = zone === undefined ? undefined : ask(zone, 'DNSKEY', anyClient, 1);
    if (zone === undefined || keys === undefined || keys.data.length === 0) return;
    if (results.excuses('answer-validates', excuse)) return;
    const known = verified.getOrInsertComputed(`${zone} ${keys.data.join()}`, () => new Set());
    const all = [keys, ...views.flatMap(({ responses }) => [responses.A, responses.AAAA])];
    let fault: string | undefined;
    for (const packet of all.flatMap(({ rcode, packets }) => (rcode === 'NOERROR' || rcode === 'NXDOMAIN' ? packets : []))) {
      if (known.has(packet)) continue;
      fault ??= faultOf(packet, new Map([[zone, keysIn(keys)]]), now());
      if (fault === undefined) known.add(packet);
    }
    results.check('answer-validates', fault && `a validating resolver rejects its response: ${fault}`);
  };
}

function faultOf(packet: string, anchors: Anchors, at: number): string | undefined {
  try {
    validated(Buffer.from(packet, 'latin1'), anchors, at);
    return undefined;
  } catch (error) {
    return (error as Error).message;
  }
}
