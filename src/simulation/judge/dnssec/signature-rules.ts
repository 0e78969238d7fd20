/** Law 5 for a resolver that validates: the responses for load-balanced names are proven by the keys that their overwatch publishes. */
import type { Results } from '../laws.ts';
import type { SeenName, View } from '../names.ts';
import { type Ask, anyClient, keysIn } from '../responses.ts';
import type { Rest } from '../rest.ts';
import type { StepPeriod, Truth } from '../truth.ts';
import { type Anchors, validated } from './validator.ts';

type SignedName = Pick<SeenName, 'overwatch' | 'service'> & { readonly views: readonly Pick<View, 'responses'>[] };

export type SignatureCheck = (name: SignedName, ask: Ask, results: Results) => void;

export function createSignatureCheck(truth: Truth, rest: Rest): SignatureCheck {
  const { configuration, now, overwatches, hasRightClock } = truth;
  const zones = configuration.dns.zones.map(({ name }) => name).sort((one, other) => other.length - one.length);
  /** The valid packets, by zone and key tags. The judge reads the same packets every second, and verifies each only once. */
  const verified = new Map<string, Set<string>>();
  /** The starts of each overwatch with a wrong clock. */
  const wrongStarts = new Map(overwatches.map((overwatch) => [overwatch, new Set<number>()]));
  const misled = new Set<string>();

  /** After a second start with a wrong clock, the log has no right time either. Two wrong clocks confirm each other. */
  function mayLackTime(overwatch: string): boolean {
    const [starts, startedAt] = [wrongStarts.get(overwatch) as Set<number>, truth.runningSince(overwatch) ?? 0];
    const isWrongAt = ({ step, since, until }: StepPeriod) =>
      step.clock_step?.node === overwatch && since <= startedAt && startedAt <= until;
    if (truth.steps().some(isWrongAt)) starts.add(startedAt);
    if (starts.size > 1 || overwatches.filter((each) => !hasRightClock(each)).length > 1) misled.add(overwatch);
    return misled.has(overwatch);
  }

  return ({ overwatch, service, views }, ask, always) => {
    const isMisled = mayLackTime(overwatch);
    // Once the clocks are right again, the overwatch needs time to learn that.
    const results = isMisled ? rest.held.resultsOf(overwatch, service) : always;
    const excuse = isMisled && !overwatches.every(hasRightClock) && 'wrong-clock';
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
