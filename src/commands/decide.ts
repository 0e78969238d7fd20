/**
 * The single entry point for commands: it checks the idempotency key, computes the events and applies the guard. The
 * function is pure: the same command on the same state has the same decision, so a dry run only calls this function.
 */
import { createHash } from 'node:crypto';
import type { NewEvent } from '../events/event.ts';
import { assertNever } from '../projections/assert-never.ts';
import type { ExecutedCommand } from '../projections/executed-commands.ts';
import type { QueryMix } from '../projections/query-mix.ts';
import type { State } from '../projections/state.ts';
import { runSteps, type Steps } from '../projections/steps.ts';
import { agentLeft, forgetAgent, pinAgent, revokeAgent, rotateAgent } from './agents.ts';
import { applyConfiguration } from './apply-configuration.ts';
import { takeCheckpoint } from './checkpoint.ts';
import { receiveClaims } from './claims.ts';
import { type Command, type CommandEnvelope, type Decision, isRejection, type Rejection, type RepeatCommand } from './command.ts';
import { cordonAgent, uncordonAgent } from './cordons.ts';
import { removeUnusedDomains } from './discovered-domains.ts';
import { recordDnsNames } from './dns-names.ts';
import { recordGeoDatabase, removeGeoMapping, setGeoMapping } from './geo-mappings.ts';
import { recordGossipKey } from './gossip-keys.ts';
import { guard } from './guard.ts';
import { defineMonitors } from './monitors.ts';
import { attestAnswers, recordPrimaries, startNode, stopNode } from './node.ts';
import { clearOverride, setOverride } from './overrides.ts';
import { changeAtRunTime } from './runtime-changes.ts';
import { deregisterServer, registerServer, updateServer } from './servers.ts';
import {
  abortRotation,
  addFirstKeys,
  confirmDs,
  enterKeyStage,
  importKey,
  removeRetiredKey,
  removeZoneKeys,
  startRotation,
} from './zone-keys.ts';

/** The events to append, the positions of an earlier execution, or a rejection. */
export type CommandDecision = { readonly facts: readonly NewEvent[] } | { readonly executed: ExecutedCommand } | Rejection;

/** `recentQueries`: see `guard.ts`. */
export function decide(envelope: CommandEnvelope, state: State, recentQueries?: () => QueryMix): CommandDecision {
  return runSteps(decideInSteps(envelope, state, recentQueries));
}

/** The same in small steps, for a command that affects many services. The state must not change before the last step. */
export function* decideInSteps(envelope: CommandEnvelope, state: State, recentQueries?: () => QueryMix): Steps<CommandDecision> {
  const { command, actor, idempotencyKey } = envelope;
  // A configuration may be large, so its digest is computed only if there is an idempotency key.
  const request = idempotencyKey === undefined ? undefined : { key: idempotencyKey, digest: commandDigest(command) };
  const earlier = request && state.executedCommands.get(request.key);
  if (earlier !== undefined) return earlier.digest === request?.digest ? { executed: earlier } : keyReused(idempotencyKey as string);
  const decision = yield* decisionOn(command, state);
  if (isRejection(decision)) return decision;
  yield;
  const rejection = isForced(command) ? undefined : yield* guard(decision, state, recentQueries);
  if (rejection !== undefined) return rejection;
  return { facts: decision.map((event) => ({ actor, ...event, ...(request !== undefined && { request }) })) };
}

function* decisionOn(command: Command, state: State): Steps<Decision> {
  switch (command.kind) {
    case 'applyConfiguration':
      return yield* applyConfiguration(command, state);
    case 'setOverride':
      return setOverride(command, state);
    case 'clearOverride':
      return clearOverride(command, state);
    case 'registerServer':
      return registerServer(command, state);
    case 'updateServer':
      return updateServer(command, state);
    case 'deregisterServer':
      return deregisterServer(command, state);
    case 'changeAtRunTime':
      return yield* changeAtRunTime(command, state);
    case 'repeatCommand':
      return yield* repeatCommand(command, state);
    case 'startNode':
      return startNode(command, state);
    case 'stopNode':
      return stopNode(command, state);
    case 'attestAnswers':
      return yield* attestAnswers(state);
    case 'recordPrimaries':
      return recordPrimaries(command, state);
    case 'takeCheckpoint':
      return takeCheckpoint(state);
    case 'pinAgent':
      return pinAgent(command, state);
    case 'rotateAgent':
      return rotateAgent(command, state);
    case 'revokeAgent':
      return revokeAgent(command, state);
    case 'cordonAgent':
      return cordonAgent(command, state);
    case 'uncordonAgent':
      return uncordonAgent(command, state);
    case 'receiveClaims':
      return receiveClaims(command, state);
    case 'agentLeft':
      return agentLeft(command, state);
    case 'forgetAgent':
      return forgetAgent(command, state);
    case 'removeUnusedDomains':
      return removeUnusedDomains(state);
    case 'recordGossipKey':
      return recordGossipKey(command);
    case 'addFirstKeys':
      return addFirstKeys(command, state);
    case 'startRotation':
      return startRotation(command, state);
    case 'enterKeyStage':
      return enterKeyStage(command, state);
    case 'confirmDs':
      return confirmDs(command, state);
    case 'removeRetiredKey':
      return removeRetiredKey(command, state);
    case 'abortRotation':
      return abortRotation(command, state);
    case 'removeZoneKeys':
      return removeZoneKeys(command, state);
    case 'importKey':
      return importKey(command, state);
    case 'setGeoMapping':
      return setGeoMapping(command, state);
    case 'removeGeoMapping':
      return removeGeoMapping(command, state);
    case 'recordGeoDatabase':
      return recordGeoDatabase(command, state);
    case 'defineMonitors':
      return defineMonitors(command, state);
    case 'recordDnsNames':
      return yield* recordDnsNames(command, state);
    default:
      return assertNever(command);
  }
}

/** Rejected if all of its changes are. */
function* repeatCommand({ commands }: RepeatCommand, state: State): Steps<Decision> {
  // Clearing the override on an address also clears those on its ports.
  const facts = new Map<string, NewEvent>();
  let rejection: Rejection | undefined;
  for (const command of commands) {
    const decision = yield* decisionOn(command, state);
    if (isRejection(decision)) rejection ??= decision;
    else for (const event of decision) facts.set(JSON.stringify([event.type, event.data]), event);
  }
  return facts.size === 0 && rejection !== undefined ? rejection : [...facts.values()];
}

/** Reports of agents, files, databases and resolvers are observations and not requests: no guard can reject them, and they apply immediately. */
const observations: ReadonlySet<Command['kind']> = new Set([
  'receiveClaims',
  'agentLeft',
  'recordGeoDatabase',
  'defineMonitors',
  'recordDnsNames',
]);

export function isObservation({ kind }: Command): boolean {
  return observations.has(kind);
}

function isForced(command: Command): boolean {
  return command.kind === 'repeatCommand' || isObservation(command) || ('force' in command && command.force);
}

/** Excludes randomly generated values, because they differ in a repetition with the same key. */
function commandDigest(command: Command): string {
  if (command.kind === 'repeatCommand') return command.digest;
  const fields = Object.entries(command).filter(([name]) => name !== 'made');
  const entries = fields.sort(([a], [b]) => (a < b ? -1 : 1));
  return createHash('sha256').update(JSON.stringify(entries)).digest('hex');
}

function keyReused(key: string): Rejection {
  return {
    rejected: 'idempotency-key-reused',
    error: `the idempotency key ${key} was used for another command in the last 24 hours`,
    remedy: 'use a new key for a new command, and repeat a command with its own key unchanged',
  };
}
