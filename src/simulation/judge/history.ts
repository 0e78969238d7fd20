/**
 * What has happened since the world last *settled*: at the beginning, and at the end of a phase. The judge does not know for how long a
 * fault has an effect, so each fault stays a possible reason until then.
 */
import { type Address, isInUse, passes } from './addresses.ts';
import { addressIn, type SeenName } from './names.ts';
import { areAllLinked, runningOverwatches, type Truth } from './truth.ts';

export interface History {
  /** -Infinity: it has not settled yet. */
  settledAt(): number;
  /** Call it after each step, and once a second. `names`: of all overwatches that run. */
  note(names: readonly SeenName[]): void;
  /** `isUnited`: all overwatches run, and agree on each primary. Otherwise a past fault may still move one. */
  settle(isUnited: boolean): void;
  /** Whether a primary at this address may have lost its role. */
  isTroubled(service: string, address: string): boolean;
  /** Whether one overwatch has lost sight of it, while the others outvoted that overwatch. */
  isDisputed(service: string, address: string): boolean;
  /** Whether the servers of the name have all worked, and each overwatch has seen all of them or none. */
  isIntact(service: string): boolean;
  /** Whether the address has ever had a fault of its own. */
  hasFailed(service: string, address: string): boolean;
  /** Whether the overwatch has answered the address, and has seen it pass ever since. */
  isKept(overwatch: string, service: string, address: string): boolean;
  /** Whether a check of the overwatch may have passed. Without an overwatch: a check of any. */
  mayHavePassed(service: string, address: string, overwatch?: string): boolean;
  /** Whether the overwatch has run from the beginning with all its events. */
  hasWholePast(overwatch: string): boolean;
  /** Whether the overwatch has lost its log, or is new, and may not have the data of a peer yet. */
  mayLackData(overwatch: string): boolean;
  /** Whether it will get that data if the world stays as it is. */
  willHaveData(overwatch: string): boolean;
  lose(overwatch: string, isWholeLog: boolean): void;
}

export function createHistory(truth: Truth): History {
  const [troubled, disputed, damaged] = [new Set<string>(), new Set<string>(), new Set<string>()];
  const [passed, failed] = [new Set<string>(), new Set<string>()];
  const kept = new Map(truth.overwatches.map((overwatch) => [overwatch, new Set<string>()]));
  const withoutData = new Set(truth.overwatches.filter((overwatch) => truth.runningSince(overwatch) === undefined));
  const withGaps = new Set(withoutData);
  let settledAt = -Infinity;
  /** Whether an overwatch may have been unable to ask its peers for their votes. */
  let hasBeenApart = true;
  const isStarting = (): boolean => settledAt === -Infinity;
  const willHaveData = (overwatch: string): boolean =>
    !withoutData.has(overwatch) || truth.overwatches.some((peer) => !withoutData.has(peer) && truth.areLinked(peer, overwatch));

  /**
   * An overwatch follows the takeover of a peer, so a fault that any overwatch sees counts for all. Only one overwatch alone is outvoted
   * for certain. A check on its own host has no vote.
   */
  function mayLoseRole(own: Address, all: readonly SeenName[]): boolean {
    if (own.fate !== 'works' || !isInUse(own) || !passes({ ...own, sight: 'passes' }) || own.balancer?.isUntouched === false) return true;
    if (own.sight === 'passes') return false;
    const seeing = all.filter((name) => addressIn(name, own.address)?.sight === 'passes');
    return hasBeenApart || seeing.length < all.length - 1 || seeing.every(({ overwatch }) => overwatch === own.host);
  }

  function noteName(name: SeenName, all: readonly SeenName[]): void {
    const { overwatch, service, addresses, listed } = name;
    const answered = new Set(name.views.flatMap((view) => view.texts));
    const own = kept.get(overwatch) as Set<string>;
    for (const each of addresses) {
      const key = `${service} ${each.address}`;
      if (mayLoseRole(each, all)) troubled.add(key);
      else if (each.sight !== 'passes') disputed.add(key);
      if (each.sight === 'passes' || each.sight === 'unsteady') passed.add(key).add(`${key} ${overwatch}`);
      if (each.fate !== 'works') failed.add(key);
      if (!passes(each) || each.mayBeOut) own.delete(key);
      else if (answered.has(each.address) && (each.agent === undefined || each.agentSight !== undefined)) own.add(key);
    }
    const sights = new Set(listed.map(({ sight }) => sight));
    const isWhole = listed.every(({ fate, agentSight = 'passes' }) => fate === 'works' && agentSight === 'passes');
    if (!isWhole || sights.size > 1 || !(sights.has('passes') || sights.has('silent'))) damaged.add(service);
  }

  return {
    settledAt: () => settledAt,
    note(names) {
      const running = runningOverwatches(truth);
      hasBeenApart ||= running.length < truth.overwatches.length || !areAllLinked(truth, running) || running.some(truth.hasDiskFault);
      for (const all of Map.groupBy(names, ({ service }) => service).values()) for (const name of all) noteName(name, all);
    },
    settle(isUnited) {
      for (const overwatch of [...withoutData].filter(willHaveData)) withoutData.delete(overwatch);
      // The hold of an outlier outlasts a phase, and changes what an overwatch keeps.
      if (isStarting()) damaged.clear();
      if (isUnited || isStarting()) for (const each of [troubled, disputed]) each.clear();
      hasBeenApart &&= !isUnited;
      settledAt = truth.now();
    },
    isTroubled: (service, address) => isStarting() || troubled.has(`${service} ${address}`),
    isDisputed: (service, address) => disputed.has(`${service} ${address}`),
    isIntact: (service) => !isStarting() && !damaged.has(service),
    hasFailed: (service, address) => failed.has(`${service} ${address}`),
    isKept: (overwatch, service, address) => kept.get(overwatch)?.has(`${service} ${address}`) === true,
    mayHavePassed: (service, address, overwatch) => passed.has([service, address, overwatch ?? []].flat().join(' ')),
    hasWholePast: (overwatch) => !withGaps.has(overwatch),
    mayLackData: (overwatch) => withoutData.has(overwatch),
    willHaveData,
    lose(overwatch, isWholeLog) {
      kept.get(overwatch)?.clear();
      withGaps.add(overwatch);
      if (isWholeLog) withoutData.add(overwatch);
    },
  };
}
