/**
 * The single entry point for commands: it checks the idempotency key, computes the events and applies the guard. The
 * function is pure: the same command on the same state has the same decision, so a dry run only calls this function.
 */

import { runSteps, type Steps } from '../base/steps.ts';
import type { IntentEntry } from '../events/intent/intent.ts';
import type { Configuration } from '../events/settings/configuration.ts';
import type { QueryMix } from '../projections/clients/query-mix.ts';
import type { ExecutedCommand } from '../projections/executed-commands.ts';
import { isAssertion } from '../projections/intent/assertions.ts';
import { isShared } from '../projections/intent/intent.ts';
import { allZones } from '../projections/intent/serials.ts';
import type { Authority } from '../projections/overrides/overrides.ts';
import type { AnswerChange } from '../projections/preview.ts';
import { isPreviewed } from '../projections/servers/server-order.ts';
import type { State } from '../projections/state.ts';
import type { Accepted } from './accepted.ts';
import { agentLeft, forgetAgent, pinAgent, removeAgent, replaceAgentToken, rotateAgent } from './agents/agents.ts';
import { receiveClaims } from './agents/claims.ts';
import { arrivalEntries } from './agents/share-arrivals.ts';
import { takeCheckpoint } from './checkpoint.ts';
import { clearedLatencyEntries, latencyEntries } from './clients/entered-latencies.ts';
import { recordGeoDatabase } from './clients/geo-mappings.ts';
import { placeEntries } from './clients/move-place.ts';
import { type Command, type CommandEnvelope, type Decision, isRejection, type Rejection } from './command.ts';
import { recordAliasLookups, reviewAliasTargets } from './configuration/alias-targets.ts';
import { applyConfiguration } from './configuration/apply-own-configuration.ts';
import { fileEntries } from './configuration/apply-shared-file.ts';
import { removeUnusedDomains } from './configuration/discovered-domains.ts';
import { lostQuestion } from './configuration/domain-checks.ts';
import { nameGuard } from './configuration/name-guard.ts';
import { recordEntries } from './configuration/records.ts';
import { webhookEntries } from './configuration/webhooks.ts';
import { zoneEntries } from './configuration/zones.ts';
import { endFreezeEntries, freezeEntries } from './freezes/freezes.ts';
import { guard, unguardedPlan } from './guard.ts';
import { changeHostEntries, movesHost, removeHostEntries } from './hosts/change-host.ts';
import { hostTrial } from './hosts/host-trial.ts';
import { keptRegionEntries } from './hosts/kept-regions.ts';
import { earlierExecution, requestOf } from './idempotency.ts';
import { operatorEntries } from './intent/administrator-records.ts';
import { apiTokenEntries, apiTokenRevocations } from './intent/api-tokens.ts';
import { challengeEntries } from './intent/challenges.ts';
import { changeEvent, commitEntries, mergeIntent, onlyHere, resumeIntent, serialEntry, undoEntries } from './intent/intent.ts';
import { type Local, type SharedRule, sharedRules } from './intent/intent-entries.ts';
import { beyondLimit, compactIntent } from './intent/intent-size.ts';
import type { Configured, IntentDecision } from './intent/intent-values.ts';
import { authorityOfSender, permittedEntries } from './intent/personal-entries.ts';
import { unsupportedAtProvider } from './intent/provider-limits.ts';
import { restatedEntries } from './intent/restated-entries.ts';
import { statusPageEntries } from './intent/status-page.ts';
import { tokenBlockEntries, tokenRuleEntries } from './intent/token-rules.ts';
import { addFirstKeys, confirmDs, enterKeyStage, importKey, removeRetiredKey, startRotation } from './keys/zone-keys.ts';
import { inviteCluster } from './kubernetes/cluster-invitations.ts';
import { receiveNames, takeNames } from './kubernetes/cluster-reports.ts';
import { reconcileClusters } from './kubernetes/cluster-servers.ts';
import { beyondNames } from './limited-names.ts';
import { defineMonitors } from './monitors/monitors.ts';
import { muteEntries } from './mutes/mutes.ts';
import { nameEntries } from './names/add-name.ts';
import { formerTrial } from './names/former-records.ts';
import { withHandovers } from './names/handover-entries.ts';
import { commitName } from './names/looked-up-names.ts';
import { nameTrial } from './names/name-trial.ts';
import { providerChange } from './names/provider-change.ts';
import { providerFindings, providerGuard } from './names/provider-guard.ts';
import { providerWarnings } from './names/provider-warnings.ts';
import { attestAnswers, recordPrimaries, startNode, stopNode } from './node/node.ts';
import { adoptPrimaries, primaryEntries } from './primaries/choose-primary.ts';
import { impliedPrimaries } from './primaries/implied-primaries.ts';
import { recordDnsNames } from './servers/dns-names.ts';
import { withForcedChecks } from './servers/forced-checks.ts';
import { familyGuard, familyWarnings } from './servers/lost-families.ts';
import { withPublicNames } from './servers/public-names.ts';
import { publicServerRejection } from './servers/public-servers.ts';
import { namedServerEntries } from './servers/shared-names.ts';
import { drainHostEntries, undrainHostEntries, undrainRegionEntries } from './traffic-moves/host-drains.ts';
import { drainEntries } from './traffic-moves/region-drains.ts';
import { withEndedShifts } from './traffic-moves/removed-targets.ts';
import { clockEntries, timeShift } from './traffic-moves/shift-clock.ts';
import { abortEntries, endShiftEntries, shiftEntries } from './traffic-moves/shifts.ts';
import { withTrialResults } from './trial/first-results.ts';
import type { TrialPlan, TriedEnvelope, Untried } from './trial/trial.ts';
import { trialRejection } from './trial/trial-guard.ts';

