/**
 * Executes the command of a request, or its dry run: the events that it would append and the answers that it would change.
 * A rejection becomes an error response.
 */

import type { FastifyReply, FastifyRequest } from 'fastify';
import type { z } from 'zod';
import { type Command, type CommandEnvelope, isRejection, type Rejection, type Sender } from '../commands/command.ts';
import { configurationWith } from '../commands/configuration/configuration-with.ts';
import { type ZoneWarning, zoneWarnings } from '../commands/configuration/zone-warnings.ts';
import { personalWarnings } from '../commands/intent/personal-entries.ts';
import { namesToRead } from '../commands/names/provider-change.ts';
import { overrideWarnings } from '../commands/overrides/override-warnings.ts';
import { movedPrimaries, type NotedPrimaries, notePrimaries } from '../commands/primaries/moved-primaries.ts';
import { agentWarnings } from '../commands/servers/agent-warnings.ts';
import { hostWarnings } from '../commands/servers/host-warnings.ts';
import { outlierPrimaryWarnings, outlierWarnings } from '../commands/servers/outlier-warnings.ts';
import { skippedServerWarnings } from '../commands/servers/skipped-servers.ts';
import { shiftWarnings } from '../commands/traffic-moves/shift-warnings.ts';
import type { Engine } from '../engine/engine.ts';
import type { Event } from '../events/event.ts';
import type { IntentChange } from '../events/intent/intent.ts';
import { encodeFamilies } from '../history/encode-answers.ts';
import { tryAliasTargets } from '../inputs/dns-names/alias-trial.ts';
import { tryNamedServers } from '../inputs/dns-names/name-trial.ts';
import { authorText, isAssertion } from '../projections/intent/assertions.ts';
import { isApplicable, isByApply } from '../projections/intent/change-kinds.ts';
import { changesIn, entriesOf, type Subject, wholeEntry } from '../projections/intent/intent.ts';
import { settingsIn } from '../projections/intent/intent-subjects.ts';
import { type AnswerChange, isSeen } from '../projections/preview.ts';
import { servedDoubt } from '../projections/provider/served-doubt.ts';
import type { ServedZone } from '../projections/provider/served-zone.ts';
import type { State } from '../projections/state.ts';
import { completed } from '../projections/traffic-moves/traffic-moves.ts';
import { encodeDifferences } from './changed-values.ts';
import { type Identity, identityOf } from './http/authentication.ts';
import { ApiError, rejectionError } from './http/errors.ts';
import { permitted } from './http/token-limits.ts';
import { encodeMovedPrimaries } from './moved-primaries.ts';
import {
  type answerChangeSchema,
  commandHeaders,
  comparedEntriesMax,
  type dryRunSchema,
  reasonText,
  type SharedChange,
} from './operations/command-fields.ts';
import type { OverwatchContext, RouteContext } from './route-context.ts';
import { encodeZoneWarnings } from './zone-warnings.ts';

declare module 'fastify' {
  interface FastifyRequest {
    /** The shared change that the request has made, for the headers of its response. */
    change: SharedChange | undefined;
    /** If the request has changed nothing: the peers that may have another value, which would then win. */
    unconfirmedPeers: readonly string[] | undefined;
  }
}

type ChangeContext = Pick<RouteContext, 'host' | 'engine' | 'clock' | 'sharing' | 'recentQueries' | 'providerZones'>;
type DryRunContext = Pick<RouteContext, 'host' | 'engine' | 'clock' | 'sharing' | 'previewReadiness' | 'recentQueries' | 'providerZones'> &
  Pick<OverwatchContext, 'servedZone'>;

/** Throws if the token of the client does not permit the command. */
export function commandEnvelope(identity: Identity, key: string | undefined, command: Command): CommandEnvelope {
  const { limits, actor, role } = identity;
  // A client could send the headers before a revocation, and hold the body back until the list of what it has left behind is printed.
  if (identity.hasEnded?.())
    throw new ApiError('token-unknown', `API token ${actor.name} has ended`, 'repeat the request with a valid token');
  return {
    command: permitted(command, limits, actor.name),
    ...senderOf(identity, key),
    ...(role !== 'admin' && { isOperator: true }),
    ...(limits.services && { limit: { token: actor.name, services: limits.services } }),
  };
}

/** The same with the token and the idempotency key of the request. */
export const requestEnvelope = (request: FastifyRequest, command: Command): CommandEnvelope =>
  commandEnvelope(identityOf(request), commandHeaders.parse(request.headers)['idempotency-key'], command);

