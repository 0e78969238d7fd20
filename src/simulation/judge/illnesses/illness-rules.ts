/**
 * Laws 1, 2 and 7 for servers that fail in part. A server is *ill* if one disturbance is so plain that its checks must show it.
 *
 *     of the servers of a name         after the time to notice it                                       guarantee
 *     one is ill, all others steady    it is not answered, unless a limit or a manual primary keeps it   ill-server-leaves
 *     all have the same illness        they stay in the answers                                          ill-servers-stay
 *     either                           `status` has a problem                                            illness-is-reported
 */
import type { Address } from '../addresses.ts';
import { sharingAnswers } from '../answer-rules.ts';
import { mayBeWithheld } from '../containers.ts';
import type { Findings } from '../laws.ts';
import type { Expectation, LightSource } from '../light-rules.ts';
import { clientText, mayWaitForPrimary, type SeenName, secondsText, type View } from '../names.ts';
import type { Lasting, Truth } from '../truth.ts';
import { detectsOutliers, graceMs, isSteady, troubleMs } from './suspicions.ts';

export interface IllnessWatch extends LightSource {
  /** `names`: of all overwatches that run. */
  check(names: readonly SeenName[]): void;
}

interface Illness {
  readonly kind: 'failing' | 'flapping' | 'slow' | 'late';
  readonly text: string;
  readonly noticedMs: number;
}

/** Closer looks find a pattern within this time. */
const patternMs = 60_000;
/** The chance that all scheduled checks pass until the judge expects a closer look. */
const luck = 1e-4;
const shares = { min: 0.3, max: 0.7 } as const;
const slowFromMs = 800;
/** After this time, slowness may have become the usual time of a server. */
const usualAfterMs = 600_000;
/** An overload is reported for this time after its last sign. */
const reportedMs = troubleMs + 60_000;
const codes = { outlier: 'server-outlier', flapping: 'server-flapping', overloaded: 'service-overloaded' } as const;

function illnessOf(truth: Truth, address: Address): Illness | undefined {
  const { endpoints, intervalMs, leavesMs, returnsMs, sight } = address;
  const [only, ...others] = endpoints.flatMap(truth.disturbancesOf);
  const isInUse = address.isListed && !address.mayBeOut && !address.mayBeUp && address.weight > 0 && !mayBeWithheld(address);
  if (only === undefined || others.length > 0 || endpoints.length > 1 || !isInUse || !address.isReached || address.balancer)
    return undefined;
  if (endpoints.some((server) => truth.conditionOf(server, Infinity) === 'fails')) return undefined;
  if (only.kind === 'failing' && only.share >= shares.min && only.share <= shares.max) {
    const noticedMs = (intervalMs * Math.log(luck)) / Math.log(1 - only.share) + patternMs;
    return { kind: 'failing', text: `failed ${Math.round(100 * only.share)} % of its requests`, noticedMs };
  }
  if (only.kind === 'flapping' && only.everyMs >= Math.max(leavesMs, returnsMs) && only.everyMs <= patternMs)
    return { kind: 'flapping', text: `flapped every ${secondsText(only.everyMs)}`, noticedMs: 4 * only.everyMs };
  if (only.kind !== 'slow' || only.byMs < slowFromMs || sight === 'unsteady' || (sight === 'fails' && only.byMs > graceMs))
    return undefined;
  return { kind: sight === 'works' ? 'slow' : 'late', text: `responded ${only.byMs} ms later`, noticedMs: intervalMs + patternMs };
}

