/**
 * Computes the events that bring the state of a node into line with the intent. Like a Kubernetes controller, this file compares the
 * desired state with the actual state. So the result does not depend on the order in which entries arrived, and a second pass changes
 * nothing. Guards ran on the node that accepted a change, and do not run again. An entry that cannot apply on this node is suspended: its
 * subject stays unchanged, and a later pass tries the entry again.
 */

import { z } from 'zod';
import type { Steps } from '../../base/steps.ts';
import { agentCordoned, agentForgotten } from '../../events/agents/agents.ts';
import { geoMappingSet } from '../../events/clients/geo.ts';
import type { NewEvent } from '../../events/event.ts';
import { overrideCleared, overrideSet } from '../../events/overrides/overrides.ts';
import { serversOfAgent } from '../../projections/agents/claims.ts';
import { trusted } from '../../projections/agents/trust.ts';
import { mappingOf } from '../../projections/clients/geo-mappings.ts';
import {
  type Entry,
  entriesOf,
  type Intent,
  isEndOfHold,
  type Section,
  type Subject,
  subjectKey,
  wholeEntry,
} from '../../projections/intent/intent.ts';
import { settingsIn, targetOfName } from '../../projections/intent/intent-subjects.ts';
import { webhookOf } from '../../projections/intent/shared-webhooks.ts';
import { isKeyRemoval } from '../../projections/keys/removed-keys.ts';
import { clusterTermsOf } from '../../projections/kubernetes/cluster-terms.ts';
import { decidingEntry, isOnlyHere } from '../../projections/overrides/override-origin.ts';
import { overrideOn } from '../../projections/overrides/overrides.ts';
import { serversOf } from '../../projections/servers/registry.ts';
import { appliedPosition } from '../../projections/servers/server-order.ts';
import { revokeAgent } from '../agents/agents.ts';
import { withoutAgent } from '../agents/claims.ts';
import { hasCordon } from '../agents/cordons.ts';
import { latencyEffects } from '../clients/entered-latencies.ts';
import { isRejection, type Rejection } from '../command.ts';
import { freezeEffects } from '../freezes/freezes.ts';
import { removalEffects } from '../keys/key-removals.ts';
import { holdEffects } from '../primaries/automatic-failback.ts';
import { primaryEffects } from '../primaries/choose-primary.ts';
import { forcedCheckEffects } from '../servers/forced-checks.ts';
import { addressDrainEffects } from '../traffic-moves/host-drains.ts';
import { drainEffects } from '../traffic-moves/region-drains.ts';
import { shiftEffects } from '../traffic-moves/shifts.ts';
import { serverEffects } from './intent-servers.ts';
import { type Effects, type SettingsEffects, settingsEffects } from './intent-settings.ts';
import { type Configured, fieldsOf, isExpired, unlessFaulty } from './intent-values.ts';
import { moveOf } from './moved-places.ts';
import { authorityOf } from './personal-entries.ts';

/** The events for one subject, or why it is suspended. `isNew`: its entries have just changed. */
type Rule = (name: string, state: Configured, isNew: boolean, ofSettings: SettingsEffects) => readonly NewEvent[] | string | Rejection;

const none: Rule = () => [];
const shiftRule: Rule = (name, state, isNew) => shiftEffects(name, state, isNew) ?? invalid;

/** Domains, regions, places and records apply together, first: `intent-settings.ts`. Challenges, clusters, peers, serials and secrets are read where they are used. */
const rules: Readonly<Record<Section, Rule>> = {
  override: overrideEffects,
  'local-override': overrideEffects,
  cordon: cordonEffects,
  drain: (name, state) => drainEffects(name, state) ?? invalid,
  'address-drain': (name, state) => addressDrainEffects(name, state) ?? invalid,
  shift: shiftRule,
  'shift-abort': shiftRule,
  freeze: (name, state) => freezeEffects(name, state) ?? invalid,
  primary: (name, state, isNew) => primaryEffects({ section: 'primary', name }, state, isNew),
  revocation: revocationEffects,
  'forgotten-agent': forgottenEffects,
  'agent-token': none,
  'token-rule': none,
  'token-block': none,
  cluster: clusterEffects,
  'gossip-key': none,
  rekey: none,
  'api-token': none,
  'revoked-api-token': none,
  'cancelled-invitations': none,
  network: networkEffects,
  latency: (name, state) => latencyEffects(name, state) ?? invalid,
  server: serverEffects,
  'forced-check': forcedCheckEffects,
  domain: none,
  region: none,
  place: (name, _state, _isNew, ofSettings) => placeEffects(name, ofSettings),
  record: none,
  zone: none,
  challenge: none,
  webhook: webhookEffects,
  'provider-token': none,
  'status-page': none,
  peer: none,
  serial(name, state, isNew) {
    const subject = { section: 'serial', name };
    if (isKeyRemoval(subject)) return removalEffects(name, state, isNew);
    return isEndOfHold(subject) ? holdEffects(name, state, isNew) : primaryEffects(subject, state, isNew);
  },
  upgrade: none,
};