export function senderOf({ actor, byToken }: Identity, key: string | undefined): Sender {
  return { actor, ...(key !== undefined && { idempotencyKey: key }), ...(byToken && { token: actor.name }) };
}

/** Throws a rejection as its error response. */
export async function executeCommand(
  engine: Engine,
  envelope: CommandEnvelope,
): Promise<Exclude<Awaited<ReturnType<Engine['execute']>>, Rejection>> {
  const outcome = await engine.execute(envelope);
  if (isRejection(outcome)) throw rejectionError(outcome);
  return outcome;
}

interface ChangeOutcome {
  readonly events: readonly Event[];
  readonly repeated: boolean;
  readonly change: SharedChange | undefined;
}

/**
 * Executes a command that all overwatches share, and waits briefly for connected peers. Throws a rejection as its error response.
 *
 * A command that changes nothing records nothing, so it would lose against an earlier change that has not arrived yet. The node therefore
 * fetches the changes of its peers, and executes it again. If a peer does not respond, the command restates its values. An applied
 * file asserts its values instead.
 */
export async function executeChange(context: ChangeContext, request: FastifyRequest, sent: CommandEnvelope): Promise<ChangeOutcome> {
  const { engine, sharing } = context;
  const envelope = await withProviderZones(sent, context.providerZones);
  if (sharing === undefined) return { ...(await executeCommand(engine, envelope)), change: undefined };
  await sharing.caughtUp;
  let outcome = await executeShared(context, sharing, request, envelope);
  if (changesNothing(outcome) && !envelope.onlyThisNode && envelope.command.kind !== 'applyFile') {
    const { position } = engine.state;
    const unconfirmed = await sharing.unconfirmedPeers?.();
    const again = unconfirmed?.length ? { ...envelope, restates: true as const } : envelope;
    if (again.restates || engine.state.position !== position) outcome = await executeShared(context, sharing, request, again);
    if (changesNothing(outcome)) request.unconfirmedPeers = unconfirmed;
  }
  request.change = outcome.change;
  return outcome;
}

async function withProviderZones(envelope: CommandEnvelope, read: RouteContext['providerZones']): Promise<CommandEnvelope> {
  return { ...envelope, ...(read && { providerZones: await read(namesToRead(envelope.command)) }) };
}

const changesNothing = ({ events, repeated }: ChangeOutcome): boolean => events.length === 0 && !repeated;

async function executeShared(
  { host, engine, clock, recentQueries }: ChangeContext,
  sharing: NonNullable<ChangeContext['sharing']>,
  request: FastifyRequest,
  envelope: CommandEnvelope,
): Promise<ChangeOutcome> {
  const before = { ...engine.state };
  const primaries = primariesBefore(envelope.command, engine);
  const ofAgent = agentWarnings(envelope.command, engine.state);
  const ofOverrides = overrideWarnings(envelope.command, engine.state);
  const ofPeople = personalWarnings(envelope, engine.state);
  const reason = reasonText.safeParse(Object(request.body).reason ?? Object(request.query).reason).data;
  const outcome = await withPeers({ ...envelope, ...(reason !== undefined && { reason }) }, sharing, (each) => engine.execute(each));
  if (isRejection(outcome)) throw rejectionError(outcome);
  const recorded = outcome.events
    .slice(-1)
    .flatMap(changesIn)
    .find((each) => each.request?.key === envelope.idempotencyKey && !each.entries.every(isAssertion));
  const { trial } = outcome;
  // A removal is what the command asked for, and has no remedy now.
  const warnings = zoneWarnings(envelope.command, outcome.events, before, recentQueries).filter(({ kind }) => kind !== 'removed-name');
  const ofOutliers = outlierWarnings(engine.state, before.position);
  const ofChecks = [hostWarnings, skippedServerWarnings].flatMap((find) => find(envelope.command, outcome.events, before));
  const gradual = outcome.events.filter((event) => completed(event) !== event);
  const moved = encodeMovedPrimaries(movedPrimaries(primaries, engine.state, gradual, recorded?.entries));
  const ofTargets = tryAliasTargets(host, before, configurationWith(outcome.events, before));
  const ofNames = tryNamedServers(host, engine.state, recorded);
  const change = recorded && {
    id: recorded.id,
    ...(!listsDifferences(envelope) && encodeDifferences({ engine, clock }, recorded)),
    overwatches: [...(await sharing.confirm(recorded))],
    ...encodeZoneWarnings([
      ...(outcome.warnings ?? []),
      ...ofPeople,
      ...ofOverrides,
      ...ofAgent,
      ...shiftWarnings(outcome.events),
      ...outlierPrimaryWarnings(outcome.events, engine.state),
      ...ofOutliers,
      ...warnings,
      ...(await ofTargets),
      ...(await ofNames),
      ...ofChecks,
    ]),
    ...moved,
    ...(trial && { trial: [...trial] }),
  };
  return { ...outcome, change };
}

