/**
 * The static records that a change connects with a load-balanced name, whichever of the two is new. A name leads to another one by
 * wildcards, CNAME and ALIAS records. A finding is guarded if the first failover would break mail or a delegated zone: MX, NS, SPF, and
 * an alias or SRV record for mail. All servers may well run any other service, and a bypass breaks nothing that worked.
 *
 *     the record                     its target, or the name                                       finding
 *     MX, SRV, NS                    leads to a name whose servers have another port               follows-failover
 *     SPF with `a`                   leads to a name, and the text lists none of its servers       follows-failover
 *     CNAME, ALIAS                   led to static addresses, and now leads to a name              follows-failover, except for www
 *     CNAME, ALIAS of `mail`, `ftp`  leads to a website                                            follows-failover
 *     HTTPS, SVCB with hints         leads to a name                                               bypasses-failover
 *     HTTPS, SVCB of a name          has the static address of one of its servers                  bypasses-failover
 *     any address of `www`           is that of a server of the name without `www`, or vice versa  bypasses-failover
 */
import { shellCommand } from '../../../base/shell-command.ts';
import { canonicalAddress } from '../../../base/values/addresses.ts';
import type { NewEvent } from '../../../events/event.ts';
import type { StaticRecord } from '../../../events/settings/zones.ts';
import { namesOf } from '../../../projections/configuration/configuration.ts';
import { ownerName } from '../../../projections/configuration/record-sets.ts';
import { type Endpoint, endpointText } from '../../../projections/servers/endpoint.ts';
import { type Registry, serversOf } from '../../../projections/servers/registry.ts';
import { isSpf } from '../../settings/values/doubtful-text.ts';
import {
  addressOwner,
  type ComparedZones,
  type Finding,
  isLoadBalanced,
  ownersIn,
  recordsOfType,
  staticRecordsAt,
  targetName,
  type ZoneChange,
} from '../compared-zones.ts';
import { listed } from '../zones.ts';

/** The zones at one side of the change, with the servers of each domain. */
interface World {
  readonly zones: ComparedZones;
  readonly servers: (domain: string) => readonly Endpoint[];
}

interface Balanced {
  readonly name: string;
  readonly servers: readonly Endpoint[];
}

/** `registry`: before or after the events. */
export function* failoverFindings(change: ZoneChange, events: readonly NewEvent[], registry: Registry): Iterable<Finding> {
  const { services, was, is } = worldsOf(change, events, registry);
  const { active } = change.after;
  const withNewServers = [...services].flatMap((service) => namesOf(active.domains.get(service) ?? { name: service }));
  const changed = change.affected ?? ownersIn(change.after, (record, zone) => mayConnect(change, record, zone));
  const followers = new Map<string, string[]>();
  for (const owner of new Set([...changed, ...[...(change.affected ?? []), ...withNewServers].map(twinOf)])) {
    const found = new Map(Array.from(findingsAt(is, owner), (finding) => [finding.message, finding]));
    if (found.size > 0) for (const { message } of findingsAt(was, owner)) found.delete(message);
    yield* found.values();
    const followed = followedName(was, is, owner);
    if (followed !== undefined) followers.getOrInsertComputed(followed, () => []).push(owner);
  }
  for (const [name, owners] of followers) {
    const message = `the CNAME or ALIAS records of ${listed(owners)} lead to ${name}, so their clients now follow its health checks`;
    yield follows(name, message, 'if a name is not served by all these servers, point its record to a name with the addresses of its host');
  }
}

