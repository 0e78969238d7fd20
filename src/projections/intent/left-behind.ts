/**
 * What was made under a name and still applies, for the review after a person has left. Changes record only the name of their actor, so
 * the list includes what an earlier holder of the name made. An entry that another actor has set again belongs to that actor,
 * but a webhook also belongs to the one who chose its URL.
 */
import { shellCommand } from '../../base/shell-command.ts';
import { hostOf } from '../../base/values/host-port.ts';
import { isSameActor } from '../../base/values/token-rule.ts';
import { type Pin, trusted } from '../agents/trust.ts';
import { clusterTermsOf } from '../kubernetes/cluster-terms.ts';
import { targetText } from '../servers/endpoint.ts';
import type { State } from '../state.ts';
import { addressDrainSubjectIn } from '../traffic-moves/address-drains.ts';
import { allServices, drainSubjectIn } from '../traffic-moves/traffic-moves.ts';
import { sharedTokensIn } from './api-tokens.ts';
import { type Entry, type Intent, isShared, type Section, wholeEntry } from './intent.ts';
import { targetOfName } from './intent-subjects.ts';
import { admissionsIn } from './invitations.ts';
import { certificatesOf, membersOf } from './peers.ts';
import { type UrlAuthor, webhookOf } from './shared-webhooks.ts';
import { tokenRulesIn } from './token-rules.ts';

export type LeftKind = 'token' | 'rule' | 'peer' | 'agent' | 'cluster' | 'override' | 'drain' | 'cordon' | 'shift' | 'freeze' | 'webhook';

export interface LeftItem {
  readonly kind: LeftKind;
  readonly name: string;
  readonly at: number;
  /** The command that ends it. */
  readonly command: string;
  /** Omitted: the item is a token, a rule, a node, or a webhook that another actor has changed since. */
  readonly entry?: Entry;
  /** Whether a peer may not know it: an override for one node, or the enrollment of an agent. */
  readonly isOfNode?: boolean;
}

/** For the digest of the secrets of a webhook. Undefined: unknown. */
export type UrlAuthorOf = (secret: string) => UrlAuthor | undefined;

/** Those that give access come first. */
export function leftBehind(state: State, actor: string, now: number, urlAuthorOf: UrlAuthorOf): readonly LeftItem[] {
  const tokens = sharedTokensIn(state.intent, now)
    .filter(({ status, change }) => status === 'valid' && isBy(change, actor))
    .map(
      ({ grant: { name }, change: { at } }): LeftItem => ({
        kind: 'token',
        name,
        at,
        command: shellCommand`opengslb tokens revoke ${name}`,
      }),
    );
  const rules = tokenRulesIn(state.intent)
    .filter(({ change }) => isBy(change, actor))
    .map(({ name, change: { at } }): LeftItem => ({ kind: 'rule', name, at, command: shellCommand`opengslb tokens distrust ${name}` }));
  return [
    ...tokens,
    ...rules,
    ...peersOf(state, actor),
    ...agentsOf(state, actor),
    ...clustersOf(state, actor),
    ...webhooksOf(state, actor, urlAuthorOf),
    ...entriesBy(state, actor, now),
  ];
}

const isBy = ({ actor }: Entry['change'], name: string): boolean =>
  actor !== undefined && isSameActor(actor.name, name) && actor.kind !== 'system';

const admittedBy = (intent: Intent, actor: string, role: string): ReturnType<typeof admissionsIn> =>
  admissionsIn(intent).filter((admission) => isSameActor(admission.by, actor) && admission.role === role);

const wholeEntriesIn = (intent: Intent, section: Section): readonly Entry[] =>
  [...(intent.get(section)?.values() ?? [])].flatMap((entries) => wholeEntry(entries) ?? []);

/** A stored join may lack its admission, but it is among the listed changes for a while. */
function peersOf(state: State, actor: string): readonly LeftItem[] {
  const listed = state.history.changes
    .filter((change) => isBy(change, actor))
    .flatMap((change) => {
      const joiner = change.entries.find(({ section, value }) => section === 'peer' && Object(value).joining === true);
      return joiner === undefined ? [] : [{ node: joiner.name, change }];
    });
  const joins = [...admittedBy(state.intent, actor, 'overwatch'), ...listed];
  return membersOf(state).flatMap((member): readonly LeftItem[] => {
    const join = joins.find(({ node }) => certificatesOf(member).includes(node));
    const name = member.name ?? member.url;
    return join === undefined ? [] : [{ kind: 'peer', name, at: join.change.at, command: shellCommand`opengslb peers remove ${name}` }];
  });
}

const agentCommand = (verb: string, name: string): string => shellCommand`opengslb agents ${verb} ${name} --reason TEXT`;

/** By agent, the version of its newest revocation. */
function revocationsIn(intent: Intent): ReadonlyMap<string, string> {
  const entries = wholeEntriesIn(intent, 'revocation').toSorted((a, b) => (a.change.version < b.change.version ? -1 : 1));
  return new Map(entries.map(({ name, change }) => [name.slice(0, name.indexOf(' ')), change.version]));
}