/** The events to append, perhaps only after a trial; the positions of an earlier execution, or a rejection. */
export type CommandDecision = Accepted | Untried | { readonly executed: ExecutedCommand } | Rejection;

/** `recentQueries`, and `onChange` below: see `guard.ts`. */
export function decide(envelope: TriedEnvelope, state: State, recentQueries?: () => QueryMix): CommandDecision {
  return runSteps(decideInSteps(envelope, state, recentQueries));
}

/** The same in small steps, for a command that affects many services. The state must not change before the last step. */
export function* decideInSteps(
  envelope: TriedEnvelope,
  state: State,
  recentQueries?: () => QueryMix,
  onChange?: (change: AnswerChange) => void,
): Steps<CommandDecision> {
  const { trial } = envelope;
  if (trial === undefined || trial === 'pending') return yield* decideUntried(envelope, state, recentQueries, onChange);
  const decision = trial.earlier() ?? (yield* decideUntried(envelope, state, recentQueries, onChange));
  if (!('plan' in decision)) return decision;
  const { plan, position: _position, ...accepted } = decision;
  return trialRejection(plan, trial) ?? { ...accepted, facts: withTrialResults(envelope.command, decision, trial) };
}

const needsTrial: Rejection = { rejected: 'check-fails', error: 'a name relies on an untried check', remedy: 'try the check first' };

