/** Applies the regions, servers, domains and static records of a file to all overwatches, as one change. */
import { z } from 'zod';
import {
  changeFields,
  commandEnvelope,
  commandHeaders,
  commandQuery,
  dryRunSchema,
  encodeChanges,
  executeChange,
  executeDryRun,
} from '../../../api/execute-command.ts';
import { identityOf } from '../../../api/http/authentication.ts';
import { ApiError, rejectionError } from '../../../api/http/errors.ts';
import { apiLimits } from '../../../api/http/limits.ts';
import type { Api } from '../../../api/http/server.ts';
import { flag, operatorAccess, responses } from '../../../api/http/shapes.ts';
import type { OverwatchContext } from '../../../api/route-context.ts';
import { type AppliedFile, isRejection } from '../../../commands/command.ts';
import { appliedFileProblems } from '../../../commands/configuration/applied-file-problems.ts';
import { planOf, servicesIn } from '../../../commands/configuration/apply-file.ts';
import { localSettings } from '../../../commands/configuration/local-settings.ts';
import type { Configured } from '../../../commands/intent/intent-values.ts';
import { domain } from '../../../events/settings/domains.ts';
import { region } from '../../../events/settings/regions.ts';
import { zone } from '../../../events/settings/zones.ts';
import { pathText } from '../../../inputs/configuration/problem.ts';
import { redactSections } from '../../../inputs/configuration/secrets.ts';
import { answerOf } from '../../../projections/answers/answers.ts';

const body = z.strictObject({
  regions: z.array(region).optional().describe('With their servers. Omitted: regions and servers are not pruned.'),
  domains: z.array(domain).optional().describe('Omitted: domains are not pruned.'),
  dns: z.strictObject({ zones: z.array(zone).describe('Records are pruned in these zones only.') }).optional(),
});

const settings = z.record(z.string(), z.unknown());
const answer = z.strictObject({
  differences: z.array(
    z.strictObject({
      section: z.string().describe('`region`, `domain`, `server` or `record`.'),
      name: z.string(),
      action: z
        .enum(['added', 'changed', 'removed', 'shared', 'left'])
        .describe('`shared`: this node had it already, and now all do. `left`: the file lacks it, and it is not pruned.'),
      before: settings.optional(),
      after: settings.optional(),
    }),
  ),
  notes: z.array(z.string()).describe('Settings that each overwatch takes from its own configuration file.'),
  changes: dryRunSchema.shape.changes,
  shift: dryRunSchema.shape.shift,
  readiness: dryRunSchema.shape.readiness,
  repeated: z.boolean().describe('Whether the request was executed before.'),
  ...changeFields,
});

export function applyRoute(api: Api, context: OverwatchContext): void {
  const { engine, logger, redactionKey } = context;
  const schema = {
    summary: 'Apply regions, servers, domains and static records in the form of a configuration file',
    querystring: commandQuery.safeExtend({ prune: flag.describe('Removes what the file lacks, except what agents added.') }),
    headers: commandHeaders,
    body,
    response: responses(answer),
  };
  api.post('/config/apply', { config: operatorAccess, bodyLimit: apiLimits.fileBytesMax, schema }, async (request) => {
    const { prune, force, reason, dry_run: isDryRun } = request.query;
    const { dns, ...sections } = request.body;
    const written: AppliedFile = { ...sections, zones: dns?.zones };
    const identity = identityOf(request);
    // The digest of the command must be the same on all nodes, and must not depend on secrets.
    const file = redactSections(written, undefined);
    const envelope = commandEnvelope(identity, request.headers['idempotency-key'], { kind: 'applyFile', file, prune, force });
    request.socket.setTimeout(apiLimits.fileIdleMs);
    await context.sharing?.caughtUp;
    const state = engine.state as Configured;
    const [problem] = appliedFileProblems(written);
    if (problem !== undefined) {
      throw new ApiError(
        'configuration-inconsistent',
        `${pathText(problem.path)}: ${problem.message}`,
        problem.remedy ?? 'correct the file',
      );
    }
    const notes = localSettings({ file: redactSections(written, redactionKey), prune }, state);
    if (isRejection(notes)) throw rejectionError(notes);
    const { differences } = planOf({ file, prune }, state);
    const planned = { differences: [...differences], notes: [...notes] };
    if (isDryRun) {
      const { events: _events, ...effects } = await executeDryRun(engine, {
        ...envelope,
        ...(context.sharing && { origin: context.sharing.origin }),
      });
      return { ...planned, ...effects, repeated: false };
    }
    const answers = servicesIn(differences, state).map((service) => ({ service, before: answerOf(state, service) }));
    const { repeated, change } = await executeChange(context, request, envelope);
    if (force) logger.warn({ actor: identity.actor, reason }, 'file applied with force');
    if (repeated) return { ...planned, differences: [], changes: [], repeated, change };
    const changes = encodeChanges(answers.map((answer) => ({ ...answer, after: answerOf(state, answer.service) })));
    return { ...planned, changes, repeated, change };
  });
}
