/** The texts, records and commands of the steps of a move. `next-step.ts` selects one. */

import { shellCommand } from '../../base/shell-command.ts';
import { isInZone } from '../../projections/configuration/configuration.ts';
import { firstOf } from '../../projections/problems/words.ts';
import type { DsRecord } from '../dnssec/keys/ds-query.ts';
import { dsData, dsTtlSeconds } from '../dnssec/keys/key-records.ts';
import { isOfKey } from './compare-ds.ts';
import { destinationNameOf, type StepKind } from './findings.ts';
import type { Handover, Party, Situation } from './handover.ts';
import { addressesIn, type Nameserver } from './own-zones.ts';
import { addressRecords, keyData, nsRecord, orKeys } from './record-texts.ts';
import type { ServedKey } from './served-keys.ts';
import { delegatedNameservers } from './sides.ts';

export interface Step {
  readonly kind: StepKind;
  /** What to do, and where. Without a full stop. */
  readonly text: string;
  /** Omitted: at once. */
  readonly safeAt?: number;
  /** To run before any record is changed. */
  readonly commands?: readonly string[];
  readonly add?: readonly string[];
  readonly remove?: readonly string[];
}

type Asked = Pick<Situation, 'zone' | 'observation'>;

const namesOf = ({ nameservers }: Party): string => firstOf(nameservers.map(({ name }) => name));
const inParent = ({ observation }: Asked): string =>
  `in the zone ${observation.parent.zone}, at its DNS provider or through your registrar`;
const orKeysOf = ({ zone, from, to }: Handover, records: readonly DsRecord[]): string =>
  orKeys([...from.ownKeys, ...to.ownKeys].filter((key) => records.some((record) => isOfKey(record, { ...key, zone: zone.name }))));
const dsToRemove = ({ zone }: Handover, records: readonly DsRecord[]): readonly string[] =>
  records.map((record) => `${zone.name}. IN DS ${dsData(record)}`);

/** An answer of the old party must validate for as long as it is cached, also with a TTL that has been lowered since. */
export const uncachedAt = ({ unusedAt, contents }: Handover): number => Math.max(unusedAt, contents.cachedUntil);

/** The records of a set have one TTL. */
function dsToAdd({ zone, observation }: Handover, records: readonly DsRecord[]): readonly string[] {
  const present = Math.max(0, ...observation.parent.views.map(({ ds }) => ('records' in ds ? ds.ttlSeconds : 0)));
  return records.map((record) => `${zone.name}. ${present || dsTtlSeconds} IN DS ${dsData(record)}`);
}

export const withoutSignatures = (party: Party): string =>
  `${party.isThisNode ? 'This node' : namesOf(party)} has no valid signatures for the zone`;

/**
 * The unsigned way out looks like a stolen domain, unless a token that may change records announces it. A wildcard of the zone would reject
 * the new name without force.
 */
function announcement({ zone, from, to, contents }: Handover): { readonly notes: readonly string[]; readonly commands: readonly string[] } {
  const addresses = [...new Set(to.nameservers.flatMap((nameserver) => nameserver.addresses))];
  if (!from.isThisNode || addresses.every((address) => contents.destination.includes(address))) return { notes: [], commands: [] };
  const record = [destinationNameOf(zone.name), 'TXT', ...addresses];
  return {
    notes: ['First announce the new nameservers with the TXT record, so that the overwatches raise no alarm'],
    commands: [shellCommand`opengslb records set ${record} --force --reason "the zone moves away" --wait`],
  };
}

/**
 * Guards reject the removal of names that are in use, which these no longer are. A domain with names in several zones keeps the others:
 *
 *     its own name is   its aliases are   the domain
 *     in the zone       in the zone       is removed
 *     in the zone       also elsewhere    keeps the whole zone here, because a domain cannot be renamed
 *     elsewhere         also in the zone  loses these aliases
 */
function removal({ zone: { name }, contents: { domains, isOfFile, dependents } }: Handover): Pick<Step, 'text' | 'commands'> {
  if (dependents.length > 0)
    return {
      text: `the move is complete, but keep the zone here and its names nsN there: they are the nameservers of ${firstOf(dependents)}`,
    };
  const needed = domains.flatMap((domain) => (domain.otherNames.includes(domain.name) ? [] : domain.otherNames));
  if (needed.length > 0) {
    const remedy = 'Replace each of these aliases by a name of its own, and check again';
    return { text: `the move is complete, but keep the zone here: its names also answer for ${firstOf(needed)}. ${remedy}` };
  }
  const commandOf = (domain: (typeof domains)[number]): string => {
    const aliases = domain.otherNames.filter((other) => other !== domain.name);
    const change = domain.otherNames.length === 0 ? ['remove', domain.name] : ['set', domain.name, `aliases=${aliases.join()}`];
    return shellCommand`opengslb names ${change} --force --reason "the zone has moved"`;
  };
  const last =
    '. Then remove it from dns.zones in the file of each overwatch, and reload them. If it is the only zone there, list an added one';
  return {
    text: isOfFile ? `the move is complete. Remove the names of the zone here${last}` : 'the move is complete. Remove the zone here',
    commands: [
      ...domains.map(commandOf),
      shellCommand`echo ${`dns: { zones: [{ name: ${name}, records: [] }] }`} | opengslb apply - --prune --force --reason "the zone has moved"`,
      ...(isOfFile ? [] : [shellCommand`opengslb zones remove ${name}`]),
    ],
  };
}