function* decideUntried(
  envelope: TriedEnvelope,
  state: State,
  recentQueries?: () => QueryMix,
  onChange?: (change: AnswerChange) => void,
): Steps<CommandDecision> {
  const { command, actor, origin, trial } = envelope;
  const given = requestOf(envelope);
  const earlier = given && earlierExecution(given, state);
  if (earlier !== undefined) return earlier;
  const decision = yield* permittedDecision(envelope, state as Configured);
  if (isRejection(decision)) return (yield* rejectionDespiteForce(envelope, state as Configured)) ?? decision;
  const { events, entries } = decision;
  // A command that changes nothing does not use up its key.
  const request = entries.length > 0 && entries.every(isAssertion) ? undefined : given;
  yield;
  const isChange = origin !== undefined && entries.length > 0;
  const implied = isChange && entries.every(isShared) ? yield* impliedPrimaries(events, state) : [];
  const written = isChange ? [...entries, ...implied, ...(yield* keptRegionEntries(decision, envelope, state))] : [];
  const shared = isChange ? [yield* changeEvent(written, envelope, origin, request, state as Configured)] : [];
  let plan: TrialPlan | undefined;
  const ofFile = command.kind === 'applyConfiguration' ? command : undefined;
  const onPlan = trial ? (planned: TrialPlan): void => void (plan = planned) : undefined;
  const tooLarge = yield* beyondLimit(entries, state);
  yield;
  const early = tooLarge ?? (isForced(command) ? undefined : nameGuard(command, events, state, recentQueries));
  if (early !== undefined) return early;
  const served = isRequested(command) ? providerChange(decision, state as Configured, envelope.providerZones) : undefined;
  yield;
  const findings = served === undefined ? [] : providerFindings(served, envelope, events, state as Configured);
  const harm = served === undefined || isForced(command) ? undefined : providerGuard(served, findings, events, state as Configured);
  if (harm !== undefined) return harm;
  const previewed = [...events, ...shared.filter(isPreviewed)];
  const warnings = isRequested(command) ? yield* familyWarnings(previewed, state, served) : [];
  const rejection = isForced(command)
    ? undefined
    : (familyGuard(command, warnings) ?? (yield* guard(previewed, state, recentQueries, onChange, onPlan, served, ofFile?.mustPass)));
  if (rejection !== undefined) return rejection;
  if (envelope.isDryRun && isForced(command)) plan = yield* unguardedPlan(events, state);
  if (trial && command.kind === 'addName' && !command.force) plan = yield* nameTrial(command, events, state as Configured, plan);
  if (trial && !isForced(command) && movesHost(entries)) plan = yield* hostTrial(events, state, plan);
  if (onPlan && served && !isForced(command)) plan = yield* formerTrial(served, events, state as Configured, plan);
  // DNS must not wait for a trial at a start.
  if (ofFile?.isStart && plan?.names.some(({ isEndangered }) => isEndangered)) return needsTrial;
  const facts = [...events, ...shared].map((event) => ({ actor, ...event, ...(request !== undefined && { request }) }));
  const all = isRequested(command) ? [...warnings, ...findings, ...providerWarnings(command, events, state as Configured)] : warnings;
  const accepted = { facts, ...(all.length > 0 && { warnings: all }) };
  return plan === undefined || ofFile?.isStart ? accepted : { ...accepted, plan, position: state.position };
}

function* permittedDecision(envelope: CommandEnvelope, state: Configured): Steps<IntentDecision | Rejection> {
  const own = yield* effectsAndEntries(envelope, state);
  if (isRejection(own)) return own;
  const decision = envelope.restates && own.events.length + own.entries.length === 0 ? yield* restatement(envelope, state) : own;
  const handed = isRequested(envelope.command) ? withHandovers(decision, envelope.command, state) : decision;
  const permitted = isRejection(handed) ? handed : withPermittedEnds(handed, envelope, state);
  if (isRejection(permitted)) return permitted;
  const complete = withForcedChecks(permitted, envelope, state);
  const { command } = envelope;
  // The own file must never keep a node from starting.
  const mustApply = !isRequested(command) || (command.kind === 'applyConfiguration' && command.isStart && command.force);
  const unsupported = mustApply ? undefined : (unsupportedAtProvider(envelope, complete, state) ?? lostQuestion(complete.events, state));
  return (
    (envelope.limit && beyondNames(envelope.limit, complete, state, envelope.providerZones)) ??
    publicServerRejection(complete.events, envelope, state) ??
    unsupported ??
    complete
  );
}

/** The command has been accepted, and changes nothing here. So entries that would be rejected or have an effect are left out. */
function* restatement(envelope: CommandEnvelope, state: Configured): Steps<IntentDecision> {
  const { command, isOperator, limit, providerZones } = envelope;
  const nothing = { events: [], entries: [] };
  const stated = restatedEntries(command, state);
  const ofRole = isOperator ? operatorEntries(command, stated, state) : stated;
  const entries = isRejection(ofRole) ? ofRole : permittedEntries(ofRole, envelope, state);
  const decision = isRejection(entries) ? entries : yield* commitEntries(entries, state);
  if (isRejection(decision) || decision.events.length > 0) return nothing;
  return limit && beyondNames(limit, decision, state, providerZones) ? nothing : decision;
}