export function watchIllnesses(truth: Truth, lasting: Lasting, findings: Findings): IllnessWatch {
  let expectations: Expectation[] = [];
  let latest: readonly SeenName[] = [];
  let harmedAt = -Infinity;
  /** By overwatch and name: since when nothing but the illness has happened. */
  const courses = new Map<string, { readonly text: string; readonly since: number; readonly knowsUsual: boolean }>();

  /** The ill addresses, if the first two rows of the table describe the name, and have done so for long enough. */
  function noticedIn(name: SeenName): { readonly ill: readonly Address[]; readonly illness: Illness; readonly forMs: number } | undefined {
    const { overwatch, service, now } = name;
    const listed = name.addresses.filter(({ mayBeListed }) => mayBeListed);
    const ill = listed.filter((each) => !isSteady(each));
    const illnesses = ill.map((each) => illnessOf(truth, each));
    const [illness] = illnesses.toSorted((one, other) => (other?.noticedMs ?? 0) - (one?.noticedMs ?? 0));
    const isPlain = (ill.length === 1 || ill.length === listed.length) && illnesses.every((each) => each && each.text === illness?.text);
    const isWatched = name.domains.every((domain) => detectsOutliers(truth, domain)) && !name.mayBeFrozen && !truth.hasFullDisk(overwatch);
    const circumstances = `${truth.runningSince(overwatch)} ${name.changedAt} ${isWatched}`;
    const finding = isPlain ? `${ill.map(({ address }) => address)} ${illness?.text}` : 'unclear';
    const text = `${circumstances} ${ill.length === 0 ? 'steady' : finding}`;
    let course = courses.get(`${overwatch} ${service}`);
    // An overwatch takes the time of its first check as the usual one.
    if (course?.text !== text) course = { text, since: now, knowsUsual: course?.text === `${circumstances} steady` };
    courses.set(`${overwatch} ${service}`, course);
    const forMs = now - course.since;
    if (!isPlain || !isWatched || listed.length === 1 || illness === undefined || forMs <= illness.noticedMs) return undefined;
    return illness.kind === 'slow' && (!course.knowsUsual || forMs > usualAfterMs) ? undefined : { ill, illness, forMs };
  }

  function expectProblem({ overwatch, service }: SeenName, code: string, subject: string, reason: string): void {
    expectations.push({
      key: `illness ${overwatch} ${service} ${code} ${subject}`,
      afterMs: 0,
      guarantee: 'illness-is-reported',
      overwatch,
      service,
      breach: (problems) =>
        !problems.some((each) => each.code === code && each.subject.includes(subject)) && `${reason}, but status shows no ${code}`,
    });
  }

  function checkOne(name: SeenName, ill: Address, illness: Illness, reason: string): void {
    const results = findings.resultsOf(name.overwatch, name.service);
    // Thresholds remove a late server, and a server without siblings of its family is compared with none.
    const hasSibling = name.addresses.some((other) => other.family === ill.family && isSteady(other));
    if (illness.kind === 'late' || !hasSibling || ill.suspicion?.mayBeSpared) return;
    if (illness.kind !== 'flapping' || !mayWaitForPrimary(name)) expectProblem(name, codes.outlier, ill.address, reason);
    if (mayWaitForPrimary(name)) return void results.reach('a name with a manual primary has an outlier');
    const steadyIn = ({ allowed }: View) => allowed.filter((each) => each !== ill && each.family === ill.family && isSteady(each));
    for (const view of name.views.filter((each) => mayLeave(name, each, ill, steadyIn(each))))
      results.check(
        'ill-server-leaves',
        view.answered.includes(ill.address) && `${reason} beside steady servers, and is answered${clientText(view)}`,
      );
  }

  function checkAll(name: SeenName, ill: readonly Address[], { kind }: Illness, reason: string): void {
    // The explicit failures that an agent finds stand, and so do its timeouts where a family has one server.
    const isAlone = (own: Address): boolean => !ill.some((other) => other !== own && other.family === own.family);
    if (kind === 'flapping' || mayWaitForPrimary(name) || ill.some((each) => each.agent && (kind === 'failing' || isAlone(each)))) return;
    const results = findings.resultsOf(name.overwatch, name.service);
    expectProblem(name, codes.overloaded, name.service, reason);
    for (const view of name.views.filter(({ allowed }) => allowed.filter((each) => ill.includes(each)).length > 1)) {
      const expected = sharingAnswers(name, view, view.allowed).filter((each) => ill.includes(each));
      for (const subject of ['no address', ...expected.map(({ address }) => address)]) {
        const isMissing = subject === 'no address' ? view.answered.length === 0 : !view.answered.includes(subject);
        const missingMs = lasting(`${name.overwatch} ${name.service} ${view.client} ${subject} ${name.changedAt} is missing`, isMissing);
        // By chance, a server can fail so many checks in a row that it is dead for a moment.
        const isLost = missingMs > (kind === 'failing' ? patternMs : -1);
        results.check(
          'ill-servers-stay',
          isLost && `${reason}, but the answers${clientText(view)} lack ${subject.replace('no address', 'all')}`,
        );
      }
    }
  }

  return {
    check(names) {
      expectations = [];
      latest = names;
      const harmsClients = ({ suspicion, endpoints }: Address): boolean =>
        suspicion?.mayBeHeld === true && endpoints.flatMap(truth.disturbancesOf).length > 0;
      if (names.some(({ addresses }) => addresses.some(harmsClients))) harmedAt = truth.now();
      for (const name of names) {
        const noticed = noticedIn(name);
        if (noticed === undefined) continue;
        const { ill, illness, forMs } = noticed;
        const reason = `${ill.length === 1 ? ill[0]?.address : 'each server'} has ${illness.text} for ${secondsText(forMs)}`;
        if (ill.length === 1) checkOne(name, ill[0] as Address, illness, reason);
        else checkAll(name, ill, illness, reason);
      }
    },
    expectations: () => expectations,
    trueCodes() {
      const suspicions = latest.flatMap(({ addresses }) => addresses.flatMap(({ suspicion }) => suspicion ?? []));
      return [
        ...(suspicions.some(({ mayBeHeld }) => mayBeHeld) ? [codes.outlier] : []),
        ...(suspicions.some(({ mayFlap }) => mayFlap) ? [codes.flapping] : []),
        ...(truth.now() - harmedAt <= reportedMs ? [codes.overloaded] : []),
      ];
    },
    isHarmed: () => false,
  };
}

export const hasCapacities = ({ used }: SeenName): boolean =>
  [...used.keys()].some(({ kind, values }) => kind === 'region' && values.some((each) => Object(each).capacity));

/** Whether no limit keeps the outlier for this client. Beside a configured server, `max_share` limits the weights of agents. */
export function mayLeave(name: SeenName, { allowed, possible }: View, ill: Address, siblings: readonly Address[]): boolean {
  const hasConfigured = name.addresses.some(({ agent, mayBeListed }) => agent === undefined && mayBeListed);
  const certain = siblings.filter(({ agent, balancer }) => balancer === undefined && (agent === undefined || !hasConfigured));
  const isWithinHalf = siblings.length === 1 || certain.reduce((sum, { weight }) => sum + weight, 0) >= ill.weight;
  const isCertain = allowed.includes(ill) && allowed.length === possible.length;
  return isCertain && isWithinHalf && !hasCapacities(name) && !name.mayBeShifted;
}