/** A script may send its command directly after `join`, before the new peer has reported its settings. */
async function withPeers<T extends object>(
  envelope: CommandEnvelope,
  sharing: ChangeContext['sharing'],
  execute: (envelope: CommandEnvelope) => Promise<T>,
): Promise<T> {
  const attempt = () => execute({ ...envelope, peers: sharing?.peers?.() ?? [], ...(sharing && { origin: sharing.origin }) });
  const outcome = await attempt();
  if (!isRejection(outcome) || outcome.rejected !== 'unsupported-by-peer') return outcome;
  await sharing?.fetchSettings?.();
  return attempt();
}

/** The response to an applied file has all differences, also those without an entry. */
const listsDifferences = ({ command }: CommandEnvelope): boolean => command.kind === 'applyFile';

/** Also responses without a body, and those in the form of the original, name the overwatches that follow the change and the others. */
export async function addChangeHeaders({ change, unconfirmedPeers }: FastifyRequest, reply: FastifyReply): Promise<void> {
  if (unconfirmedPeers?.length) reply.header('opengslb-unconfirmed', unconfirmedPeers.map(encodeURI).join(', '));
  if (change === undefined) return;
  const nodesWith = (...statuses: readonly string[]) =>
    change.overwatches.flatMap(({ node, status }) => (statuses.includes(status) ? [encodeURI(node)] : [])).join(', ');
  reply.headers({
    'opengslb-change': change.id,
    'opengslb-applied': nodesWith('applied'),
    'opengslb-not-applied': nodesWith('replaced', 'suspended', 'missing'),
  });
  // Proxies limit the size of headers.
  const first = reply.statusCode === 204 ? change.zone_warnings?.[0] : undefined;
  if (first !== undefined) reply.header('opengslb-zone-warning', encodeURI(JSON.stringify(first)));
  const [moved, ...others] = reply.statusCode === 204 ? (change.moved_primaries ?? []) : [];
  if (moved === undefined) return;
  const omitted = others.length + (change.moved_primaries_omitted ?? 0);
  const fields = { moved_primaries: [moved], ...(omitted > 0 && { moved_primaries_omitted: omitted }) };
  reply.header('opengslb-moved-primary', encodeURI(JSON.stringify(fields)));
}

/** For a route with `dry_run`. `describe` returns what the response has beside the change, after the command was executed. */
export async function executeOrDryRun<T extends object>(
  context: DryRunContext,
  request: FastifyRequest & { readonly query: { readonly dry_run: boolean } },
  command: Command,
  describe?: () => T | Promise<T>,
): Promise<z.output<typeof dryRunSchema> | (T & Omit<ChangeOutcome, 'events'>)> {
  const envelope = requestEnvelope(request, command);
  if (request.query.dry_run) return executeDryRun(context, envelope);
  const { repeated, change } = await executeChange(context, request, envelope);
  return { ...((await describe?.()) as T), repeated, change };
}

export async function executeDryRun(context: DryRunContext, envelope: CommandEnvelope): Promise<z.output<typeof dryRunSchema>> {
  return (await executeBoundedDryRun(context, envelope, Number.POSITIVE_INFINITY)).dryRun;
}

