/**
 * What the visitors of a name get, by the addresses that they are served and the fate of their requests. The first row that applies decides:
 *
 *     the addresses                                                         a true message says
 *     one that is served fails plainly, or none is served and all fail      harmed
 *     the log of a served one is lost, and only pages fail besides          unknown; harmed too if requests have failed
 *     one that is served may fail, or the overwatch may believe so          anything
 *     only IPv6 is served, although the name has IPv4                       harmed if that fails; otherwise anything
 *     a usual one is left for a fault, and no pool has spare servers        moved
 *     the usual ones are served, and at most a standby has a fault          usual
 *     otherwise                                                             usual or moved
 */
import { type Address, isInUse } from '../addresses.ts';
import { isRead } from '../illnesses/harm-rules.ts';
import { hasPlainErrors } from '../illnesses/page-rules.ts';
import { detectsOutliers, disturbancesOf, isSteady } from '../illnesses/suspicions.ts';
import { hasServers } from '../light-rules.ts';
import { lastingFor, type SeenName, settingOf } from '../names.ts';
import { addressesIn } from '../provider/provider-rules.ts';
import type { Lasting, RuleContext } from '../truth.ts';

/** So many checks show that a third of all requests fail. */
const illnessChecks = 20;
/** The requests of a crawler fail on a server that works. */
const lastErrorMs = 5_000;

/** Returns the effects that a true message of the overwatch can state. None: the judge is in doubt. */
export function watchEffects({ truth, lasting }: RuleContext): (name: SeenName) => readonly string[] {
  const usualAnswers = new Map<string, readonly string[]>();
  const zones = truth.provider ? [truth.provider, ...truth.provider.nameservers] : [];
  const hasNoErrors = ({ address }: Address): boolean => (truth.logAt(address)?.failedAgoMs() ?? Infinity) > lastErrorMs;
  const works = (each: Address): boolean =>
    each.workingMs >= 0 && each.sight === 'works' && each.isReached && disturbancesOf(truth, each).length === 0 && hasNoErrors(each);
  const hasLostLog = ({ address }: Address): boolean =>
    truth.steps().some(({ step, until }) => until === Infinity && step.access_log_lost === address) &&
    truth.steps().every(({ step }) => step.access_log_lost ?? step.access_log_rotated ?? step.pages_fail);

  function failsPlainly(name: SeenName, own: Address, lasting: Lasting): boolean {
    const shareOf = (kind: 'failing' | 'failing-pages'): number =>
      Math.max(0, ...disturbancesOf(truth, own).map((each) => (each.kind === kind ? each.share : 0)));
    const illMs = lasting(`${own.address} fails in part`, shareOf('failing') >= 0.3 && own.isReached);
    const isShown = illMs > illnessChecks * own.intervalMs && name.domains.every((domain) => detectsOutliers(truth, domain));
    const isLogged = isRead(truth, lasting, name, own) && shareOf('failing-pages') >= 0.2 && hasPlainErrors(truth, name, own);
    // If only IPv6 fails, the overwatch may lack a route.
    return own.family === 'A' && ((own.sight === 'fails' && own.workingMs < 0) || isShown || isLogged);
  }

  return function effectsOf(name) {
    const { overwatch, service, views, listed, algorithm } = name;
    const answered = [...new Set(views.flatMap((view) => view.answered))].sort();
    const failback = settingOf(name, (each) => each.failback);
    const [key, own] = [`${overwatch} ${service}`, lastingFor(truth, lasting, name)];
    const isAsPlanned = (each: Address) => each.outBy || (failback === 'manual' ? each.usableMs >= 0 : isSteady(each));
    const isWell = listed.every((each) => works(each) && !each.balancer?.mayBeUnready && isAsPlanned(each));
    if (name.changedAt === name.now || name.mayBeShifted) usualAnswers.delete(key);
    else if (isWell && (failback !== 'delay' || truth.steps().length === 0)) usualAnswers.set(key, answered);
    const failing = listed.filter((each) => failsPlainly(name, each, own));
    // The visitors in the logs get the answers of one client, so a served address of a sticky name may have none who show its recovery.
    const unread = listed.filter((each) => truth.logAt(each.address) && (!isRead(truth, own, name, each) || algorithm === 'sticky'));
    // While nameservers differ, `outdated-nameserver-is-named` applies instead.
    const [texts = answered, ...copies] = zones.map(({ records }) => addressesIn(records(), service));
    if (copies.some((copy) => String(copy) !== String(texts))) return [];
    const served = listed.filter(({ address }) => texts.includes(address));
    if (!name.exists || served.length !== texts.length || !served.every(isInUse) || views[0]?.responses.A.hasCname) return [];
    if (served.length === 0 ? failing.length === listed.length : served.some((each) => failing.includes(each))) return ['harmed'];
    if (served.some(hasLostLog)) return served.every((each) => works(each) && !each.suspicion) ? ['unknown'] : ['harmed', 'unknown'];
    if (!hasServers(name) || served.length === 0 || !served.every((each) => works(each) && !unread.includes(each))) return [];
    if (served.every(({ family }) => family === 'AAAA') && listed.some(({ family }) => family === 'A'))
      return failing.some(isInUse) ? ['harmed'] : [];
    const usual = usualAnswers.get(key) ?? [];
    // The usual answers to the few clients of the judge may lack an address that other clients or moments get, and so miss its hold.
    const hidesHolds = algorithm === 'sticky' || algorithm === 'latency';
    const isWhole = listed.every((each) => works(each) && !(hidesHolds && each.suspicion?.mayBeEjected));
    if (String(usual) === String(texts) && ((algorithm === 'failover' && failback !== 'manual') || isWhole)) return ['usual'];
    // Other settings may keep visitors away from a server that has been ill, although nothing is wrong.
    const showsHolds = algorithm !== 'latency' && failback !== 'delay';
    const gone = listed.filter(({ address }) => usual.includes(address) && !texts.includes(address) && !answered.includes(address));
    const left = gone.filter(
      ({ family, sight, suspicion }) => family === 'A' && (sight === 'fails' || (showsHolds && suspicion?.mayBeEjected)),
    );
    const isPool = algorithm !== 'failover' || texts.some((address) => usual.includes(address));
    const hasSpares = isPool && listed.filter((each) => !left.includes(each) && each.failingMs < 0).length > 1;
    return left.length > 0 && left.every(isInUse) && !hasSpares ? ['moved'] : ['usual', 'moved'];
  };
}
