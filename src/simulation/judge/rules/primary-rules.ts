/** Law 4 at each moment: with `failback: manual`, clients move only because their server has failed, or because a person asked for it or was told. */
import type { Address } from '../addresses.ts';
import type { ExcuseOfLaw } from '../exceptions.ts';
import { answeredPlace, clientText, hasHealthyShare, hasManualFailback, leadingAddresses, mayOverflow } from '../names.ts';
import type { Answer } from './answer-rules.ts';

export interface PrimaryMemory {
  /** Where clients were sent last, and the addresses that they received. */
  last: { readonly place: string; readonly addresses: readonly string[] } | undefined;
}

/** A primary has an address of each family, and IPv6 leads only while IPv4 is not answered. */
const isOtherFamily = (one: Address | undefined, other: Address | undefined): boolean =>
  one?.family !== other?.family && one?.regions.join() === other?.regions.join();

function excuseForMove({ history, name, view }: Answer, primaries: readonly Address[]): ExcuseOfLaw<4> | false {
  const troubled = name.addresses.filter(
    ({ address }) => history.isTroubled(name.service, address) || history.isDisputed(name.service, address),
  );
  const regions = primaries.flatMap((each) => each.regions);
  const neighbours = troubled.filter((each) => !primaries.includes(each) && each.regions.some((region) => regions.includes(region)));
  // Clients also make way for restricted clients of other regions, and any change may be one of the capacity.
  const mayLackRoom = troubled.length > 0 || name.changedAt >= history.settledAt() || new Set(regions).size > 1;
  if (name.mayBeShifted || (mayOverflow(name) && mayLackRoom) || (hasHealthyShare(name) && neighbours.length > 0))
    return 'moved-by-setting';
  if (primaries.some(({ container }) => container !== undefined) || view.mayBeUnlocated) return 'unconfirmed-container';
  return neighbours.some(({ family }) => family !== primaries[0]?.family) && 'ipv4-leads';
}

export function checkPrimary(answer: Answer, memory: PrimaryMemory): void {
  const { history, name, view, results } = answer;
  if (!hasManualFailback(name)) return void (memory.last = undefined);
  const [{ last }, place] = [memory, answeredPlace(name, view)];
  if (place === undefined || name.isCommandPending) return;
  const addresses = leadingAddresses(view);
  memory.last = { place, addresses: addresses.map(({ address }) => address) };
  const primaries = name.addresses.filter(({ address }) => last?.addresses.includes(address));
  if (last === undefined || name.commandedAt > history.settledAt()) return;
  if (primaries.some(({ address }) => history.isTroubled(name.service, address))) return;
  const guarantee = primaries.some(({ address }) => history.isDisputed(name.service, address)) ? 'votes-keep-primary' : 'primary-stays';
  if (results.excuses(guarantee, excuseForMove(answer, primaries))) return;
  const reason = `clients${clientText(view)} move from ${last.place} to ${place} without a command, although ${last.place} has not failed`;
  results.check(guarantee, place !== last.place && !isOtherFamily(addresses[0], primaries[0]) && reason);
}
