/**
 * Laws 1, 2 and 7 for servers that fail in part. A server is *ill* if one disturbance is so plain that its checks must show it.
 *
 *     of the servers of a name           after the time to notice it                                       guarantee
 *     one is ill, all others steady      it is not answered, unless a limit or a manual primary keeps it   ill-server-leaves
 *     two fail requests, others steady   the same for the worse one, or for one of two that are alike      ill-server-leaves
 *     all have the same illness          they stay in the answers                                          ill-servers-stay
 *     one or all                         `status` has a problem                                            illness-is-reported
 */
import { type Address, isInUse } from '../addresses.ts';
import { sharingAnswers } from '../answer-rules.ts';
import { mayBeWithheld } from '../containers.ts';
import { type Expectation, problemOf, type ShownProblem, type Watch } from '../light-rules.ts';
import { clientText, lastingFor, mayWaitForPrimary, type SeenName, secondsText, type View } from '../names.ts';
import type { RuleContext, Truth } from '../truth.ts';
import { detectsOutliers, disturbancesOf, graceMs, isSteady, troubleMs } from './suspicions.ts';

interface Illness {
  readonly kind: 'failing' | 'flapping' | 'slow' | 'late';
  readonly text: string;
  readonly noticedMs: number;
  /** Of failed requests. */
  readonly share?: number;
}

/** Closer looks find a pattern within this time. */
const patternMs = 60_000;
/** The chance that all scheduled checks pass until the judge expects a closer look. */
const luck = 1e-4;
/** With less, a server can seem well for minutes by chance. With more, it can seem dead. */
const shares = { min: 0.3, max: 0.7 } as const;
const slowFromMs = 800;
/** After this time, slowness may have become the usual time of a server. */
const usualAfterMs = 600_000;
/** An overload is reported for this time after its last sign. */
const reportedMs = troubleMs + 60_000;
const codes = { outlier: 'server-outlier', flapping: 'server-flapping', overloaded: 'service-overloaded' } as const;

const hasPlainShare = ({ share = shares.min }: Illness): boolean => share >= shares.min && share <= shares.max;

function illnessOf(truth: Truth, address: Address): Illness | undefined {
  const { endpoints, intervalMs, leavesMs, returnsMs, sight } = address;
  const [only, ...others] = disturbancesOf(truth, address);
  const isUsed = isInUse(address) && !mayBeWithheld(address);
  if (only === undefined || others.length > 0 || endpoints.length > 1 || !isUsed || !address.isReached || address.balancer)
    return undefined;
  if (endpoints.some((server) => truth.conditionOf(server, Infinity) === 'fails')) return undefined;
  if (only.kind === 'failing') {
    // A rare failure starts closer looks, but those may find no further ones.
    const foundShare = Math.min(shares.max, only.share * (1 - (1 - only.share) ** 30) ** 3);
    const noticedMs = (intervalMs * Math.log(luck)) / Math.log1p(-foundShare) + patternMs;
    return { kind: 'failing', text: `failed ${Math.round(100 * only.share)} % of its requests`, noticedMs, share: only.share };
  }
  if (only.kind === 'flapping' && only.everyMs >= Math.max(leavesMs, returnsMs) && only.everyMs <= patternMs)
    return { kind: 'flapping', text: `flapped every ${secondsText(only.everyMs)}`, noticedMs: 4 * only.everyMs };
  if (only.kind !== 'slow' || only.byMs < slowFromMs || sight === 'unsteady' || (sight === 'fails' && only.byMs > graceMs))
    return undefined;
  return { kind: sight === 'works' ? 'slow' : 'late', text: `responded ${only.byMs} ms later`, noticedMs: intervalMs + patternMs };
}

