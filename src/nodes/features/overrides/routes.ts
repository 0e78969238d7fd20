/**
 * Override routes: list, set and clear. The engine decides whether a command is accepted; a dry run makes the same
 * decision and appends no events.
 */

import { z } from 'zod';
import {
  changeFields,
  commandEnvelope,
  commandHeaders,
  dryRunSchema,
  executeChange,
  executeDryRun,
  reasonText,
  requireReasonWithForce,
} from '../../../api/execute-command.ts';
import { identityOf, namedBy } from '../../../api/http/authentication.ts';
import { ApiError } from '../../../api/http/errors.ts';
import { apiLimits } from '../../../api/http/limits.ts';
import type { Api } from '../../../api/http/server.ts';
import {
  flag,
  formatDeadline,
  noQuery,
  operatorAccess,
  overridePath,
  responses,
  routeSchema,
  textLine,
  viewerAccess,
} from '../../../api/http/shapes.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { formatTime } from '../../../base/format-time.ts';
import { durationMs } from '../../../base/values/duration.ts';
import { duration, isoTime } from '../../../base/values/scalars.ts';
import type { CommandEnvelope, SetOverride } from '../../../commands/command.ts';
import { actor } from '../../../events/event.ts';
import { originOfOverride } from '../../../projections/overrides/override-origin.ts';
import { type Override, overrideOn } from '../../../projections/overrides/overrides.ts';
import { targetText } from '../../../projections/servers/endpoint.ts';
import type { State } from '../../../projections/state.ts';

const overrideSchema = z.strictObject({
  service: z.string(),
  address: z.string(),
  port: z.int().nullable().describe('null: all ports of the address.'),
  action: z.enum(['up', 'down', 'drain']),
  healthy: z.boolean().describe('Whether the server receives new clients.'),
  reason: z.string(),
  source: z.string().describe('Name of the client that set it.'),
  authority: z.enum(['human', 'tool']).describe('Source of the override; `human` takes precedence over `tool`.'),
  actor: actor.optional(),
  created_at: isoTime,
  expires_at: isoTime.nullable().describe('Expiry by the system clock; null: permanent.'),
  position: z.int().describe('Position of the event that set it.'),
  node: z.string().optional().describe('The overwatch where it was set. Omitted: unknown.'),
  only_this_node: z.boolean().describe('Whether peers do not have it.'),
});

type OverrideResponse = z.output<typeof overrideSchema>;

function encodeOverride(
  { clock, engine }: RouteContext,
  { at, until, position, actor: by, ...override }: Omit<Override, 'agent'>,
): OverrideResponse {
  const origin = originOfOverride(engine.state, override);
  const { service, address, port, action, reason, authority } = override;
  return {
    service,
    address,
    port,
    action,
    healthy: action === 'up',
    reason,
    source: by?.name ?? authority,
    authority,
    ...(by !== undefined && { actor: by }),
    node: origin?.node,
    only_this_node: origin?.onlyHere ?? false,
    created_at: formatTime(at),
    expires_at: until === null ? null : formatDeadline(clock, until),
    position,
  };
}

const expiresIn = duration(1000)
  .max(100)
  .refine((text) => durationMs(text) <= apiLimits.expiresInMsMax, 'expected at most 3650d; omit it for a permanent override')
  .transform(durationMs);

/** This API's body, `{action, reason}`, or the original's, `{healthy, reason, source}`. */
const setBody = z
  .strictObject({
    action: z.enum(['up', 'down', 'drain'], 'expected up, down or drain').optional(),
    healthy: z.boolean().optional().describe('Field of the original. true: `up`, false: `down`.'),
    reason: reasonText,
    source: textLine(200).optional().describe('Client name for the log. Required with `healthy`.'),
    expires_in: expiresIn.optional().describe('Duration, such as 10m. Default: until it is cleared.'),
  })
  .superRefine(({ action, healthy, source }, context) => {
    const problem = (field: string, message: string) => context.addIssue({ code: 'custom', path: [field], message });
    if (action === undefined && healthy === undefined) problem('action', 'expected up, down or drain');
    if (action !== undefined && healthy !== undefined) problem('healthy', 'expected either action or healthy, not both');
    if (healthy !== undefined && source === undefined) problem('source', 'expected the name of the client');
  });

const setQuery = z.strictObject({
  only_this_node: flag.describe('Peers do not receive the change.'),
  force: flag.describe('Skips the protection of the last healthy server.'),
  dry_run: flag.describe('Returns the effect without applying it.'),
});