/** A name that both parties have now leads to an overwatch, so only its old addresses tell where the old copy is. */
function deletionText({ from, to }: Handover): string {
  const isReused = ({ name }: Nameserver): boolean => to.nameservers.some((each) => each.name === name);
  const servers = from.nameservers.flatMap((nameserver) => (isReused(nameserver) ? nameserver.addresses : [nameserver.name]));
  const note = from.nameservers.some(isReused) ? ', unless an overwatch answers there' : '';
  return `the move is complete. Delete the zone at ${firstOf(servers) || 'the old provider'}${note}`;
}

/** A step that was done is printed again while one nameserver lags. */
function partlyDone({ keys: published }: Party, keys: readonly ServedKey[], remedy: string): string {
  const isPartly = keys.every((key) => published.some(({ publicKey }) => publicKey === key.publicKey));
  return isPartly ? `. Only some nameservers have the change so far: ${remedy}` : '';
}

/** What the parent must gain and lose to name only the wanted nameservers. */
function delegationChange({ zone, observation }: Asked, wanted: readonly Nameserver[]): Pick<Step, 'add' | 'remove'> {
  const { views } = observation.parent;
  const delegated = delegatedNameservers(observation);
  const wrongAddresses = (name: string): readonly string[] => {
    const isKept = wanted.some((each) => each.name === name);
    if (!isKept && !isInZone(name, zone.name)) return [];
    return addressesIn(delegated, name).filter((address) => !addressesIn(wanted, name).includes(address));
  };
  const add = wanted.flatMap(({ name, addresses }) => {
    const isNamed = views.every((view) => view.nameservers.some((each) => each.name === name));
    const needsAddresses = isInZone(name, zone.name) || wrongAddresses(name).length > 0;
    const missing = addresses.filter((address) => views.some((view) => !addressesIn(view.nameservers, name).includes(address)));
    return [
      ...(isNamed ? [] : [nsRecord(zone.name, name, zone.ttlSeconds)]),
      ...addressRecords(name, needsAddresses ? missing : [], zone.ttlSeconds),
    ];
  });
  const remove = delegated.flatMap(({ name }) => [
    ...(wanted.some((each) => each.name === name) ? [] : [nsRecord(zone.name, name)]),
    ...addressRecords(name, wrongAddresses(name)),
  ]);
  return { add, remove };
}

/** Another server chooses its names, so a command that a shell will run contains only an address. */
function comparison({ zone, from, to }: Handover): readonly string[] {
  const addresses = (from.isThisNode ? to : from).nameservers.flatMap((nameserver) => nameserver.addresses);
  const address = addresses.find((each) => !each.includes(':')) ?? addresses[0];
  return address === undefined ? [] : [shellCommand`opengslb zones compare ${zone.name} --with ${address}`];
}

/** A zone may really consist of load-balanced names only, so this is no step that must be done. */
const importFirst =
  'the zone has only load-balanced names here. First import all other records of its present provider, such as those for mail, with "opengslb zones import". Then ';