export function watchIllnesses({ truth, lasting }: RuleContext): Watch {
  let expectations: Expectation[] = [];
  let harmedAt = -Infinity;
  /** By overwatch and name: since when nothing but the illness has happened. */
  const courses = new Map<string, { readonly text: string; readonly since: number; readonly knowsUsual: boolean }>();

  /** The ill addresses, if a row of the table describes the name, and have done so for long enough. */
  function noticedIn(name: SeenName): { readonly ill: readonly Address[]; readonly illness: Illness; readonly forMs: number } | undefined {
    const { overwatch, service, now, listed } = name;
    const ill = listed.filter((each) => !isSteady(each));
    const illnesses = ill.map((each) => illnessOf(truth, each));
    const [illness] = illnesses.toSorted((one, other) => (other?.noticedMs ?? 0) - (one?.noticedMs ?? 0));
    const areAlike = illnesses.every((each) => each && each.text === illness?.text);
    const isPlain =
      ill.length === 1 || ill.length === listed.length ? areAlike : ill.length === 2 && illnesses.every((each) => each?.share);
    const isWatched = name.domains.every((domain) => detectsOutliers(truth, domain)) && !name.mayBeFrozen && !truth.hasFullDisk(overwatch);
    const circumstances = `${truth.runningSince(overwatch)} ${name.changedAt} ${isWatched}`;
    const finding = isPlain ? `${ill.map(({ address }) => address)} ${illnesses.map((each) => each?.text)}` : 'unclear';
    const text = `${circumstances} ${ill.length === 0 ? 'steady' : finding}`;
    let course = courses.get(`${overwatch} ${service}`);
    // An overwatch takes the time of its first check as the usual one.
    if (course?.text !== text) course = { text, since: now, knowsUsual: course?.text === `${circumstances} steady` };
    courses.set(`${overwatch} ${service}`, course);
    const forMs = now - course.since;
    if (!isPlain || !isWatched || listed.length === 1 || illness === undefined || forMs <= illness.noticedMs) return undefined;
    return illness.kind === 'slow' && (!course.knowsUsual || forMs > usualAfterMs) ? undefined : { ill, illness, forMs };
  }

  function expectProblem(name: SeenName, code: string, subject: string): void {
    const isMeant = (each: ShownProblem): boolean => each.code === code && each.subject.includes(subject);
    expectations.push(problemOf(name, { guarantee: 'illness-is-reported', afterMs: 0 }, `${subject} has the problem ${code}`, isMeant));
  }

  /** Whether an answer has been as described for longer than chance explains. */
  const lasts = (name: SeenName, view: View, text: string, isTrue: boolean, byChanceMs: number): boolean =>
    lastingFor(truth, lasting, name)(`${view.client} ${text}`, isTrue) > byChanceMs;

  function checkSome(name: SeenName, ill: readonly Address[], illness: Illness, reason: string): void {
    const shareOf = (each: Address): number => illnessOf(truth, each)?.share ?? 0;
    const [first] = ill as readonly [Address];
    // Thresholds remove a late server, and a server without siblings of its family is compared with none.
    const steadyOf = (all: readonly Address[]) => all.filter((each) => each.family === first.family && isSteady(each));
    const mayBeCommon = ill.length === 1 ? first.suspicion?.isAlone === false : ill.some(({ family }) => family !== first.family);
    if (illness.kind === 'late' || steadyOf(name.addresses).length === 0 || mayBeCommon) return;
    const isPlain = ill.length === 1 && hasPlainShare(illness);
    if (isPlain && (illness.kind !== 'flapping' || !mayWaitForPrimary(name))) expectProblem(name, codes.outlier, first.address);
    if (mayWaitForPrimary(name)) return void name.results.reach('a name with a manual primary has an outlier');
    const worst = ill.filter((each) => ill.every((other) => shareOf(other) <= 2 * shareOf(each)));
    for (const view of name.views.filter((each) => ill.every((one) => mayLeave(name, each, one, steadyOf(each.allowed))))) {
      const areAnswered = worst.every(({ address }) => view.answered.includes(address));
      const isKept = lasts(name, view, 'answers ill servers', areAnswered, isPlain ? -1 : illness.noticedMs);
      name.results.check('ill-server-leaves', isKept && `${reason} beside steady servers, and is answered${clientText(view)}`);
    }
  }

  function checkAll(name: SeenName, ill: readonly Address[], illness: Illness, reason: string): void {
    const { kind, share = 0 } = illness;
    // The explicit failures that an agent finds stand, and so do its timeouts where a family has one server.
    const isAlone = (own: Address): boolean => !ill.some((other) => other !== own && other.family === own.family);
    if (kind === 'flapping' || share > shares.max || mayWaitForPrimary(name)) return;
    if (ill.some((each) => each.agent && (kind === 'failing' || isAlone(each)))) return;
    if (hasPlainShare(illness)) expectProblem(name, codes.overloaded, name.service);
    for (const view of name.views.filter(({ allowed }) => allowed.filter((each) => ill.includes(each)).length > 1)) {
      const expected = sharingAnswers(name, view, view.allowed).filter((each) => ill.includes(each));
      for (const subject of ['no address', ...expected.map(({ address }) => address)]) {
        const isMissing = subject === 'no address' ? view.answered.length === 0 : !view.answered.includes(subject);
        // By chance, a server can fail so many checks in a row that it is dead for a moment.
        const isLost = lasts(name, view, `lacks ${subject}`, isMissing, kind === 'failing' ? patternMs : -1);
        const lack = `the answers${clientText(view)} lack ${subject.replace('no address', 'all')}`;
        name.results.check('ill-servers-stay', isLost && `${reason}, but ${lack}`);
      }
    }
  }

  return (names) => {
    expectations = [];
    for (const name of names) {
      const noticed = noticedIn(name);
      if (noticed === undefined) continue;
      const { ill, illness, forMs } = noticed;
      const reason = `${ill.map((each) => `${each.address} has ${illnessOf(truth, each)?.text}`).join(' and ')} for ${secondsText(forMs)}`;
      if (name.addresses.some(isSteady)) checkSome(name, ill, illness, reason);
      else checkAll(name, ill, illness, reason);
    }
    const suspects = names.flatMap(({ addresses }) => addresses.filter(({ suspicion }) => suspicion !== undefined));
    const held = suspects.filter(({ suspicion }) => suspicion?.mayBeHeld);
    if (held.some((each) => disturbancesOf(truth, each).length > 0)) harmedAt = truth.now();
    const trueCodes = [
      ...(held.length > 0 ? [codes.outlier] : []),
      ...(suspects.length > 0 ? [codes.flapping] : []),
      ...(truth.now() - harmedAt <= reportedMs ? [codes.overloaded] : []),
    ];
    return { expectations, trueCodes };
  };
}

