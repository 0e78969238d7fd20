/** Laws 1, 4 and 6 once everything is repaired: each working server has the clients that people have given to it, on every overwatch. */

import { type Address, isUsable, passes } from '../addresses.ts';
import { mayAwaitPerson } from '../files.ts';
import { answerText, clientText, hasHealthyShare, mayBeManual, mayOverflow, type SeenName, settingOf, type View } from '../names.ts';
import type { Answer } from './answer-rules.ts';

export function checkReturns(answer: Answer): void {
  const { name, view, results } = answer;
  checkAgreement(answer);
  const usable = view.allowed.filter(isUsable);
  if (usable.length === 0 || mayOverflow(name) || results.excuses('working-server-returns', name.mayBeFrozen && 'freeze')) return;
  checkChosenStandby(answer);
  if (name.mayBeShifted) return;
  checkRegion(answer, usable);
  const expected = name.algorithm === 'failover' ? skippedAddresses(name, view, usable) : sharingAddresses(name, view, usable);
  const missing = expected?.find((each) => !view.answered.includes(each));
  const reason = missing && `${missing.address} is not answered${clientText(view)}, although it works and passes its checks`;
  if (expected?.some(({ agent }) => agent !== undefined)) results.reach('servers-return');
  if (expected !== undefined) results.check(missing?.agent === undefined ? 'working-server-returns' : 'servers-return', reason);
}

/** Those that the selections of the client must include. With the other algorithms, a healthy server need not be answered. */
function sharingAddresses(name: SeenName, view: View, usable: readonly Address[]): readonly Address[] | undefined {
  if (name.hasRegionWeights || (name.algorithm !== 'round-robin' && name.algorithm !== 'weighted')) return undefined;
  // The judge does not know the weights that agents and clusters give. They may be small beside those of written servers.
  const isReported = ({ agent, balancer }: Address): boolean => (agent ?? balancer) !== undefined;
  if (name.listed.some(isReported))
    return name.listed.every(isReported) || name.listed.every(({ weight }) => weight <= 100) ? usable : undefined;
  const total = name.listed.reduce((sum, { weight }) => sum + weight, 0);
  return usable.filter(({ weight }) => weight * view.selections >= 3 * total);
}

/** Those in an earlier region than the answered ones. */
function skippedAddresses(name: SeenName, { answered }: View, usable: readonly Address[]): readonly Address[] | undefined {
  const order = settingOf(name, ({ regions }) => regions.join(' '))?.split(' ');
  if (order === undefined || mayBeManual(name) || hasHealthyShare(name)) return undefined;
  const ranksOf = ({ regions }: Address): readonly number[] => regions.map((region) => order.indexOf(region));
  const lastRank = Math.max(...answered.flatMap((each) => (each.isListed && each.family === 'A' ? Math.min(...ranksOf(each)) : [])));
  return usable.filter((each) => each.family === 'A' && Math.max(...ranksOf(each)) < lastRank);
}

/** With `geolocation`, a client gets its own region. Beside a written server, the share of agents is limited. */
function checkRegion({ name, view, results }: Answer, usable: readonly Address[]): void {
  const [region, ...others] = new Set(view.regions);
  const isThere = ({ regions }: Address): boolean => regions.every((each) => each === region);
  const hasServer = usable.some((each) => isThere(each) && each.family === 'A' && each.agent === undefined);
  if (name.algorithm !== 'geolocation' || region === undefined || others.length > 0 || !hasServer) return;
  const foreign = view.answered.find((each) => each.family === 'A' && !isThere(each));
  results.check('person-decides', foreign && `${view.client} gets ${foreign.address}, although it is assigned to ${region}`);
}

/** The target of `failover --to`, if that is certainly the last change of the name, and does not expire. */
function lastChoiceOf({ used, service }: SeenName): string | undefined {
  const entries = [...used];
  const [choice, other] = entries.filter(({ kind }) => kind === 'shift');
  if (choice?.service !== service || other !== undefined || choice.expiresAt !== undefined) return undefined;
  const { change, values } = choice;
  const isOfFailover = entries.some((each) => each.kind === 'primary' && each.change === change) && !values.slice(1).some(Boolean);
  const isLast = entries.every((each) => each.change === change || (each.change.mustBeOn.get(change.origin) ?? Infinity) < change.at);
  return isOfFailover && isLast && change.isAcknowledged && change.mustBeOn.size > 0 ? (values[0] as string) : undefined;
}

function checkChosenStandby({ name, view, results }: Answer): void {
  const isPlain = name.algorithm === 'failover' && !view.isRestricted && settingOf(name, ({ failback }) => failback) === 'auto';
  const to = isPlain ? lastChoiceOf(name) : undefined;
  const region = name.listed.find(({ address, regions }) => [address, ...regions].includes(to as string))?.regions[0];
  const isThere = ({ regions }: Address): boolean => regions.includes(region as string);
  if (region === undefined || !name.listed.filter(isThere).every(isUsable)) return;
  results.check('chosen-standby-is-answered', !view.answered.some(isThere) && `${to} was chosen and works, but is not answered`);
}

/** Where the ledger allows several values, peers must still have the same one. `light-rules.ts` judges different primaries. */
function checkAgreement({ name, view, peers, results }: Answer): void {
  const isPlain = (each: SeenName): boolean =>
    each.domains.every((domain) => domain === undefined || ['failover', 'round-robin'].includes(domain.routing_algorithm)) &&
    !(mayBeManual(each) || each.mayBeShifted || each.mayBeFrozen || mayOverflow(each)) &&
    ![...each.used].some(mayAwaitPerson) &&
    each.listed.every((one) => passes(one) && (one.agent === undefined || one.isListed));
  const textOf = (each: View): string =>
    `${answerText(each)} with the TTL ${each.responses.A.ttlSeconds ?? each.responses.AAAA.ttlSeconds}`;
  for (const peer of isPlain(name) ? peers.filter((each) => each.overwatch > name.overwatch && isPlain(each)) : []) {
    const theirs = peer.views.find(({ client }) => client === view.client);
    if (theirs === undefined) continue;
    const isKeptAlone = keepsDrained(view, theirs) || keepsDrained(theirs, view);
    if (results.excuses('overwatches-agree', isKeptAlone && 'last-drained')) continue;
    results.check(
      'overwatches-agree',
      textOf(view) !== textOf(theirs) && `it answers ${textOf(view)}, and ${peer.overwatch} ${textOf(theirs)}`,
    );
  }
}

/** Whether the first view answers a drained address that the other has left, and has no usable address of that family. */
function keepsDrained({ answered, allowed }: View, other: View): boolean {
  return answered.some(
    ({ address, family, mayBeOut }) =>
      mayBeOut &&
      !other.answered.some((each) => each.address === address) &&
      !allowed.some((each) => each.family === family && isUsable(each)),
  );
}
