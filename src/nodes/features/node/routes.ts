/** Liveness, readiness and version of the node, which are open to every client, and what a client may do. */
import { z } from 'zod';
import { identityOf, roles } from '../../../api/http/authentication.ts';
import type { Api } from '../../../api/http/server.ts';
import { noQuery, routeSchema, viewerAccess } from '../../../api/http/shapes.ts';
import type { OverwatchContext, Readiness, RouteContext } from '../../../api/route-context.ts';
import { isoTime } from '../../../base/values/scalars.ts';
import { clockOffsetSeconds } from '../../../platform/clock.ts';

const readySchema = z.strictObject({
  ready: z.boolean(),
  message: z.string().optional().describe('What is not ready, or degraded.'),
  dns_ready: z.boolean(),
  health_ready: z.boolean(),
  log_ready: z.boolean().describe('Whether the log can be written. A node that cannot store anything still answers DNS, so it is ready.'),
});

const versionSchema = z.strictObject({
  version: z.string(),
  mode: z.enum(['overwatch', 'monitor']),
  node_version: z.string(),
  platform: z.string(),
  event_time_offset_seconds: z
    .int()
    .describe('How far event timestamps are ahead of the system clock, after it was set back; they approach it by 10 ms a second.'),
  generated_at: isoTime,
});

const identitySchema = z.strictObject({
  name: z.string().describe('Name that the log records for changes.'),
  role: z.enum(roles),
  by_token: z.boolean().describe('Whether a token identifies the client.'),
});

const config = { access: 'open' } as const;

/** Of an overwatch. */
export function readyRoute(api: Api, { engine, readiness, geography }: OverwatchContext): void {
  const readyRoute = { summary: 'Get readiness', response: { 200: readySchema, 503: readySchema } };
  api.get('/ready', { config, schema: readyRoute }, (_request, reply) => {
    const { dns, health } = readiness();
    const log = engine.logError === undefined;
    const ready = dns && health;
    void reply.code(ready ? 200 : 503);
    const message = missing({ dns, health, log }, geography.problems);
    return { ready, ...(message !== '' && { message }), dns_ready: dns, health_ready: health, log_ready: log };
  });
}

export function nodeRoutes(api: Api, { clock, version, mode, generatedAt }: RouteContext): void {
  const liveRoute = { summary: 'Get liveness', response: { 200: z.strictObject({ alive: z.literal(true) }) } };
  api.get('/live', { config, schema: liveRoute }, () => ({ alive: true as const }));

  const versionRoute = { summary: 'Get the version', response: { 200: versionSchema } };
  api.get('/version', { config, schema: versionRoute }, () => ({
    version,
    mode,
    node_version: process.version,
    platform: `${process.platform}/${process.arch}`,
    event_time_offset_seconds: clockOffsetSeconds(clock),
    generated_at: generatedAt(),
  }));

  const identityRoute = routeSchema('Get the name and role of the client', noQuery, identitySchema);
  api.get('/identity', { config: { ...viewerAccess, tellsRole: true }, schema: identityRoute }, (request) => {
    const { actor, role, byToken } = identityOf(request);
    return { name: actor.name, role, by_token: byToken };
  });
}

function missing({ dns, health, log }: Readiness & { readonly log: boolean }, ofDatabases: readonly string[]): string {
  const sentences = [
    ...(dns ? [] : ['DNS does not answer, or its zones have no key yet']),
    ...(health ? [] : ['health checks are not complete, or outdated']),
    ...(log ? [] : ['log is not writable, commands are rejected']),
    ...ofDatabases,
  ];
  return sentences.join(', and ');
}