/** Lists at most `changesMax` changed answers, and counts all. */
export async function executeBoundedDryRun(
  { host, engine, clock, sharing, previewReadiness, recentQueries, servedZone, providerZones }: DryRunContext,
  sent: CommandEnvelope,
  changesMax: number,
): Promise<{ readonly dryRun: z.output<typeof dryRunSchema>; readonly changed: number }> {
  const envelope = await withProviderZones(sent, providerZones);
  const { position } = engine.state;
  const outcome = await withPeers(envelope, sharing, (each) => engine.dryRun(each, changesMax));
  if (isRejection(outcome)) throw rejectionError(outcome);
  const { shift, changes, changed, trial } = outcome;
  const values = sharing !== undefined && !listsDifferences(envelope) && encodeDifferences({ engine, clock }, outcome.change);
  const warnings = zoneWarnings(envelope.command, outcome.newEvents, engine.state, recentQueries);
  const candidatesAfter = new Map(changes.map(({ service, after }) => [service, after?.candidates]));
  const ofOutliers = outlierWarnings(engine.state, position, (service) => candidatesAfter.get(service) ?? []);
  const ofTargets = await tryAliasTargets(host, engine.state, configurationWith(outcome.newEvents, engine.state));
  const ofNames = await tryNamedServers(host, engine.state, outcome.change);
  const readiness = (await previewReadiness?.(outcome.newEvents)) ?? [];
  const served = servedZone?.current();
  const dryRun = {
    events: outcome.newEvents.map(({ type, data, cause }) => ({ type, data, ...(cause !== undefined && { cause }) })),
    ...values,
    ...(values && encodeFileNotes(engine.state, outcome.change)),
    ...encodeZoneWarnings([
      ...(outcome.warnings ?? []),
      ...personalWarnings(envelope, engine.state),
      ...overrideWarnings(envelope.command, engine.state),
      ...agentWarnings(envelope.command, engine.state),
      ...shiftWarnings(outcome.newEvents),
      ...outlierPrimaryWarnings(outcome.newEvents, engine.state),
      ...ofOutliers,
      ...warnings,
      ...ofTargets,
      ...ofNames,
      ...hostWarnings(envelope.command, outcome.newEvents, engine.state),
      ...skippedServerWarnings(envelope.command, outcome.newEvents, engine.state),
      ...doubtWarnings(served),
    ]),
    ...encodeMovedPrimaries(movedPrimaries(primariesBefore(envelope.command, engine), engine.state, outcome.newEvents)),
    changes: changes.map(encodeChange),
    // No query of a client reaches an overwatch whose zone is at a provider.
    ...(shift !== undefined &&
      served === undefined && {
        shift: { moved: rounded(shift.moved), moved_at_least: rounded(shift.movedAtLeast), queries: shift.queries, seconds: shift.seconds },
      }),
    ...(readiness.length > 0 && { readiness: [...readiness] }),
    ...(trial !== undefined && { trial: [...trial] }),
  };
  return { dryRun, changed };
}

function doubtWarnings(served: ServedZone | undefined): readonly ZoneWarning[] {
  const doubt = servedDoubt(served);
  if (served === undefined || doubt === undefined) return [];
  return [{ kind: 'zone-at-provider', name: served.publisher, message: doubt.text, remedy: doubt.remedy, isGuarded: false, queries: null }];
}

/** A failover needs no warning: the move is what it asks for. A host keeps its role at its new address. */
function primariesBefore({ kind }: Command, { state }: Engine): NotedPrimaries {
  return kind === 'choosePrimary' || kind === 'changeHost' ? new Map() : notePrimaries(state);
}

/** Those that clients see. */
export function encodeChanges(changes: readonly AnswerChange[]): z.output<typeof answerChangeSchema>[] {
  return changes.filter(isSeen).map(encodeChange);
}

function encodeChange({ service, before, after }: AnswerChange): z.output<typeof answerChangeSchema> {
  return {
    service,
    before: before === undefined ? null : encodeFamilies(before),
    after: after === undefined ? null : encodeFamilies(after),
  };
}

function rounded(share: number): number {
  return Math.round(10_000 * share) / 10_000;
}

/** Names the files that define what a command would change, because a file that stays as it is may revert the change later. */
function encodeFileNotes(state: State, change: IntentChange | undefined): { file_notes?: string[] } {
  if (change === undefined || change.undoes !== undefined) return {};
  const subjects = change.entries.slice(0, comparedEntriesMax).filter(isApplicable);
  const notes = new Set(subjects.flatMap((subject) => noteAbout(subject, state) ?? []));
  return notes.size === 0 ? {} : { file_notes: [...notes] };
}

function noteAbout(subject: Subject, { intent, configuration }: State): string | undefined {
  const whole = wholeEntry(entriesOf(intent, subject));
  if (whole !== undefined && isByApply(whole.change) && whole.value !== null && whole.value !== 'removed')
    return `This comes from a file that was applied ${authorText(whole.change)}. Change that file too, or its next apply reverts your change or fails.`;
  if (configuration === undefined || settingsIn(configuration.file, subject) === undefined) return undefined;
  return 'This comes from the configuration file, which stays as it is. Your change holds until that part of the file is edited.';
}