const invalid = 'this release cannot apply its value';

export function subjectsOf(intent: Intent, sections: Iterable<string> = intent.keys()): readonly Subject[] {
  return [...sections].flatMap((section) => Array.from(intent.get(section)?.keys() ?? [], (name) => ({ section, name })));
}

/** `changed`: the subjects whose entries are new; `others`: further ones to compare. */
export function* effectsOf(state: Configured, changed: readonly Subject[], others: readonly Subject[] = []): Steps<Effects> {
  const given = [...changed, ...others];
  const ofSettings = yield* settingsEffects(state, given);
  const suspended = new Map(ofSettings.suspended);
  const remedies = new Map(ofSettings.remedies);
  const dependents = ofSettings.events.length === 0 ? [] : subjectsOf(state.intent, ['server', 'network']);
  const events = new Map<string, NewEvent>();
  const compared = new Set<string>();
  for (const [index, subject] of given.concat(dependents).entries()) {
    const key = subjectKey(subject);
    if (compared.has(key)) continue;
    compared.add(key);
    const rule = Object.hasOwn(rules, subject.section) ? rules[subject.section as Section] : () => invalid;
    const effects = unlessFaulty(() => rule(subject.name, ofSettings.state, index < changed.length, ofSettings));
    if (typeof effects === 'string') suspended.set(key, effects);
    else if (isRejection(effects)) {
      suspended.set(key, effects.error);
      remedies.set(key, effects.remedy);
    } else {
      // A local and a shared override have the same effects.
      for (const event of effects) events.set(JSON.stringify([event.type, event.data]), byAuthor(event, state, subject));
    }
    if (subject.section === 'override' && isOnlyHere(state, subject.name))
      suspended.set(key, 'an override for this node only takes precedence');
    yield;
  }
  const inPhase = (phase: number) => [...events.values()].filter(({ type }) => (phases[type] ?? 1) === phase);
  // A primary may be chosen as soon as a server is registered, and entries arrive in any order.
  const positionOf = ({ type, data }: NewEvent) => (type === 'server.registered' ? appliedPosition(state.intent, data) : undefined) ?? 0;
  const byPosition = inPhase(1)
    .map((event) => ({ event, position: positionOf(event) }))
    .sort((a, b) => a.position - b.position)
    .map(({ event }) => event);
  return { events: [...inPhase(0), ...ofSettings.events, ...byPosition, ...inPhase(2), ...inPhase(3)], suspended, remedies };
}

/** No server answers in between that should not, and no service is without servers in between. */
const phases: Partial<Record<NewEvent['type'], number>> = {
  'override.set': 0,
  'agent.cordoned': 0,
  'region.drained': 0,
  'address.drained': 0,
  'server.deregistered': 2,
  'check.forced': 2,
  'primary.chosen': 3,
};

function byAuthor(event: NewEvent, state: Configured, subject: Subject): NewEvent {
  // A shift and its abort have different authors, which their events name.
  if (event.type.startsWith('shift.')) return event;
  const entries = subject.section.endsWith('override') ? [decidingEntry(state, subject.name)] : entriesOf(state.intent, subject);
  const [newest] = entries.flatMap((entry) => entry?.change ?? []).sort((a, b) => (a.version < b.version ? 1 : -1));
  return newest?.actor === undefined ? event : { ...event, actor: newest.actor };
}

function overrideEffects(name: string, state: Configured, isNew: boolean): ReturnType<Rule> {
  const entry = decidingEntry(state, name);
  if (entry === undefined) return [];
  const cleared = overrideCleared.data.safeParse({ ...targetOfName(name), reason: entry.change.reason ?? null }).data;
  if (cleared === undefined) return invalid;
  const known = overrideOn(state.overrides, cleared.authority, cleared.service, cleared.address, cleared.port);
  if (entry.value === null || isExpired(entry, state.at)) {
    return known === undefined ? [] : [{ type: 'override.cleared', data: cleared, cause: known.position }];
  }
  const data = overrideSet.data.safeParse({ ...fieldsOf(entry.value), ...targetOfName(name), until: entry.until ?? null }).data;
  if (data === undefined) return invalid;
  if (known?.action === data.action && known.reason === data.reason && known.until === data.until) return [];
  return known === undefined && data.action === 'up' && !isNew && mayHaveEnded(entry, state) ? [] : [{ type: 'override.set', data }];
}

/** An `up` ends by itself when another agent takes the server over. One that a local override only hid applies again. */
function mayHaveEnded({ name, change }: Entry, { intent, registry }: Configured): boolean {
  const local = wholeEntry(entriesOf(intent, { section: 'local-override', name }));
  if (local === undefined || local.change.version <= change.version) return true;
  const { service, address } = targetOfName(name);
  return [...serversOf(registry, service)].some(
    (each) => each.address === address && each.agent !== undefined && each.updatedAt > change.at,
  );
}

function storedValue({ intent }: Configured, section: Section, name: string): Entry['value'] {
  return wholeEntry(entriesOf(intent, { section, name }))?.value ?? null;
}

