/** The rules for invitations, for joining overwatches and for the region of a joining agent. Each rule throws a `ProgramError` for the joining host. */

import { ProgramError } from '../../base/program-error.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import { providerZoneOf } from '../../projections/configuration/provider-zone.ts';
import { nameserverClaims } from '../../projections/intent/nameserver-names.ts';
import { isRemoved, type Member, membersOf, retiredSeats, type Seat } from '../../projections/intent/peers.ts';
import { subjectLabel } from '../../projections/intent/subject-label.ts';
import type { Configured } from './intent-values.ts';
import { isSelf, memberIn, ownUrl, type Self } from './member-entries.ts';
import { manualFailbackRejection } from './provider-limits.ts';

/** As in `overwatch.peers`. */
const membersMax = 64;

/** Throws unless this node is a member and knows where peers reach it. */
export function inviterUrl(state: Configured, self: Self): string {
  if (self.isRemoved) throw new ProgramError(`${self.name} was removed from the peers`, 'invite on an overwatch that stays');
  const url = ownUrl(state, self);
  if (url !== undefined && self.fingerprints.length > 0) return url;
  throw new ProgramError(
    `${self.name} has no address at which other nodes reach it`,
    'set overwatch.peer_address to an address of this host and a port, or list this node in overwatch.peers; then restart it',
  );
}

/** The regions in which an agent can serve all these services. Throws if there is none. */
export function regionsFor({ configuration }: Configured, services: readonly string[], wanted: string | undefined): readonly string[] {
  const lists = services.map((service) => {
    const domain = configuration.domains.get(service);
    if (domain !== undefined) return domain.regions;
    throw new ProgramError(`there is no name ${service}`, 'add it first, with "opengslb apply" or "opengslb names add"');
  });
  const common = (lists[0] ?? []).filter((region) => lists.every((list) => list.includes(region)));
  if (common.length === 0) throw new ProgramError(`${services.join(', ')} have no region in common`, 'invite an agent for each of them');
  if (wanted === undefined) return common;
  if (common.includes(wanted)) return [wanted];
  throw new ProgramError(`${wanted} is not a region of ${services.join(', ')}`, `use --region with one of: ${common.join(', ')}`);
}

/** `invited`: the region of the token. `wanted`: that of the request. */
export function agentRegion(state: Configured, services: readonly string[], invited: string | undefined, wanted = invited): string {
  if (invited !== undefined && wanted !== invited) throw new ProgramError(`the token is for the region ${invited}`, 'leave out --region');
  const [region = '', ...others] = regionsFor(state, services, wanted);
  if (others.length > 0)
    throw new ProgramError('the region of this host is missing', `add --region with one of: ${[region, ...others].join(', ')}`);
  return region;
}

/** `wanted`: a name, or else a label, URL or fingerprint. `peers`: with the names under which they respond. */
export function seatOf(state: Configured, self: Self, peers: readonly Pick<Seat, 'name' | 'fingerprint'>[], wanted: string): Seat {
  const members = membersOf(state).map((member) => {
    const name = isSelf(member, self) ? self.name : peers.find(({ fingerprint }) => fingerprint === member.fingerprint)?.name;
    return { ...member, name: name ?? member.url };
  });
  const free = retiredSeats(state.intent).filter((seat) => members.every(({ nameserver }) => nameserver !== seat.nameserver));
  const seats: readonly (Seat & { readonly url?: string })[] = [...members, ...free];
  const seat =
    seats.find(({ name }) => name === wanted) ??
    seats.find(({ nameserver, url, fingerprint }) => [nameserver, url, fingerprint].includes(wanted));
  if ((seat?.name ?? wanted) === self.name && !free.some((each) => each === seat))
    throw new ProgramError(`${self.name} cannot invite its own replacement`, 'invite on an overwatch that stays');
  if (seat === undefined) throw new ProgramError(`there is no overwatch ${wanted} to replace`, '"opengslb peers list" shows their names');
  requireFreeName(state, seat);
  return { name: seat.name, fingerprint: seat.fingerprint, nameserver: seat.nameserver };
}

/** The name of a removed member may have been used since. */
function requireFreeName(state: Configured, seat: Seat): void {
  if (seat.nameserver === undefined || memberIn(state, seat) !== undefined) return;
  const [claim] = nameserverClaims(state.configuration, [seat.nameserver]);
  if (claim === undefined) return;
  const remedy = `remove ${subjectLabel(claim)} or give it another name; or invite without --replace`;
  throw new ProgramError(`${claim.host}, the nameserver of ${seat.name}, is taken by ${subjectLabel(claim)}`, remedy);
}

/** The member that leaves the seat; undefined: it was removed before. Throws if another one has taken the seat since the invitation. */
export function replacedMember(state: Configured, seat: Seat): Member | undefined {
  requireFreeName(state, seat);
  const member = memberIn(state, seat);
  const successor = seat.nameserver && membersOf(state).find(({ nameserver }) => nameserver === seat.nameserver);
  if (member !== undefined || !successor) return member;
  throw new ProgramError(`${seat.name} was replaced already, at ${successor.url}`, 'to replace that overwatch too, invite again');
}

/** `members`: with the inviter. `fingerprint`: of the certificate that the joiner presents. */
export function newMember(state: Configured, members: readonly Member[], name: string, url: string, fingerprint: string | null): Member {
  if (fingerprint === null || isRemoved(state.intent, fingerprint) || members.some((member) => member.fingerprint === fingerprint))
    throw new ProgramError('the certificate is missing, in use or removed', 'join with an empty data directory');
  const same = members.find((member) => member.name === name || (member.announcedUrl ?? member.url) === url);
  if (same !== undefined) {
    const remedy = 'use another --name or --address; to replace that overwatch, use a token of "opengslb invite overwatch --replace"';
    throw new ProgramError(`there is already an overwatch ${same.name === name ? `named ${name}` : `at ${url}`}`, remedy);
  }
  if (members.length >= membersMax) throw new ProgramError(`there are already ${membersMax} overwatches`, 'remove one');
  return { name, url, fingerprint };
}

/** Throws if a zone at its provider cannot have a further overwatch. */
export function requireJoinable({ configuration: { configuration } }: Configured): void {
  if (providerZoneOf(configuration) === undefined) return;
  const manual = manualFailbackRejection(configuration.domains, configuration);
  if (manual !== undefined) throw new ProgramError(manual.error, manual.remedy);
}

/** The file without the publisher that a host of containers writes itself. Throws unless its agent can add containers. */
export function forContainerHost(file: Configuration): Configuration {
  if (file.overwatch.gossip === undefined || !file.domains.some(({ name, discover }) => discover && file.overwatch.agent_tokens[name]))
    throw new ProgramError(
      'the file of the inviter has no wildcard with discover and an agent token',
      'leave out --containers, or set up the first host with "opengslb init --containers"',
    );
  const { traefik: _own, ...publishers } = file.publishers;
  return { ...file, publishers };
}