function worldsOf({ before, after }: ZoneChange, events: readonly NewEvent[], registry: Registry) {
  const changes = new Map<string, { readonly server: Endpoint; readonly isAdded: boolean }[]>();
  for (const { type, data } of events) {
    if (type === 'server.registered' || type === 'server.deregistered')
      changes.getOrInsertComputed(data.service, () => []).push({ server: data, isAdded: type === 'server.registered' });
  }
  const textOf = ({ address, port }: Endpoint): string => endpointText(address, port);
  function worldOf(zones: ComparedZones, isAfter: boolean): World {
    const known = new Map<string, readonly Endpoint[]>();
    function read(domain: string): readonly Endpoint[] {
      const own = changes.get(domain) ?? [];
      const changed = new Set(own.map(({ server }) => textOf(server)));
      const kept = [...serversOf(registry, domain)].filter((server) => !changed.has(textOf(server)));
      return [...kept, ...own.filter(({ isAdded }) => isAdded === isAfter).map(({ server }) => server)];
    }
    return { zones, servers: (domain) => known.getOrInsertComputed(domain, () => read(domain)) };
  }
  return { services: changes.keys(), was: worldOf(before, false), is: worldOf(after, true) };
}

const twinOf = (name: string): string => (name.startsWith('www.') ? name.slice('www.'.length) : `www.${name}`);

/** Most records are addresses, aliases and texts without a finding, and a large zone has no time to follow each of them. */
function mayConnect({ before, after }: ZoneChange, record: StaticRecord, zone: string): boolean {
  if (record.type === 'TXT') return isSpf([record.text].flat().join(''));
  const isAlias = record.type === 'CNAME' || record.type === 'ALIAS';
  if (!isAlias && !('address' in record)) return 'target' in record && record.type !== 'PTR';
  const owner = ownerName(record.name, zone);
  if (owner === zone || owner.startsWith('www.') || isLoadBalanced(after, twinOf(owner))) return true;
  if (!isAlias) return false;
  const target = targetName(after, owner, record.target);
  return otherProtocols.test(owner) || (!isLoadBalanced(before, target) && isLoadBalanced(after, addressOwner(after, target) ?? ''));
}

function balancedBehind({ zones, servers }: World, start: string): Balanced | undefined {
  const name = addressOwner(zones, start);
  return name !== undefined && isLoadBalanced(zones, name) ? { name, servers: servers(zones.active.aliases.get(name) ?? name) } : undefined;
}

function staticAddresses({ zones }: World, name: string): readonly string[] {
  const owner = addressOwner(zones, name);
  return owner === undefined ? [] : recordsOfType(zones, owner, 'A', 'AAAA').map(({ address }) => canonicalAddress(address) ?? address);
}

const hasServerAt = ({ servers }: Balanced, addresses: readonly string[]): boolean =>
  servers.some(({ address }) => addresses.includes(address));
const hasPort = ({ servers }: Balanced, ...ports: readonly number[]): boolean => servers.some(({ port }) => ports.includes(port));

const unguarded =
  (kind: Finding['kind']) =>
  (name: string, message: string, remedy: string): Finding => ({ kind, name, message, remedy, isGuarded: false });
const [follows, bypasses] = [unguarded('follows-failover'), unguarded('bypasses-failover')];

/** Hosters create these names as aliases of the website. */
const otherProtocols = /^(?:mail|mx|smtp|imap|pop3?|s?ftp|ssh|vpn|db|mysql)\d*\./;
const mailNames = /^(?:(?:mail|mx|smtp|imap|pop3?)\d*|_(?:submissions?|imaps?|pop3s?)\._tcp)\./;

/** A new alias of a load-balanced name is the usual way to use that name, so only one that had static addresses is named. */
function followedName(was: World, is: World, owner: string): string | undefined {
  const [alias] = recordsOfType(is.zones, owner, 'CNAME', 'ALIAS');
  if (alias === undefined || owner.startsWith('_') || recordsOfType(was.zones, owner, alias.type)[0]?.target !== alias.target)
    return undefined;
  const balanced = balancedBehind(is, owner);
  if (balanced === undefined || owner.startsWith('www.') || twinOf(owner) === balanced.name) return undefined;
  const hasOwnFinding = otherProtocols.test(owner) && hasPort(balanced, 80, 443);
  return hasOwnFinding || staticAddresses(was, owner).length === 0 ? undefined : balanced.name;
}

