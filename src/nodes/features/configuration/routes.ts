/**
 * Domains and regions, in the configuration file and changed at run time. Both have the same routes, with settings named as in the
 * file. The engine decides whether a change is accepted.
 */

import type { FastifyReply, FastifyRequest } from 'fastify';
import { z } from 'zod';
import {
  changeFields,
  commandEnvelope,
  type commandHeaders,
  type commandQuery,
  dryRunSchema,
  executeChange,
  executeDryRun,
  guardedCommand,
} from '../../../api/execute-command.ts';
import { identityOf } from '../../../api/http/authentication.ts';
import { skipsLaterGuards } from '../../../api/http/compatibility.ts';
import { ApiError, rejectionError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { flag, noQuery, operatorAccess, responses, routeSchema, viewerAccess } from '../../../api/http/shapes.ts';
import type { OverwatchContext } from '../../../api/route-context.ts';
import { formatTime } from '../../../base/format-time.ts';
import { isoTime, serviceName } from '../../../base/values/scalars.ts';
import type { ChangeAtRunTime } from '../../../commands/command.ts';
import { unknownService } from '../../../commands/configuration/unknown-service.ts';
import { clientRegionProblems } from '../../../commands/settings/client-regions.ts';
import { unservedSettings } from '../../../dns/geography/databases.ts';
import { domainSettings, regionSettings } from '../../../events/configuration/runtime-changes.ts';
import { type Domain, routingAlgorithm } from '../../../events/settings/domains.ts';
import type { Region } from '../../../events/settings/regions.ts';
import { exportedConfiguration } from '../../../inputs/configuration/exported-configuration.ts';
import { withoutServers } from '../../../projections/configuration/compact-configuration.ts';
import { activeChanges, type RuntimeChange, suspendedChanges } from '../../../projections/configuration/runtime-changes.ts';
import type { State } from '../../../projections/state.ts';
import { checkWithoutSecrets, regionName, validConditions } from '../servers/routes.ts';

type Subject = ChangeAtRunTime['subject'];

/** Every setting can be left out, and null restores its default. Defaults are not filled in, because an update keeps other settings. */
function changesOf(shape: Readonly<Record<string, z.ZodType>>): Record<string, z.ZodType> {
  const inner = (schema: z.ZodType) => (schema instanceof z.ZodDefault ? (schema.unwrap() as z.ZodType) : schema);
  return Object.fromEntries(Object.entries(shape).map(([name, schema]) => [name, inner(schema).nullable().optional()]));
}

/** What the original's clients send. Other values of these would need something that does not exist here. */
const enabled = z.literal(true).optional().describe('For clients of the original: a domain or region that exists is enabled.');
const { all, any, at_least, of } = checkWithoutSecrets.shape;
const checkChanges = checkWithoutSecrets.extend(changesOf({ all, any, at_least, of })).superRefine(validConditions);
const bodies = {
  domain: z.strictObject({
    ...changesOf(domainSettings.shape),
    enabled,
    routing_policy: routingAlgorithm.optional().describe('Another name of `routing_algorithm`, as in the original.'),
  }),
  region: z.strictObject({ ...changesOf(regionSettings.shape), health_check: checkChanges.nullable().optional(), enabled }),
} as const;
const names = { domain: serviceName, region: regionName } as const;

const common = {
  name: z.string(),
  source: z
    .string()
    .describe(
      '`file`: from the configuration file. `api`: added or changed at run time. `agent`: a domain that an agent added below a wildcard.',
    ),
  changed_at: isoTime.optional().describe('Time of the last change at run time.'),
};
const items = {
  domain: z.looseObject({ ...common, regions: z.array(z.string()), routing_algorithm: z.string() }),
  region: z.looseObject(common),
} as const;

function changesIn({ runtimeChanges }: State, subject: Subject, selected: typeof activeChanges): readonly RuntimeChange<object>[] {
  const { domains, regions } = selected(runtimeChanges);
  return subject === 'domain' ? domains : regions;
}

/** All, or the one with this name. */
function itemsOf(state: State, subject: Subject, name?: string): readonly z.output<typeof items.region>[] {
  const { configuration: active, discovered } = state;
  const byName: ReadonlyMap<string, Domain | Region> = (subject === 'domain' ? active?.domains : active?.regions) ?? new Map();
  const changes = new Map(changesIn(state, subject, activeChanges).map((change) => [change.name, change]));
  return (name === undefined ? [...byName.values()] : [byName.get(name) ?? []].flat()).map((item) => {
    const change = changes.get(item.name);
    const source = subject === 'domain' && discovered.has(item.name) ? 'agent' : 'file';
    return {
      ...('servers' in item ? withoutServers(item) : item),
      ...(change === undefined ? { source } : { source: 'api', changed_at: formatTime(change.at) }),
    };
  });
}

const inFile = z.array(z.looseObject({}));
const exported = z.strictObject({
  regions: inFile,
  domains: inFile,
  dns: z.strictObject({ zones: inFile }).optional().describe('Omitted: no record was changed at run time.'),
  omitted: z.array(z.string()).describe('Settings with secrets.'),
});

export function domainAndRegionRoutes(api: Api, context: OverwatchContext): void {
  subjectRoutes(api, context, 'domain');
  subjectRoutes(api, context, 'region');
  const querystring = z.strictObject({ changed: flag.describe('Only what the configuration file does not contain.') });
  const exportRoute = routeSchema('Get the active domains and regions as in a configuration file', querystring, exported);
  api.get('/config/export', { config: viewerAccess, schema: exportRoute }, ({ query: { changed } }) => {
    const { regions, domains, dns, omitted } = exportedConfiguration(context.engine.state, changed);
    return { regions: [...regions], domains: [...domains], dns, omitted: [...omitted] };
  });
}

function subjectRoutes(api: Api, context: OverwatchContext, subject: Subject): void {
  const { engine, generatedAt, logger } = context;
  const [all, one] = [`/${subject}s`, `/${subject}s/:name`];
  const params = z.strictObject({ name: names[subject] });
  const list = z.strictObject({
    [`${subject}s`]: z.array(items[subject]),
    removed: z.array(z.string()).describe('Names in the configuration file that were removed at run time.'),
    suspended: z
      .array(z.strictObject({ name: z.string(), reason: z.string() }))
      .describe('Changes at run time that do not apply, because they do not fit the configuration file.'),
    total: z.int(),
    generated_at: isoTime,
  });
  const answer = z.strictObject({ [subject]: items[subject] });

  const listRoute = routeSchema(`List ${subject}s with their settings and source`, noQuery, list);
  api.get(all, { config: viewerAccess, schema: listRoute }, () => {
    const found = itemsOf(engine.state, subject);
    const removed = changesIn(engine.state, subject, activeChanges).flatMap(({ name, settings }) => (settings === null ? [name] : []));
    const suspended = changesIn(engine.state, subject, suspendedChanges).map(({ name, suspended: reason = '' }) => ({ name, reason }));
    return { [`${subject}s`]: found, removed, suspended, total: found.length, generated_at: generatedAt() } as z.output<typeof list>;
  });

  const getRoute = { summary: `Get a ${subject}`, params, querystring: noQuery, response: responses(answer) };
  api.get(one, { config: viewerAccess, schema: getRoute }, ({ params: { name } }) => {
    const found = itemsOf(engine.state, subject, name)[0];
    if (found !== undefined) return { [subject]: found };
    if (subject === 'domain') throw rejectionError(unknownService(engine.state, name));
    throw new ApiError('unknown-region', `there is no region named ${name}`, 'GET /api/v1/regions lists the regions');
  });

  const changed = z.strictObject({
    [subject]: items[subject],
    repeated: z.boolean().describe('Whether the request was executed before.'),
    warnings: z.array(z.string()).optional().describe('Places of the region that match no client. Omitted: none.'),
    ...changeFields,
  });
  const gone = z.undefined().describe(`The ${subject} does not exist any more.`);
  const schema = {
    ...guardedCommand,
    response: { ...responses(z.union([changed, dryRunSchema])), 201: changed, 204: gone },
  };

  /** Returns the changed domain or region, or the effect of a dry run. */
  async function send(request: FastifyRequest & ChangeRequest, reply: FastifyReply, name: string, change: ChangeAtRunTime['change']) {
    const { query, headers } = request;
    const identity = identityOf(request);
    const mayHideWildcard = skipsLaterGuards(request, context.compatibility);
    const command = { kind: 'changeAtRunTime', subject, name, change, force: query.force, mayHideWildcard } as const;
    const envelope = commandEnvelope(identity, headers['idempotency-key'], command);
    if (query.dry_run) return reply.code(200).send(await executeDryRun(engine, envelope));
    const { repeated, change: shared } = await executeChange(context, request, envelope);
    if (query.force) logger.warn({ actor: identity.actor, command, reason: query.reason }, 'command executed with force');
    const [found] = itemsOf(engine.state, subject, name);
    if (found === undefined || change.action === 'remove') return reply.code(204).send();
    const warnings = subject === 'region' ? warningsOf(context, name) : [];
    const body = { [subject]: found, repeated, change: shared, ...(warnings.length > 0 && { warnings }) };
    return reply.code(change.action === 'add' ? 201 : 200).send(body);
  }

  const added = bodies[subject].extend({ name: names[subject] });
  api.post(all, { config: operatorAccess, schema: { ...schema, summary: `Add a ${subject}`, body: added } }, (request, reply) => {
    const { name, ...settings } = request.body;
    return send(request, reply, name, { action: 'add', settings: settingsIn(settings) });
  });
  const withBody = { ...schema, params, body: bodies[subject] };
  api.put(one, { config: operatorAccess, schema: { ...withBody, summary: `Add or replace a ${subject}` } }, (request, reply) => {
    return send(request, reply, request.params.name, { action: 'replace', settings: settingsIn(request.body) });
  });
  api.patch(one, { config: operatorAccess, schema: { ...withBody, summary: `Change settings of a ${subject}` } }, (request, reply) => {
    return send(request, reply, request.params.name, { action: 'update', settings: settingsIn(request.body) });
  });
  api.delete(one, { config: operatorAccess, schema: { ...schema, summary: `Remove a ${subject}`, params } }, (request, reply) => {
    return send(request, reply, request.params.name, { action: 'remove' });
  });
  const resetRoute = { ...schema, summary: `Reset a ${subject} to the configuration file`, params };
  api.post(`${one}/reset`, { config: operatorAccess, schema: resetRoute }, (request, reply) => {
    return send(request, reply, request.params.name, { action: 'reset' });
  });
}

function warningsOf({ engine, geography }: OverwatchContext, region: string): readonly string[] {
  const configuration = engine.state.configuration?.configuration;
  if (configuration === undefined) return [];
  // Some warnings name only the first region that they concern.
  const reordered = {
    ...configuration,
    regions: configuration.regions.toSorted((a, b) => Number(b.name === region) - Number(a.name === region)),
  };
  return [...clientRegionProblems(reordered), ...unservedSettings(reordered, geography.databases ?? {})]
    .filter(({ path: [section, index] }) => section === 'regions' && index === 0)
    .map(({ path, message, remedy }) => `${path[2]}: ${message}; ${remedy}`);
}

interface ChangeRequest {
  readonly query: z.output<typeof commandQuery>;
  readonly headers: z.output<typeof commandHeaders>;
}

/** Without the fields of the original, which have another name or no effect. */
function settingsIn({ enabled: _always, routing_policy: algorithm, ...settings }: Readonly<Record<string, unknown>>) {
  return { ...settings, ...(algorithm !== undefined && { routing_algorithm: algorithm }) };
}
