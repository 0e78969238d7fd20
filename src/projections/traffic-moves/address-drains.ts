/**
 * Drains of addresses. One covers a port or all ports, of a service or of all services, also those that appear on the address later. The
 * drains of an address are independent: a server drains while any of them covers it. The drain of a port follows each service that moves
 * to a new port, as an override does.
 */

import { deleteNested, nestedValues } from '../../base/maps.ts';
import type { Mutable } from '../../base/mutable.ts';
import type { Actor, DataOf, EventOf } from '../../events/event.ts';
import { type Deadlines, type MutableDeadlines, setDeadline } from '../deadlines.ts';
import { targetOfName } from '../intent/intent-subjects.ts';
import { succeedsPort } from '../overrides/overrides.ts';
import { targetText } from '../servers/endpoint.ts';
import { type Registry, type Server, servicesAt } from '../servers/registry.ts';
import { allServices } from './traffic-moves.ts';

export interface AddressDrain extends Readonly<DataOf<'address.drained'>> {
  readonly actor?: Actor | undefined;
  /** When it began. A later event with another reason or expiry does not change it. */
  readonly at: number;
  readonly position: number;
  /** The services that have lost the drained port since. Replaced, never changed. */
  readonly moved?: string[] | undefined;
}

export type AddressDrainSubject = Pick<AddressDrain, 'address' | 'port' | 'service' | 'authority'>;

/** address -> `addressDrainName` -> drain. */
export type AddressDrains = ReadonlyMap<string, ReadonlyMap<string, AddressDrain>>;

/** The part of the state that drains of addresses use. */
interface DrainState {
  readonly at: number;
  readonly registry: Registry;
  readonly replacedServers: ReadonlyMap<string, readonly Server[]>;
  readonly deadlines: Deadlines;
  readonly addressDrains: AddressDrains;
}

interface MutableDrainState extends DrainState {
  readonly deadlines: MutableDeadlines;
  readonly addressDrains: Mutable<AddressDrains>;
}

const none: readonly AddressDrain[] = [];

/** The name of its entry in the intent, and the key of its deadline. It has the form of the name of an override. */
export function addressDrainName({ service = allServices, address, port, authority }: AddressDrainSubject): string {
  return `${service} ${targetText(address, port)} ${authority}`;
}

/** Not validated. */
export function addressDrainSubjectIn(name: string): AddressDrainSubject {
  const { service, address, port, authority } = targetOfName(name);
  return { address, port, ...(service !== allServices && { service }), authority: authority as AddressDrainSubject['authority'] };
}

/** Oldest first. */
export function allAddressDrains({ addressDrains }: Pick<DrainState, 'addressDrains'>): readonly AddressDrain[] {
  return nestedValues(addressDrains).sort(byAge);
}

/** The drains that cover a server, oldest first. */
export function addressDrainsOn(
  { addressDrains, registry }: Pick<DrainState, 'addressDrains' | 'registry'>,
  server: Server,
): readonly AddressDrain[] {
  const { service, address } = server;
  const ofAddress = addressDrains.get(address);
  if (ofAddress === undefined) return none;
  const drains = [null, server.port].flatMap((port) => drainsOfPort(ofAddress, { service, address, port }));
  for (const drain of ofAddress.values())
    if (drain.moved?.includes(service) && drain.port !== server.port && succeedsPort(registry, server, drain.port, drain.at))
      drains.push(drain);
  return drains.sort(byAge);
}

function drainsOfPort(
  ofAddress: ReadonlyMap<string, AddressDrain>,
  target: Pick<AddressDrain, 'address' | 'port'> & Pick<Server, 'service'>,
) {
  return [allServices, target.service].flatMap((service) =>
    (['human', 'tool'] as const).flatMap((authority) => ofAddress.get(addressDrainName({ ...target, service, authority })) ?? []),
  );
}

/** A drain of all services must not follow to the ports of those that never had its own port. */
export function noteLostPort({ addressDrains }: Pick<MutableDrainState, 'addressDrains'>, { service, address, port }: Server): void {
  const ofAddress = addressDrains.get(address);
  if (ofAddress === undefined) return;
  for (const { moved = [], ...drain } of drainsOfPort(ofAddress, { service, address, port }))
    if (!moved.includes(service)) ofAddress.set(addressDrainName(drain), { ...drain, moved: [...moved, service] });
}

const byAge = (a: AddressDrain, b: AddressDrain): number => a.at - b.at || a.position - b.position;

/** Such as `address 192.0.2.7` or `address 192.0.2.7:80 for app.example.com`. */
export function drainedAddressText({ address, port, service }: Omit<AddressDrainSubject, 'authority'>): string {
  return `address ${targetText(address, port)}${service === undefined ? '' : ` for ${service}`}`;
}

/** With its actor and reason. */
export function addressDrainText(drain: AddressDrain): string {
  return `${drainedAddressText(drain)} drained${drain.actor ? ` by ${drain.actor.name}` : ''}: ${drain.reason}`;
}

/** The services whose answers the drain may change. */
export function servicesOfAddressDrain(
  { registry, replacedServers }: Pick<DrainState, 'registry' | 'replacedServers'>,
  { address, service }: Pick<AddressDrain, 'address' | 'service'>,
): readonly string[] {
  if (service !== undefined) return [service];
  const replaced = [...replacedServers.values()].flat().filter((server) => server.address === address);
  return [...new Set([...servicesAt(registry, address), ...replaced.map((server) => server.service)])];
}

export function evolveAddressDrains(state: MutableDrainState, event: EventOf<'address.drained' | 'address.undrained'>): readonly string[] {
  const name = addressDrainName(event.data);
  if (event.type === 'address.undrained') return endAddressDrain(state, name);
  const { data, actor, at, position } = event;
  if (data.until !== null && data.until <= state.at) return endAddressDrain(state, name);
  const ofAddress = state.addressDrains.getOrInsertComputed(data.address, () => new Map<string, AddressDrain>());
  const known = ofAddress.get(name);
  ofAddress.set(name, { ...data, ...(actor && { actor }), at: known?.at ?? at, position, ...(known?.moved && { moved: known.moved }) });
  setDeadline(state.deadlines, 'address-drain-expires', name, data.until);
  return servicesOfAddressDrain(state, data);
}

/** Also for the deadline of its expiry. */
export function endAddressDrain(state: MutableDrainState, name: string): readonly string[] {
  const subject = addressDrainSubjectIn(name);
  deleteNested(state.addressDrains, subject.address, name);
  setDeadline(state.deadlines, 'address-drain-expires', name, null);
  return servicesOfAddressDrain(state, subject);
}
