/** Applies the regions, servers, domains and static records of a file to all overwatches, as one change. */

import { setImmediate as nextTurn } from 'node:timers/promises';
import type { z } from 'zod';
import { commandEnvelope, encodeChanges, executeChange, executeDryRun } from '../../../api/execute-command.ts';
import { identityOf } from '../../../api/http/authentication.ts';
import { ApiError, rejectionError } from '../../../api/http/errors.ts';
import { apiLimits } from '../../../api/http/limits.ts';
import type { Api } from '../../../api/http/server.ts';
import { rejectLimited } from '../../../api/http/token-limits.ts';
import { applyConfiguration } from '../../../api/operations/configuration/apply.ts';
import type { OverwatchContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import { formatTime } from '../../../base/format-time.ts';
import { mapInSteps, runSteps, type Steps } from '../../../base/steps.ts';
import { isRejection } from '../../../commands/command.ts';
import { type AppliedFile, type ApplyFile, type Difference, isDrift } from '../../../commands/configuration/applied-file.ts';
import { appliedFileProblems, appliedWebhookProblems } from '../../../commands/configuration/applied-file-problems.ts';
import { currentPlan, planOf, servicesIn, statementOf, unusedPruneNames } from '../../../commands/configuration/apply-shared-file.ts';
import { earlierAssertion } from '../../../commands/configuration/assert-file.ts';
import { localSettings } from '../../../commands/configuration/local-settings.ts';
import { lastChangeOf, revertedBy } from '../../../commands/configuration/reverted-changes.ts';
import { keyReused } from '../../../commands/idempotency.ts';
import type { Configured } from '../../../commands/intent/intent-values.ts';
import { pathText } from '../../../inputs/configuration/problem.ts';
import { redactSections } from '../../../inputs/configuration/secrets.ts';
import { hasPathSecret } from '../../../inputs/secrets/text-secrets.ts';
import { prepareWebhooks } from '../../../outputs/notifications/shared-webhooks.ts';
import { eventTimeAheadMs } from '../../../platform/clock.ts';
import { runInSlices } from '../../../platform/run-in-slices.ts';
import { answerOf } from '../../../projections/answers/answers.ts';
import { singleChecksOf } from '../../../projections/health/check-parts.ts';
import { timeOfChange } from '../../../projections/intent/change-time.ts';
import { type Entry, subjectKey } from '../../../projections/intent/intent.ts';
import { allServers } from '../../../projections/servers/registry.ts';
import type { State } from '../../../projections/state.ts';

type Response = z.output<(typeof applyConfiguration)['responses'][200]>;

function* encodeDifferences(
  differences: readonly Difference[],
  state: Configured,
): Steps<Pick<Response, 'differences' | 'drift' | 'reverts'>> {
  const encode = ({ id, node, at, actor, reason }: Entry['change']) => ({ id, node, at: formatTime(at), actor, reason });
  const reverts = revertedBy(differences, state);
  const reverted = new Map(reverts.map((each) => [subjectKey(each), each.change]));
  return {
    differences: yield* mapInSteps(differences, (difference) => {
      const change = isDrift(difference) ? (reverted.get(subjectKey(difference)) ?? lastChangeOf(state, difference)) : undefined;
      return change === undefined ? difference : { ...difference, replaces: encode(change) };
    }),
    drift: differences.some(isDrift),
    reverts: reverts.map((each) => ({ ...each, change: encode(each.change) })),
  };
}

/** All that the response takes from the state before the change. */
function* compare(command: ApplyFile, state: Configured, isDryRun: boolean, savesPlan: boolean) {
  const { differences } = yield* planOf(command, state);
  yield;
  const services = isDryRun ? [] : servicesIn(differences, state);
  const answers = yield* mapInSteps(services, (service) => ({ service, before: answerOf(state, service) }));
  const encoded = yield* encodeDifferences(differences, state);
  yield;
  const saved = isDryRun && savesPlan && { plan: currentPlan(command, differences, state) };
  return { encoded, unused: unusedPruneNames(command, differences), saved, answers };
}

/** The log already has the paths that commands have set, and `config export` prints them, so they are no secrets of a file. */
function pathsOfCommands({ configuration, registry }: State): ReadonlySet<string> {
  const ofServers = Array.from(allServers(registry), ({ healthCheck }) => healthCheck);
  const others = [...(configuration?.domains.values() ?? []), ...(configuration?.regions.values() ?? [])];
  const checks = [...ofServers, ...others.map(({ health_check: check }) => check)];
  const paths = checks.flatMap((check) => (check === undefined ? [] : singleChecksOf(check).flatMap(({ path }) => path ?? [])));
  return new Set(paths.filter((path) => !path.includes('hmac-sha256:') && hasPathSecret(path)));
}

/** A token with limits must learn no paths of other names. */
function pathsIn(file: object, paths: ReadonlySet<string>): string[] {
  const text = paths.size === 0 ? '' : JSON.stringify(file);
  return [...paths].filter((path) => text.includes(JSON.stringify(path)));
}

export function applyRoute(api: Api, context: OverwatchContext): void {
  const { engine, logger, redactionKey, sharedSecrets, sharing } = context;
  serve(api, applyConfiguration, async (request) => {
    const { prune, prune_names: pruneNames, save_plan: savesPlan, force, reason, dry_run: isDryRun } = request.query;
    const { dns, webhooks, plan, ...sections } = request.body;
    const written: AppliedFile = { ...sections, zones: dns?.zones };
    const identity = identityOf(request);
    const plainPaths = pathsOfCommands(engine.state);
    // The digest of the command must be the same on all nodes, and must not depend on secrets.
    const file = redactSections(written, undefined, plainPaths);
    const options = {
      ...(pruneNames && { pruneNames }),
      ...(plan && { plan }),
      ...(request.query.add_zones && { addsZones: true as const }),
      ...(request.query.shared_nameservers && { sharesNameservers: true as const }),
    };
    const permitted = commandEnvelope(identity, request.headers['idempotency-key'], { kind: 'applyFile', file, prune, force, ...options });
    const command = permitted.command as ApplyFile;
    // The comparison would confirm the guess of a webhook's URL.
    if (webhooks !== undefined) rejectLimited(identity, 'set webhooks');
    request.socket.setTimeout(apiLimits.workIdleMs);
    await sharing?.caughtUp;
    const unconfirmed = (await sharing?.unconfirmedPeers?.()) ?? [];
    // Each of the following steps reads the whole file.
    await nextTurn();
    const state = engine.state as Configured;
    const [problem] = [...appliedFileProblems(written), ...appliedWebhookProblems(webhooks)];
    if (problem !== undefined) {
      throw new ApiError(
        'configuration-inconsistent',
        `${pathText(problem.path)}: ${problem.message}`,
        problem.remedy ?? 'correct the file',
      );
    }
    await nextTurn();
    const notes = await runInSlices(
      context.host.time,
      localSettings({ ...command, file: redactSections(written, redactionKey, plainPaths) }, state),
    );
    if (isRejection(notes)) throw rejectionError(notes);
    await nextTurn();
    const sender = { name: identity.actor.name, at: context.clock.now() };
    const { fields, newSecrets, replacesSecrets } = prepareWebhooks(context.host.randomness, webhooks, state.intent, sharedSecrets, sender);
    const isAsserted = sharing !== undefined && unconfirmed.length > 0 && !isDryRun;
    const assertion = isAsserted
      ? { node: sharing.origin.node, statement: statementOf({ ...command, ...fields }), services: command.limit?.services }
      : undefined;
    const envelope = { ...permitted, command: { ...command, ...fields, ...(assertion && { assertion }) } };
    const compared = await engine.examine(envelope.command, compare(envelope.command, state, isDryRun, savesPlan));
    if (isRejection(compared)) throw rejectionError(compared);
    const { encoded, unused, saved, answers } = compared;
    const planned = { ...encoded, notes: [...notes, ...unused], unconfirmed: [...unconfirmed] };
    if (isDryRun) {
      await nextTurn();
      const { events: _events, ...effects } = await executeDryRun(context, envelope);
      return { ...effects, ...planned, ...saved, ...(saved && { plain_paths: pathsIn(sections, plainPaths) }), repeated: false };
    }
    for (const secret of newSecrets) sharedSecrets.add(secret);
    const { repeated, change } = await executeChange(context, request, envelope).finally(() => {
      // No entry names them after a rejection or a repetition.
      for (const secret of newSecrets) sharedSecrets.remove(secret);
    });
    const asserted = assertion && !repeated ? earlierAssertion(assertion, state) : undefined;
    if (asserted !== undefined)
      sharing?.unrecorded?.set(asserted.name, timeOfChange([], state, context.clock.now() - eventTimeAheadMs(context.clock)));
    // The digest of the command does not cover them.
    if (repeated && replacesSecrets) throw rejectionError(keyReused(envelope.idempotencyKey ?? ''));
    if (newSecrets.length > 0) await sharedSecrets.exchange();
    if (force) logger.warn({ actor: identity.actor, reason }, 'file applied with force');
    if (repeated) return { ...planned, ...runSteps(encodeDifferences([], state)), changes: [], repeated, change };
    const changed = await runInSlices(
      context.host.time,
      mapInSteps(answers, (answer) => encodeChanges([{ ...answer, after: answerOf(state, answer.service) }])),
    );
    return { ...planned, changes: changed.flat(), repeated, change };
  });
}
