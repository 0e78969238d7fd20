/**
 * Limits an API token to some actions and services. The role of a token decides first; only operators can be limited.
 *
 *     `actions`    `services`   the command                        result
 *     missing      missing      any                                permitted
 *     missing      some         changes records, or applies a file rejected: these rights must be listed in `actions`
 *     some         any          has another action, or none        rejected
 *     any          some         names another service, or none     rejected
 *     any          some         any other                          `commands/limited-names.ts` judges its effects
 *
 * The token of a person in two teams covers the names of both teams. So a prune with such a token must list the names to prune.
 *
 * A token with `drains` and without `overrides` may replace or end an override only if that override is a drain. Such a token may also
 * drain regions and hosts. To start or end a cordon, the token needs `agents` too.
 *
 * A token with `services` cannot change the check of a region, so it needs `servers` to set that of a domain.
 */
import { tokenActions } from '../../base/values/token-rule.ts';
import type { Command } from '../../commands/command.ts';
import type { ApplyFile } from '../../commands/configuration/applied-file.ts';
import { statesDomainCheck } from '../../commands/configuration/domain-checks.ts';
import { tokenActionOf } from '../../commands/decide.ts';
import { otherName } from '../../commands/limited-names.ts';
import type { NameLimit } from '../../commands/name-limit.ts';
import type { AddName } from '../../commands/names/name-commands.ts';
import type { Actor } from '../../events/event.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import { matchesAny } from '../../projections/configuration/wildcards.ts';
import { ApiError, rejectionError } from './errors.ts';
import type { MatchingRules } from './shared-tokens.ts';

type Token = Configuration['api']['tokens'][number];
type Action = NonNullable<Token['actions']>[number];

/** Undefined: not limited. */
export interface TokenLimits {
  readonly services?: Token['services'];
  readonly actions?: Token['actions'];
  /** Of the token of a provider. */
  readonly rules?: MatchingRules;
}

/** A token with `services` has these actions only if it lists them, so that no upgrade gives it a right that its maker did not intend. */
const onlyIfListed: readonly Action[] = ['records', 'apply'];

/** The limits with the actions that apply when the token lists none. */
export function encodeLimits({ actions, services }: TokenLimits): { actions: Action[]; services: Token['services'] } | undefined {
  if (actions === undefined && services === undefined) return undefined;
  return { actions: actions ?? tokenActions.filter((action) => !onlyIfListed.includes(action)), services };
}

/** Returns the command, perhaps restricted. `name`: of the token. */
export function permitted(command: Command, { actions, services, rules }: TokenLimits, name: string): Command {
  if (rules?.differInServices && command.kind === 'applyFile' && command.prune && command.pruneNames === undefined) {
    const error = `token ${name} matches rules that are limited to different names, so it prunes only the names that the request lists`;
    throw new ApiError('token-limited', error, 'add --prune-names with the names that belong to this file');
  }
  if (actions === undefined && services === undefined) return command;
  const action = tokenActionOf(command);
  if (action === undefined) throw onlyUnlimited(name, 'make this change');
  if (services !== undefined && actions?.includes('servers') === false && statesDomainCheck(command))
    throw missingAction(name, 'servers', 'the health check of a name is that of its servers');
  const allowed = actions === undefined ? unlessListed(command, action, name) : withinActions(command, action, actions, name);
  const restricted = allowed.kind === 'addName' ? limitedName(allowed, actions, name) : allowed;
  return services === undefined ? restricted : withinServices(restricted, { token: name, services });
}

function unlessListed(command: Command, action: Action, name: string): Command {
  if (onlyIfListed.includes(action))
    throw missingAction(name, action, 'a token that is limited to names has it only if its actions list it');
  return command;
}

function withinActions(command: Command, action: Action, allowed: readonly Action[], name: string): Command {
  if ((isHostMove(command) || command.kind === 'undrainRegion') && (allowed.includes('drains') || allowed.includes('overrides')))
    return allowed.includes('agents') ? command : { ...command, withoutCordons: true };
  if (allowed.includes(action)) return command;
  if (allowed.includes('drains')) {
    if (command.kind === 'setOverride' && command.action === 'drain') return { ...command, onlyDrains: true };
    if (command.kind === 'drainRegion') return command;
    if (command.kind === 'clearOverride') return { ...command, onlyDrains: true };
  }
  throw missingAction(name, action, `it permits only these actions: ${allowed.join(', ')}`);
}

/** `add` needs the action of each command that it stands for. */
function limitedName(command: AddName, actions: TokenLimits['actions'], name: string): AddName {
  if (actions?.includes('servers') === false) throw missingAction(name, 'servers', `it permits only these actions: ${actions.join(', ')}`);
  return actions?.includes('records') ? command : { ...command, keepsRecords: true };
}

/** A request for another name is rejected even if it would change nothing. */
function withinServices(command: Command, limit: NameLimit): Command {
  if (command.kind === 'applyFile') return limitedFile(command, limit);
  const names = namesIn(command);
  const remedy = 'services' in command || isHostMove(command) ? 'limit it with --service NAME (in the API: services)' : undefined;
  if (names.length === 0) throw rejectionError(otherName(limit, 'the request is not limited to any name', undefined, remedy));
  const other = names.find((each) => !matchesAny(each, limit.services));
  if (other !== undefined) throw rejectionError(otherName(limit, other, other));
  return command.kind === 'addName' ? { ...command, isLimited: true } : command;
}

function limitedFile(command: ApplyFile, limit: NameLimit): ApplyFile {
  const { pruneNames = limit.services } = command;
  const other = pruneNames.find((each) => !matchesAny(each, limit.services));
  if (other === undefined) return { ...command, pruneNames, limit };
  throw rejectionError(otherName(limit, `the name to prune ${other}`, other, 'omit the names to prune'));
}

const isHostMove = (command: Command) => command.kind === 'drainHost' || command.kind === 'undrainHost';

/** Throws for a limited token. `request`: something that no action permits, such as `start health checks`. */
export function rejectLimited({ actor, limits }: { readonly actor: Actor; readonly limits: TokenLimits }, request: string): void {
  if (limits.actions !== undefined || limits.services !== undefined) throw onlyUnlimited(actor.name, request);
}

function namesIn(command: Command): readonly string[] {
  if (command.kind === 'changeChallenges') return command.changes.map(({ name }) => name);
  if (command.kind === 'setRecords') return [command.owner];
  if (command.kind === 'drainRegion' || command.kind === 'undrainRegion') return command.services ?? [];
  if (isHostMove(command)) return command.services ?? [];
  if (command.kind === 'startFreeze' || command.kind === 'endFreeze') return command.services ?? [];
  if (command.kind === 'startMute' || command.kind === 'endMute') return command.target === null ? [] : [command.target];
  if (command.kind === 'changeAtRunTime') return command.subject === 'domain' ? [command.name] : [];
  return 'service' in command ? [command.service] : [];
}

function missingAction(name: string, action: Action, cause: string): ApiError {
  return new ApiError('token-limited', `token ${name} lacks the action ${action}: ${cause}`, `use a token whose actions contain ${action}`);
}

function onlyUnlimited(name: string, request: string): ApiError {
  return new ApiError(
    'token-limited',
    `token ${name} is limited, and no action permits it to ${request}`,
    'use a token that is not limited to names or actions',
  );
}