/** A file that hides it is reported, but does not reject the change: the other nodes need it. */
function webhookEffects(name: string, state: Configured, isNew: boolean): ReturnType<Rule> {
  const value = storedValue(state, 'webhook', name);
  if (value === null) return [];
  if (webhookOf({ value }) === undefined) return invalid;
  const isHidden = state.configuration.configuration.webhooks.some((own) => own.name === name);
  return isHidden && !isNew ? 'the configuration file of this node has a webhook of this name, which takes precedence' : [];
}

/** Also for an agent that has not enrolled here yet, so that it never receives clients in between. */
function cordonEffects(agent: string, state: Configured): ReturnType<Rule> {
  const entry = wholeEntry(entriesOf(state.intent, { section: 'cordon', name: agent }));
  const known = state.cordons.get(agent);
  if (entry === undefined || entry.value === null) {
    return known === undefined ? [] : [{ type: 'agent.uncordoned', data: { agent, reason: entry?.change.reason || 'uncordoned' } }];
  }
  const data = agentCordoned.data.safeParse({ ...fieldsOf(entry.value), agent }).data;
  if (data === undefined) return invalid;
  return hasCordon(state, agent, data.reason, authorityOf(entry.change.actor)) ? [] : [{ type: 'agent.cordoned', data }];
}

const revocation = z.object({ reason: z.string().min(1).max(1_000), past: z.array(z.string()) });

function revocationEffects(name: string, state: Configured): ReturnType<Rule> {
  const [agent = '', fingerprint] = name.split(' ');
  const value = revocation.safeParse(storedValue(state, 'revocation', name)).data;
  if (value === undefined) return invalid;
  const pin = trusted(state.trust, agent);
  if (pin === undefined || ![fingerprint, ...value.past].includes(String(pin.fingerprint))) return [];
  const decision = revokeAgent({ kind: 'revokeAgent', agent, reason: value.reason, force: true }, state);
  return isRejection(decision) ? decision.error : decision;
}

/** An agent that has enrolled or reported here since the change is alive, and stays. So does its cordon, in case it returns. */
function forgottenEffects(agent: string, state: Configured): ReturnType<Rule> {
  const entry = wholeEntry(entriesOf(state.intent, { section: 'forgotten-agent', name: agent }));
  const data = agentForgotten.data.safeParse({ ...fieldsOf(entry?.value ?? null), agent }).data;
  if (entry === undefined || data === undefined) return invalid;
  const pin = trusted(state.trust, agent);
  // Only for a cluster that was invited again: `clusterEffects` forgets the others.
  const takenAt =
    hasOnlyTakenReports(state, agent) && clusterTermsOf(state.intent, agent) ? state.clusterStatuses.get(agent)?.since : undefined;
  const seenAt = pin === undefined ? takenAt : Math.max(pin.pinnedAt, state.liveness.get(agent)?.heardAt ?? 0);
  if (seenAt === undefined || seenAt > entry.change.at) return [];
  return [{ type: 'agent.forgotten', data }, ...serversOfAgent(state, agent).map(withoutAgent)];
}

/** Whether this node has reports of the cluster from a peer, although the agent never enrolled here. */
function hasOnlyTakenReports({ clusterStatuses, trust }: Configured, cluster: string): boolean {
  return clusterStatuses.has(cluster) && !trust.has(cluster);
}

/** Such reports end with the invitation, because there is no pin to revoke or forget. */
function clusterEffects(agent: string, state: Configured): ReturnType<Rule> {
  if (!hasOnlyTakenReports(state, agent) || clusterTermsOf(state.intent, agent) !== undefined) return [];
  return [{ type: 'agent.forgotten', data: { agent, reason: 'its invitation ended' } }, ...serversOfAgent(state, agent).map(withoutAgent)];
}

/** The events are those of the regions, so this only tells why the place is not where its entry wants it. */
function placeEffects(name: string, { state, suspended, remedies }: SettingsEffects): ReturnType<Rule> {
  const move = moveOf(state, name);
  if (move === undefined) return [];
  const present = settingsIn(state.configuration, move.entry)?.region;
  if (present === move.region) return [];
  const key = [move.region, present].map((region) => `region ${region}`).find((each) => suspended.has(each));
  if (key === undefined) return `there is no region named ${move.region}`;
  return { rejected: 'configuration-inconsistent', error: suspended.get(key) ?? '', remedy: remedies.get(key) ?? 'correct that first' };
}

function networkEffects(cidr: string, state: Configured): ReturnType<Rule> {
  const value = storedValue(state, 'network', cidr);
  const known = mappingOf(state.geoMappings, cidr);
  if (value === null) return known === undefined ? [] : [{ type: 'geo_mapping.removed', data: { cidr }, cause: known.position }];
  const data = geoMappingSet.data.safeParse({ ...fieldsOf(value), cidr }).data;
  if (data === undefined) return invalid;
  if (known?.region === data.region && known.comment === data.comment) return [];
  return state.configuration.regions.has(data.region) ? [{ type: 'geo_mapping.set', data }] : `there is no region named ${data.region}`;
}