const clearQuery = requireReasonWithForce(
  z.strictObject({
    reason: reasonText.optional().describe('Required with `force`.'),
    only_this_node: flag.describe('Peers do not receive the change.'),
    force: flag.describe('Skips the protection of the last healthy server.'),
    dry_run: flag.describe('Returns the effect without applying it.'),
  }),
);

const setAnswer = overrideSchema.extend({ repeated: z.boolean().describe('Whether the request was executed before.'), ...changeFields });

export function overrideRoutes(api: Api, context: RouteContext): void {
  const { engine, generatedAt, sharing } = context;
  const scoped = (envelope: CommandEnvelope, onlyThisNode: boolean): CommandEnvelope =>
    onlyThisNode && sharing !== undefined ? { ...envelope, onlyThisNode, origin: sharing.origin } : envelope;
  const listAnswer = z.strictObject({ overrides: z.array(overrideSchema), generated_at: isoTime });
  const overridesRoute = routeSchema('List active overrides', noQuery, listAnswer);
  api.get('/overrides', { config: viewerAccess, schema: overridesRoute }, () => {
    const all = [...engine.state.overrides.values()].flatMap((ofService) => [...ofService.values()]);
    const inOrder = all.sort((a, b) => a.position - b.position);
    return { overrides: inOrder.map((override) => encodeOverride(context, override)), generated_at: generatedAt() };
  });

  const oneSchema = { summary: 'Get an override', params: overridePath, querystring: noQuery, response: responses(overrideSchema) };
  api.get('/overrides/:service/:target', { config: viewerAccess, schema: oneSchema }, ({ params: { service, target } }) => {
    return encodeOverride(context, findOverride(engine.state, service, target.address, target.port));
  });

  const setSchema = {
    summary: 'Set an override: up, down or drain',
    params: overridePath,
    querystring: setQuery,
    headers: commandHeaders,
    body: setBody,
    response: responses(z.union([setAnswer, dryRunSchema])),
  };
  api.put('/overrides/:service/:target', { config: operatorAccess, schema: setSchema }, async (request) => {
    const { params, query, headers, body } = request;
    const { service, target } = params;
    const identity = identityOf(request);
    const command = commandEnvelope(namedBy(identity, body.source), headers['idempotency-key'], {
      kind: 'setOverride',
      service,
      ...target,
      authority: identity.authority,
      reason: body.reason,
      force: query.force,
      action: body.action ?? (body.healthy ? 'up' : 'down'),
      expiresInMs: body.expires_in ?? null,
    });
    const envelope = scoped(command, query.only_this_node);
    if (query.dry_run) return executeDryRun(engine, envelope);
    const { events, repeated, change } = await executeChange(context, request, envelope);
    const set = events.find((event) => event.type === 'override.set');
    if (set !== undefined)
      return { ...encodeOverride(context, { ...set.data, at: set.at, position: set.position, actor: set.actor }), repeated, change };
    // A peer has executed the same command, or the override is as requested already.
    const { expiresInMs, ...requested } = envelope.command as SetOverride;
    const { at, position } = events.at(-1) ?? engine.state;
    const until = expiresInMs === null ? null : at + expiresInMs;
    return { ...encodeOverride(context, { ...requested, until, at, position, actor: envelope.actor }), repeated, change };
  });

  const clearSchema = {
    summary: 'Clear an override',
    params: overridePath,
    querystring: clearQuery,
    headers: commandHeaders,
    response: { ...responses(dryRunSchema), 204: z.undefined().describe('The override is cleared.') },
  };
  api.delete('/overrides/:service/:target', { config: operatorAccess, schema: clearSchema }, async (request, reply) => {
    const { params, query, headers } = request;
    const { service, target } = params;
    const identity = identityOf(request);
    const command = commandEnvelope(identity, headers['idempotency-key'], {
      kind: 'clearOverride',
      service,
      ...target,
      authority: identity.authority,
      force: query.force,
      reason: query.reason ?? null,
    });
    const envelope = scoped(command, query.only_this_node);
    if (query.dry_run) return executeDryRun(engine, envelope);
    await executeChange(context, request, envelope);
    return reply.code(204).send();
  });
}

/** The override with exactly this target; the human one, if both exist. */
function findOverride(state: State, service: string, address: string, port: number | null): Override {
  const { overrides } = state;
  const known = overrideOn(overrides, 'human', service, address, port) ?? overrideOn(overrides, 'tool', service, address, port);
  if (known !== undefined) return known;
  const error = `there is no override on ${targetText(address, port)} of ${service}`;
  throw new ApiError('unknown-override', error, 'GET /api/v1/overrides lists the overrides with their targets');
}