/** Some guards reject before the effects of a command are complete. Their advice to use force must not hide a limit of the sender. */
function* rejectionDespiteForce(envelope: CommandEnvelope, state: Configured): Steps<Rejection | undefined> {
  const { command, limit } = envelope;
  const isLimited = limit !== undefined || authorityOfSender(envelope) === 'tool';
  if (!isLimited || !('force' in command) || command.force) return undefined;
  const forced = yield* permittedDecision({ ...envelope, command: { ...command, force: true } }, state);
  return isRejection(forced) && ['token-limited', 'outranked'].includes(forced.rejected) ? forced : undefined;
}

/** Adds the ends of shifts that lose their targets. A command without an origin lists no such end, but must report its rejection. */
function withPermittedEnds(decision: IntentDecision, envelope: CommandEnvelope, state: Configured): IntentDecision | Rejection {
  const { command, origin } = envelope;
  if (!isRequested(command)) return decision;
  const complete = withEndedShifts(decision, command, state);
  if (isRejection(complete)) return complete;
  const ends = permittedEntries(complete.entries.slice(decision.entries.length), envelope, state);
  if (isRejection(ends)) return ends;
  return origin === undefined ? decision : complete;
}

function* effectsAndEntries(envelope: CommandEnvelope, state: Configured): Steps<IntentDecision | Rejection> {
  const { command, origin, onlyThisNode, isOperator } = envelope;
  const kind = kinds[command.kind] as CommandKind<Command>;
  if ('entries' in kind) {
    const wanted = kind.entries(command, state, authorityOfSender(envelope));
    const requested = 'next' in wanted ? yield* wanted : wanted;
    const ofRole = isOperator && !isRejection(requested) ? operatorEntries(command, requested, state) : requested;
    const entries = isRejection(ofRole) ? ofRole : permittedEntries(withPublicNames(ofRole, envelope, state), envelope, state);
    if (isRejection(entries)) return entries;
    return yield* command.kind === 'addName' ? commitName(command, entries, state) : commitEntries(entries, state);
  }
  const authority = authorityOfSender(envelope);
  const decision = 'shared' in kind ? kind.shared.rule(command, state, authority) : kind.rule(command, state);
  const wanted = 'next' in decision ? yield* decision : decision;
  if (isRejection(wanted)) return wanted;
  if (!('shared' in kind) || (origin === undefined && authority === 'human')) return { events: wanted, entries: [] };
  const ofEvents = wanted.map((event) => kind.shared.entriesOfEvent(event, state, command));
  const entries = permittedEntries(ofEvents.flat(), envelope, state);
  if (isRejection(entries)) return entries;
  const kept = new Set(entries);
  const events = wanted.filter((_event, index) => ofEvents[index]?.every((entry) => kept.has(entry)));
  // A command without an origin shares nothing, but must report the entries that its sender may not change.
  if (origin === undefined) return { events, entries: [] };
  if (!onlyThisNode || entries.length === 0) return { events, entries };
  const local = onlyHere(entries, state);
  return isRejection(local) ? local : yield* commitEntries(local, state);
}

type TokenAction = NonNullable<Configuration['api']['tokens'][number]['actions']>[number];

/** The entries are shared, and their effects are the events. */
interface WithEntries<C> {
  readonly entries: (
    command: C,
    state: Configured,
    authority: Authority,
  ) => readonly IntentEntry[] | Rejection | Steps<readonly IntentEntry[] | Rejection>;
}

/** The events stay on this node. */
interface WithRule<C> {
  readonly rule: (command: C, state: Configured) => Decision | Steps<Decision>;
}

/** The command of a person or a tool reaches the peers, or states why it does not. `shared`: see `intent-entries.ts`. */
type Requested<C> = WithEntries<C> | { readonly shared: SharedRule<C> } | (WithRule<C> & Local);

/**
 * How a command is decided and treated:
 *
 *     from                                               guard          peers receive it   a token with `actions`
 *     operator                                           unless forced  unless `local`     needs its `action`
 *     administrator                                      unless forced  unless `local`     is rejected
 *     the node itself, as at its start                   never          with `entries`     is rejected
 *     observer of agents, files, databases or resolvers  never          no                 is rejected
 *     peer                                               never          they have it       is rejected
 *
 * The report of an observer is no request, so it applies before it is synced.
 */