function* findingsAt(world: World, owner: string): Iterable<Finding> {
  const records = staticRecordsAt(world.zones, owner);
  for (const record of records) {
    if (record.type === 'TXT') yield* spfFindings(world, owner, [record.text].flat().join(''));
    else if ('params' in record) yield* bindingFindings(world, owner, record);
    else if ('target' in record) yield* targetFindings(world, owner, record);
  }
  const twin = records.length === 0 ? undefined : balancedBehind(world, twinOf(owner));
  if (twin === undefined || !hasServerAt(twin, staticAddresses(world, owner))) return;
  const command = shellCommand`opengslb add ${`https://${owner}/`} ADDRESS...`;
  const remedy = `if each server has ${owner} too, load-balance it with the same servers and flags: "${command}" replaces its records without a gap`;
  yield bypasses(owner, `${owner} has the static address of a server of ${twinOf(owner)}, so its clients do not fail over`, remedy);
}

function* targetFindings(world: World, owner: string, record: Extract<StaticRecord, { target: string }>): Iterable<Finding> {
  const { type } = record;
  const port = record.type === 'SRV' ? record.port : { MX: 25, NS: 53 }[type as string];
  const isAlias = (type === 'CNAME' || type === 'ALIAS') && otherProtocols.test(owner);
  const balanced = port !== undefined || isAlias ? balancedBehind(world, targetName(world.zones, owner, record.target)) : undefined;
  if (balanced === undefined || (port === undefined ? !hasPort(balanced, 80, 443) : hasPort(balanced, port))) return;
  const isMail = type === 'MX' || (type !== 'NS' && mailNames.test(owner));
  const [traffic, server] = isMail ? ['mail', 'mail server'] : ['its traffic', 'server'];
  const message = `the ${type} record of ${owner} leads to the load-balanced name ${balanced.name}, so ${traffic} follows the health checks of another name`;
  const remedy = `first give the ${server} a name with static addresses, and then point the record to that name, unless each server of ${balanced.name} runs that ${server}`;
  yield { ...follows(owner, message, remedy), isGuarded: isMail || type === 'NS' };
}

/** The mechanism `mx` needs no finding, because the MX record has one. */
function* spfFindings(world: World, owner: string, text: string): Iterable<Finding> {
  const terms = isSpf(text) ? text.toLowerCase().split(/\s+/) : [];
  const senders = terms.flatMap((term) => canonicalAddress(/^\+?ip[46]:([^/]+)/.exec(term)?.[1] ?? '') ?? []);
  for (const term of terms) {
    const match = /^\+?a(?::([^/]+?)\.?)?(?:\/.*)?$/.exec(term);
    const balanced = match === null ? undefined : balancedBehind(world, match[1] ?? owner);
    if (balanced === undefined || hasServerAt(balanced, senders)) continue;
    const message = `the SPF record of ${owner} allows the addresses of the load-balanced name ${balanced.name}, so mail from a server that is not in the answer may be rejected`;
    yield {
      ...follows(owner, message, 'add the addresses of the servers that send mail to that text, with ip4: and ip6:'),
      isGuarded: true,
    };
  }
}

/** Hints directly at a load-balanced name are rejected: `settings/service-bindings.ts`. */
function* bindingFindings(world: World, owner: string, record: Extract<StaticRecord, { params: unknown }>): Iterable<Finding> {
  const { type, params } = record;
  const target = record.target === '.' ? owner : targetName(world.zones, owner, record.target);
  const hinted = (params.ipv4hint ?? params.ipv6hint) && balancedBehind(world, target);
  if (hinted) {
    const message = `the ${type} record of ${owner} has address hints for the load-balanced name ${hinted.name}, so clients may connect to a failed server`;
    yield bypasses(owner, message, 'set the record again without ipv4hint and ipv6hint');
  }
  const service = owner.replace(/^(?:_[^.]*\.)+/, '');
  const balanced = balancedBehind(world, service);
  if (balanced === undefined || !hasServerAt(balanced, staticAddresses(world, target))) return;
  const message = `the ${type} record of ${owner} sends clients to ${target}, a single server of ${balanced.name}, so they do not fail over`;
  yield bypasses(
    owner,
    message,
    `if all these servers support its parameters, set the record again with the target ${service} and no hints`,
  );
}