export const steps = {
  checkAgain: (why: string): Step => ({ kind: 'check-again', text: `change nothing, and check again: ${why}` }),

  /** The nameservers of the other provider stay, because only the steps of the move may remove them. */
  updateDelegation(situation: Situation): Step {
    const { place, own, other } = situation.sides;
    const text = `update the nameservers and their glue ${inParent(situation)}. Leave the DS records as they are`;
    return { kind: 'prepare', text, ...delegationChange(situation, [...own.nameservers, ...(place === 'both' ? other.nameservers : [])]) };
  },

  prepare({ zone, to, isEmpty, hasArrived }: Handover): Step {
    if (isEmpty && !hasArrived) {
      const text = `the zone has no records here. Save the export of its present provider as ${zone.name}.zone, and import it`;
      const file = `${zone.name}.yaml`;
      const commands = [
        shellCommand`opengslb zones import ${zone.name}.zone --output ${file}`,
        shellCommand`opengslb apply ${file} --add-zones --wait`,
      ];
      return { kind: 'prepare', text, commands };
    }
    if (to.isThisNode || hasArrived) return { kind: 'prepare', text: `repair the new nameservers: ${to.problem}` };
    const text = `load the zone at the new provider, with NS records that name only its nameservers: ${to.problem}`;
    return { kind: 'prepare', text, commands: [shellCommand`opengslb zones export ${zone.name} > ${zone.name}.zone`] };
  },

  publishKeyThere: ({ zone }: Handover, there: Party, keys: readonly ServedKey[]): Step => ({
    kind: 'publish-key-there',
    text: `add the key of this node to the zone at ${namesOf(there)}, and have it signed there. If that provider cannot, check with --unsigned${partlyDone(there, keys, 'wait, and check again')}`,
    add: keys.map((key) => `${zone.name}. ${there.keyTtlSeconds} IN DNSKEY ${keyData(key)}`),
  }),

  publishKeyHere: ({ zone }: Handover, here: Party, there: Party): Step => ({
    kind: 'publish-key-here',
    text: `publish the keys of ${namesOf(there)} here. Their holder can then sign for the zone, so compare them with those that your provider shows${partlyDone(here, there.ownKeys, 'see "opengslb status"')}`,
    commands: [shellCommand`opengslb records set ${zone.name} DNSKEY ${there.ownKeys.map(keyData)}`],
  }),

  addDs: (handover: Handover, records: readonly DsRecord[]): Step => ({
    kind: 'add-ds',
    text: `add to the DS records ${inParent(handover)}, in one change. Keep the present ones. ${orKeysOf(handover, records)}`,
    add: dsToAdd(handover, records),
  }),

  /** `why`: sentences, without the last full stop. */
  removeDs(handover: Handover, why: string): Step {
    const { notes, commands } = announcement(handover);
    const text = [`remove all DS records ${inParent(handover)}, so that resolvers no longer validate the zone`, why, ...notes].join('. ');
    return { kind: 'remove-ds', text, commands, remove: dsToRemove(handover, handover.ds) };
  },

  changeNs(handover: Handover, safeAt: number): Step {
    const { observation, ds, now, isDsUnseen } = handover;
    const announced = ds.length === 0 ? announcement(handover) : { notes: [], commands: [] };
    const notes = [
      `${handover.to.isThisNode && handover.contents.hasOnlyDomains ? importFirst : ''}compare both copies of the zone. If they agree, change the delegation ${inParent(handover)}`,
      ...(observation.parent.views.some(({ servesZone }) => servesZone)
        ? ['Then delete the zone on the nameservers of the parent, which answer from it in place of the delegation']
        : [`Keep the zone ${handover.from.isThisNode ? 'here' : 'at the old nameservers'}`]),
      ...(isDsUnseen && now < safeAt ? ['The wait assumes that a DS record was removed just before the first check of this node'] : []),
      ...(ds.length === 0 && handover.from.ownKeys.length > 0
        ? ['If you have requested a DS record that the parent does not serve yet, wait for it and check again first']
        : []),
      ...announced.notes,
    ];
    const commands = [...announced.commands, ...comparison(handover)];
    return { kind: 'change-ns', text: notes.join('. '), safeAt, commands, ...delegationChange(handover, handover.to.nameservers) };
  },

  removeOldDs: (handover: Handover, records: readonly DsRecord[]): Step => ({
    kind: 'remove-old-ds',
    text: `remove the old DS records ${inParent(handover)}. Until then, the old nameservers must serve the zone`,
    safeAt: uncachedAt(handover),
    remove: dsToRemove(handover, records),
  }),

  addFirstDs: (handover: Handover, records: readonly DsRecord[]): Step => ({
    kind: 'add-ds',
    text: `add the DS record ${inParent(handover)}. Until then, the old nameservers must serve the zone. ${orKeysOf(handover, records)}`,
    safeAt: uncachedAt(handover),
    add: dsToAdd(handover, records),
  }),

  removeOldKey(handover: Handover): Step {
    const { zone, to } = handover;
    const [kind, safeAt] = ['remove-old-key', uncachedAt(handover)] as const;
    if (to.isThisNode)
      return {
        kind,
        text: 'remove the keys of the other provider',
        safeAt,
        commands: [shellCommand`opengslb records remove ${zone.name} DNSKEY`],
      };
    const remove = to.borrowed.map((key) => `${zone.name}. IN DNSKEY ${keyData(key)}`);
    return { kind, text: `remove the key of this node from the zone at ${namesOf(to)}`, safeAt, remove };
  },

  stopOldNameservers: (handover: Handover): Step => ({
    kind: 'stop-old-nameservers',
    ...(handover.from.isThisNode ? removal(handover) : { text: deletionText(handover) }),
    safeAt: handover.unusedAt,
  }),
};