type CommandKind<C> =
  | (Requested<C> & { readonly from: 'operator'; readonly action: TokenAction })
  | (Requested<C> & { readonly from: 'administrator' })
  | (WithEntries<C> & { readonly from: 'node' })
  | (WithRule<C> & { readonly from: 'node' | 'observer' | 'peer' });

const ownKeys = 'each overwatch holds its own zone keys, and fetches those of its peers by key sync';

const kinds: { readonly [C in Command as C['kind']]: CommandKind<C> } = {
  applyConfiguration: {
    rule: applyConfiguration,
    from: 'administrator',
    local: 'each overwatch reads its own file; `applyFile` shares one',
  },
  setOverride: { shared: sharedRules.setOverride, from: 'operator', action: 'overrides' },
  clearOverride: { shared: sharedRules.clearOverride, from: 'operator', action: 'overrides' },
  registerServer: { shared: sharedRules.registerServer, from: 'operator', action: 'servers' },
  updateServer: { shared: sharedRules.updateServer, from: 'operator', action: 'servers' },
  deregisterServer: { shared: sharedRules.deregisterServer, from: 'operator', action: 'servers' },
  changeNamedServer: { entries: namedServerEntries, from: 'operator', action: 'servers' },
  addName: { entries: nameEntries, from: 'operator', action: 'domains' },
  changeHost: { entries: changeHostEntries, from: 'administrator' },
  removeHost: { entries: removeHostEntries, from: 'operator', action: 'servers' },
  changeAtRunTime: { shared: sharedRules.changeAtRunTime, from: 'operator', action: 'domains' },
  setRecords: { entries: recordEntries, from: 'operator', action: 'records' },
  changeChallenges: { entries: challengeEntries, from: 'operator', action: 'records' },
  drainRegion: { entries: drainEntries, from: 'operator', action: 'overrides' },
  undrainRegion: { entries: undrainRegionEntries, from: 'operator', action: 'overrides' },
  drainHost: { entries: drainHostEntries, from: 'operator', action: 'overrides' },
  undrainHost: { entries: undrainHostEntries, from: 'operator', action: 'overrides' },
  startShift: { entries: shiftEntries, from: 'operator', action: 'overrides' },
  endShift: { entries: endShiftEntries, from: 'operator', action: 'overrides' },
  startFreeze: { entries: freezeEntries, from: 'operator', action: 'overrides' },
  endFreeze: { entries: endFreezeEntries, from: 'operator', action: 'overrides' },
  startMute: { entries: muteEntries, from: 'operator', action: 'overrides' },
  endMute: { entries: muteEntries, from: 'operator', action: 'overrides' },
  choosePrimary: { entries: primaryEntries, from: 'operator', action: 'overrides' },
  adoptPrimaries: { rule: adoptPrimaries, from: 'node' },
  abortShift: { entries: abortEntries, from: 'node' },
  timeShift: { rule: timeShift, from: 'node' },
  shareShiftClock: { entries: clockEntries, from: 'node' },
  setZone: { entries: zoneEntries, from: 'administrator' },
  applyFile: { entries: fileEntries, from: 'operator', action: 'apply' },
  setWebhook: { entries: webhookEntries, from: 'administrator' },
  setStatusPage: { entries: statusPageEntries, from: 'administrator' },
  undoChange: { entries: undoEntries, from: 'administrator' },
  createApiToken: { entries: apiTokenEntries, from: 'administrator' },
  revokeApiToken: { entries: apiTokenRevocations, from: 'administrator' },
  setTokenRule: { entries: tokenRuleEntries, from: 'administrator' },
  blockSubject: { entries: tokenBlockEntries, from: 'administrator' },
  setEntries: { entries: ({ entries }) => entries, from: 'administrator' },
  raiseSerials: { entries: (_command, state) => [serialEntry(allZones, state)], from: 'node' },
  mergeIntent: { rule: mergeIntent, from: 'peer' },
  resumeIntent: { rule: (_command, state) => resumeIntent(state), from: 'peer' },
  startNode: { rule: startNode, from: 'node' },
  stopNode: { rule: stopNode, from: 'node' },
  attestAnswers: { rule: ({ views }, state) => attestAnswers(state, views), from: 'node' },
  recordPrimaries: { rule: recordPrimaries, from: 'node' },
  compactIntent: { rule: (_command, state) => compactIntent(state), from: 'node' },
  takeCheckpoint: { rule: (_command, state) => takeCheckpoint(state), from: 'node' },
  pinAgent: { rule: pinAgent, from: 'node' },
  rotateAgent: { rule: rotateAgent, from: 'node' },
  revokeAgent: { shared: sharedRules.revokeAgent, from: 'administrator' },
  removeAgent: { entries: removeAgent, from: 'administrator' },
  replaceAgentToken: { entries: replaceAgentToken, from: 'administrator' },
  cordonAgent: { shared: sharedRules.cordonAgent, from: 'operator', action: 'agents' },
  uncordonAgent: { shared: sharedRules.uncordonAgent, from: 'operator', action: 'agents' },
  receiveClaims: { rule: receiveClaims, from: 'observer' },
  inviteCluster: { entries: inviteCluster, from: 'administrator' },
  receiveNames: { rule: receiveNames, from: 'observer' },
  takeNames: { rule: takeNames, from: 'observer' },
  reconcileClusters: { rule: (_command, state) => reconcileClusters(state), from: 'observer' },
  agentLeft: { rule: agentLeft, from: 'observer' },
  shareArrivals: { entries: arrivalEntries, from: 'node' },
  forgetAgent: { rule: forgetAgent, from: 'node' },
  removeUnusedDomains: { rule: (_command, state) => removeUnusedDomains(state), from: 'node' },
  recordGossipKey: { shared: sharedRules.recordGossipKey, from: 'administrator' },
  addFirstKeys: { rule: addFirstKeys, from: 'node' },
  startRotation: { rule: startRotation, from: 'administrator', local: ownKeys },
  enterKeyStage: { rule: enterKeyStage, from: 'node' },
  confirmDs: { rule: confirmDs, from: 'administrator', local: ownKeys },
  removeRetiredKey: { rule: removeRetiredKey, from: 'node' },
  abortRotation: { shared: sharedRules.abortRotation, from: 'administrator' },
  removeZoneKeys: { shared: sharedRules.removeZoneKeys, from: 'administrator' },
  importKey: { rule: importKey, from: 'administrator', local: ownKeys },
  setGeoMapping: { shared: sharedRules.setGeoMapping, from: 'operator', action: 'mappings' },
  removeGeoMapping: { shared: sharedRules.removeGeoMapping, from: 'operator', action: 'mappings' },
  movePlace: { entries: placeEntries, from: 'operator', action: 'domains' },
  enterLatency: { entries: latencyEntries, from: 'operator', action: 'mappings' },
  clearLatencies: { entries: clearedLatencyEntries, from: 'operator', action: 'mappings' },
  recordGeoDatabase: { rule: recordGeoDatabase, from: 'observer' },
  defineMonitors: { rule: defineMonitors, from: 'observer' },
  recordDnsNames: { rule: recordDnsNames, from: 'observer' },
  recordAliasLookups: { rule: recordAliasLookups, from: 'observer' },
  reviewAliasTargets: { rule: (_command, state) => reviewAliasTargets(state), from: 'observer' },
};

export function isObservation({ kind }: Command): boolean {
  return kinds[kind].from === 'observer';
}

/** The action that permits a limited token to send the command; undefined: none does. */
export function tokenActionOf(command: Command): TokenAction | undefined {
  const kind = kinds[command.kind];
  return kind.from === 'operator' ? kind.action : undefined;
}

/** Whether a person or a tool has sent the command. */
function isRequested({ kind }: Command): boolean {
  return kinds[kind].from === 'operator' || kinds[kind].from === 'administrator';
}

function isForced(command: Command): boolean {
  return !isRequested(command) || ('force' in command && command.force);
}