/** Whether a region states a `capacity`, and the load of the pool may exceed what the carriers can take (`docs/readiness.md`). */
export function mayLackCapacity(name: SeenName, pool: readonly Address[], leaving: Address, carriers: readonly Address[]): boolean {
  if (![...name.regions.values()].some((region) => region?.capacity !== undefined)) return false;
  const listed = pool.filter(({ family, mayBeListed }) => family === leaving.family && mayBeListed);
  const weightOf = (all: readonly Address[]): number => all.reduce((sum, { weight }) => sum + weight, 0);
  const used = name.domains[0]?.regions.filter((region) => listed.some(({ regions }) => regions.includes(region))) ?? [];
  const spares = used.map((region, index) => {
    const own = listed.filter(({ regions }) => regions.includes(region));
    const { weight = weightOf(own), capacity = weight } = name.regions.get(region) ?? {};
    const full = typeof capacity === 'number' ? capacity : (weight * Number.parseFloat(capacity)) / 100;
    const carried = (full * weightOf(own.filter((each) => each !== leaving && carriers.includes(each)))) / weightOf(own);
    const spare = carried - (name.algorithm === 'failover' && index > 0 ? 0 : weight);
    // The clients may go to the rest of their region.
    return own.includes(leaving) && own.length > 1 && spare < 0 ? -Infinity : spare;
  });
  return listed.some((each) => each.agent || each.balancer || !isInUse(each)) || !(spares.reduce((sum, spare) => sum + spare, 0) >= 0);
}

/** Whether no limit keeps the outlier for this client. Beside a configured server, `max_share` limits the weights of agents. */
export function mayLeave(name: SeenName, { allowed, possible }: View, ill: Address, siblings: readonly Address[]): boolean {
  const hasConfigured = name.listed.some(({ agent }) => agent === undefined);
  const certain = siblings.filter(({ agent, balancer }) => balancer === undefined && (agent === undefined || !hasConfigured));
  const isWithinHalf = siblings.length === 1 || certain.reduce((sum, { weight }) => sum + weight, 0) >= ill.weight;
  const isCertain = allowed.includes(ill) && allowed.length === possible.length;
  return isCertain && isWithinHalf && !mayLackCapacity(name, allowed, ill, siblings) && !name.mayBeShifted;
}
