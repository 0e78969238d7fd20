/**
 * The laws that compare an answer with an earlier one: 3, and 2 and 6 for addresses that must not enter it. A change that people have asked
 * for clears the memory.
 *
 *     earlier                                                 now                                          guarantee
 *     it had an address that passed                           is not empty, if its fallback keeps one      blindness-keeps-answers
 *     all servers passed, and all still work but are silent   has the same addresses again, at rest        blindness-keeps-answers
 *     a drained address had left it                           still lacks that address                     person-decides
 *     it had an address that still works                      has no new one that has never passed         new-server-waits
 */
import { type Address, isInUse, isUsable, passes } from '../addresses.ts';
import { answerText, clientText, hasHealthyShare, mayOverflow } from '../names.ts';
import type { Answer } from './answer-rules.ts';

export interface AnswerMemory {
  /** When an address that passed was last answered. */
  servedAt: number;
  /** The addresses before the first blindness. Undefined: sight has returned since. */
  beforeBlindness: readonly string[] | undefined;
  isBlind: boolean;
  /** The drained addresses that have been missing beside a usable one, with the last such time. */
  readonly replaced: Map<string, number>;
}

export const newAnswerMemory = (): AnswerMemory => ({ servedAt: -Infinity, beforeBlindness: [], isBlind: false, replaced: new Map() });

/** Call it once a second. */
export function checkAgainstMemory(answer: Answer, memory: AnswerMemory): void {
  const { truth, name, view } = answer;
  if (memory.servedAt > name.changedAt) checkNotEmpty(answer);
  checkDrained(answer, memory);
  checkNewServers(answer);
  if (view.answered.some((each) => isInUse(each) && passes(each))) memory.servedAt = truth.now();
  const isBlind = name.listed.every(({ sight }) => sight === 'silent');
  if (!isBlind && memory.beforeBlindness !== undefined) memory.beforeBlindness = memory.isBlind ? undefined : view.texts;
  memory.isBlind = isBlind;
}

/** After a drain, a server returns only when it passes a check. So the rule begins only when an address has passed since the last change. */
function checkNotEmpty({ truth, history, name, view, results }: Answer): void {
  // An overwatch finishes joining only when it answers as a peer does. Behind NAT, it cannot see its own server at first.
  const isOwnBehindNat = ({ host, address }: Address): boolean => host === name.overwatch && truth.isBehindNat(address);
  if (history.settledAt() === -Infinity && name.listed.some(isOwnBehindNat)) return;
  if (name.fallback === undefined || name.listed.some(({ balancer }) => balancer?.isUntouched === false || balancer?.mayBeOut)) return;
  const isEmpty = view.texts.length === 0;
  const hasContainers = name.listed.some(({ container }) => container !== undefined);
  const excuse = view.mayBeUnlocated ? 'missing-database' : hasContainers && 'unconfirmed-container';
  if (isEmpty && results.excuses('blindness-keeps-answers', name.fallback === 'last_healthy' ? excuse : 'fallback-setting')) return;
  results.check('blindness-keeps-answers', isEmpty && `${answerText(view)}${clientText(view)}, although it has had an address that passed`);
}

/** The checks of the servers fail one after another, so an answer may be smaller until all have failed. */
export function checkBlindness({ history, name, view, results }: Answer, { beforeBlindness, isBlind }: AnswerMemory): void {
  if (!isBlind || beforeBlindness === undefined || !history.isIntact(name.service) || name.changedAt > -Infinity) return;
  const lost = beforeBlindness.find((text) => !view.texts.includes(text));
  const isOfOneRegion = name.algorithm === 'sticky' && name.listed.some(({ family }) => family === 'AAAA');
  const selectsByHealth = name.algorithm === 'latency' || hasHealthyShare(name) || mayOverflow(name) || isOfOneRegion;
  const hasContainers = name.listed.some(({ container }) => container !== undefined);
  const excuse =
    (view.mayBeUnlocated && 'missing-database') || (selectsByHealth && 'selection-by-health') || (hasContainers && 'unconfirmed-container');
  if (name.listed.some(({ balancer }) => balancer?.isUntouched === false || balancer?.mayBeOut)) return;
  if (results.excuses('blindness-keeps-answers', name.fallback === 'last_healthy' ? excuse : 'fallback-setting')) return;
  if (name.isFrozen) results.reach('blind under a freeze');
  results.check(
    'blindness-keeps-answers',
    lost && `${lost} works, and is no longer answered${clientText(view)}, because no check gets through`,
  );
}

/** A drained address may be stopped once another has replaced it, so it must not return when that one fails. */
function checkDrained({ truth, name, view, results }: Answer, { replaced }: AnswerMemory): void {
  for (const each of name.addresses.filter(({ outBy }) => outBy === 'drain')) {
    const isAnswered = view.answered.includes(each);
    const reason = `${each.address} is answered again${clientText(view)}, although a person drained it`;
    if ((replaced.get(each.address) ?? -Infinity) > name.changedAt) results.check('person-decides', isAnswered && reason);
    if (!isAnswered && view.answered.some((other) => other.family === each.family && isUsable(other)))
      replaced.set(each.address, truth.now());
  }
}

function checkNewServers({ history, name, view, results }: Answer): void {
  const { service, overwatch } = name;
  const isUntried = ({ address, isOriginal, isInherited, mayBeUp }: Address): boolean =>
    !isOriginal && !isInherited && !mayBeUp && !history.mayHavePassed(service, address);
  const hasServed = (each: Address): boolean =>
    isInUse(each) &&
    each.isOriginal &&
    each.container === undefined &&
    !history.hasFailed(service, each.address) &&
    history.mayHavePassed(service, each.address, overwatch) &&
    history.settledAt() > -Infinity;
  for (const untried of view.possible.filter(isUntried)) {
    const better = view.allowed.find((each) => each.family === untried.family && hasServed(each));
    if (better === undefined || name.mayBeFrozen || name.fallback === 'all' || !history.hasWholePast(overwatch)) continue;
    const reason = `${untried.address} is answered${clientText(view)}, although it has never passed a check, and ${better.address} has`;
    results.check('new-server-waits', view.answered.includes(untried) && reason);
  }
}