/**
 *     the name of the join    since the admission                       listed
 *     is a trusted agent      it was revoked, and then admitted again   no: it belongs to the later admission
 *     is a trusted agent      otherwise                                 yes
 *     is not                  it was revoked, or the keys were replaced no
 *     is not                  otherwise                                 yes: its host has the keys of agents
 *
 * An agent may enroll with another name than that of its join. So the address of a join also stands for the agents there that no join has named.
 */
function agentsOf({ intent, trust }: State, actor: string): readonly LeftItem[] {
  const admissions = new Map<string, string[]>();
  for (const { role, node, change } of admissionsIn(intent))
    if (role === 'agent') admissions.getOrInsertComputed(node, () => []).push(change.version);
  const unnamed = new Map<string, Pin[]>();
  for (const pin of trust.values()) if (!admissions.has(pin.agent)) unnamed.getOrInsertComputed(hostOf(pin.address), () => []).push(pin);
  const revocations = revocationsIn(intent);
  const rekey = wholeEntriesIn(intent, 'rekey').find(({ name }) => name === 'stage')?.change.version ?? '';
  const items = admittedBy(intent, actor, 'agent').flatMap(({ node, address = node, change: { at, version } }): readonly LeftItem[] => {
    const enrolled = (name: string): LeftItem => ({ kind: 'agent', name, at, command: agentCommand('revoke', name), isOfNode: true });
    const others = (unnamed.get(address) ?? []).flatMap(({ agent, revokedAt }) => (revokedAt === null ? enrolled(agent) : []));
    const revocation = revocations.get(node) ?? '';
    const isRevoked = revocation > version;
    if (trusted(trust, node))
      return isRevoked && admissions.get(node)?.some((each) => each > revocation) ? others : [enrolled(node), ...others];
    if (isRevoked || rekey > version || (node === address && unnamed.has(address))) return others;
    return [
      { kind: 'agent', name: node, at, command: 'opengslb agents rekey --reason TEXT  # it has not enrolled, but has the keys' },
      ...others,
    ];
  });
  return [...new Map(items.map((item) => [item.name, item])).values()];
}

function clustersOf({ intent, trust }: State, actor: string): readonly LeftItem[] {
  const admitted = admittedBy(intent, actor, 'cluster');
  return wholeEntriesIn(intent, 'cluster').flatMap(({ name, change: ofTerms }): readonly LeftItem[] => {
    const change = isBy(ofTerms, actor) ? ofTerms : admitted.find(({ node }) => node === name)?.change;
    if (change === undefined || clusterTermsOf(intent, name) === undefined) return [];
    const isOfNode = trusted(trust, name) !== undefined;
    return [{ kind: 'cluster', name, at: change.at, command: agentCommand(isOfNode ? 'revoke' : 'forget', name), isOfNode }];
  });
}

function webhooksOf({ intent }: State, actor: string, urlAuthorOf: UrlAuthorOf): readonly LeftItem[] {
  return wholeEntriesIn(intent, 'webhook').flatMap((entry): readonly LeftItem[] => {
    if (entry.value === null) return [];
    const item = { kind: 'webhook', name: entry.name, command: 'opengslb apply FILE  # with another url for it' } as const;
    if (isBy(entry.change, actor)) return [{ ...item, at: entry.change.at, entry }];
    const secret = webhookOf(entry)?.secret;
    const author = secret === undefined ? undefined : urlAuthorOf(secret);
    return author !== undefined && isSameActor(author.name, actor) ? [{ ...item, at: author.at }] : [];
  });
}

function clearCommand(name: string, isLocal: boolean): string {
  const { service, address, port } = targetOfName(name);
  return shellCommand`opengslb overrides clear ${service} ${targetText(address, port)} ${{ 'only-this-node': isLocal }}`;
}

function undrainRegionCommand(name: string): string {
  const { region, service } = drainSubjectIn(name);
  return shellCommand`opengslb undrain ${region} ${{ service }}`;
}

function undrainAddressCommand(name: string): string {
  const { address, port, service } = addressDrainSubjectIn(name);
  return shellCommand`opengslb undrain ${targetText(address, port)} ${{ service }}`;
}

const kindsOfSections: readonly (readonly [Section, LeftKind, commandOf: (name: string) => string])[] = [
  ['override', 'override', (name) => clearCommand(name, false)],
  ['local-override', 'override', (name) => clearCommand(name, true)],
  ['drain', 'drain', undrainRegionCommand],
  ['address-drain', 'drain', undrainAddressCommand],
  ['cordon', 'cordon', (name) => agentCommand('uncordon', name)],
  ['shift', 'shift', (name) => shellCommand`opengslb shift ${name} --end`],
  ['freeze', 'freeze', (name) => shellCommand`opengslb freeze --end ${{ service: name !== allServices && name }}`],
];

/** A gradual undrain is an entry with a value too, but takes nothing out. */
const holds = ({ section, value, until }: Entry, now: number): boolean =>
  value !== null && (until === undefined || now < until) && (section !== 'drain' || Object(value).to === 0);

function entriesBy({ intent }: State, actor: string, now: number): readonly LeftItem[] {
  return kindsOfSections.flatMap(([section, kind, commandOf]) =>
    wholeEntriesIn(intent, section)
      .filter((entry) => isBy(entry.change, actor) && holds(entry, now))
      .map((entry) => ({ kind, name: entry.name, at: entry.change.at, command: commandOf(entry.name), entry, isOfNode: !isShared(entry) })),
  );
}
