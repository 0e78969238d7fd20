/**
 * Domains and regions, in the configuration file and changed at run time. Both have the same routes, with settings named as in the
 * file. The engine decides whether a change is accepted.
 */

import type { FastifyReply, FastifyRequest } from 'fastify';
import { z } from 'zod';
import { headerChanges, prepareHeaders } from '../../../api/check-headers.ts';
import { commandEnvelope, executeChange, executeDryRun } from '../../../api/execute-command.ts';
import { identityOf } from '../../../api/http/authentication.ts';
import { ApiError, rejectionError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { readMoment } from '../../../api/moment-parameter.ts';
import type { dryRunSchema } from '../../../api/operations/command-fields.ts';
import {
  addDomain,
  addRegion,
  type changedDomain,
  type changedRegion,
  domainPath,
  type domainSchema,
  exportConfiguration,
  getDomain,
  getRegion,
  listDomains,
  listRegions,
  regionPath,
  type regionSchema,
  removeDomain,
  removeRegion,
  replaceDomain,
  replaceRegion,
  resetDomain,
  resetRegion,
  updateDomain,
  updateRegion,
} from '../../../api/operations/configuration/domains-and-regions.ts';
import type { ResponseOf } from '../../../api/operations/operation.ts';
import type { OverwatchContext } from '../../../api/route-context.ts';
import { type ServedRequest, serve, withStatus } from '../../../api/serve.ts';
import { formatTime } from '../../../base/format-time.ts';
import type { ChangeAtRunTime } from '../../../commands/command.ts';
import { unknownService } from '../../../commands/configuration/unknown-service.ts';
import { clientRegionProblems } from '../../../commands/settings/client-regions.ts';
import { unservedSettings } from '../../../dns/geography/databases.ts';
import { domainSettings, regionSettings } from '../../../events/configuration/runtime-changes.ts';
import { latencyConfig, routingAlgorithm } from '../../../events/settings/domains.ts';
import { exportedConfiguration } from '../../../inputs/configuration/exported-configuration.ts';
import { runInSlices } from '../../../platform/run-in-slices.ts';
import { withoutServers } from '../../../projections/configuration/compact-configuration.ts';
import { activeChanges, suspendedChanges } from '../../../projections/configuration/runtime-changes.ts';
import { listedRegions } from '../../../projections/hosts/host-regions.ts';
import type { State } from '../../../projections/state.ts';
import { checkWithoutSecrets, notAccepted, validConditions } from '../servers/check-schemas.ts';

type Subject = ChangeAtRunTime['subject'];
type Section = `${Subject}s`;
type ChangeRequest = Omit<ServedRequest<typeof removeDomain>, 'params'> & FastifyRequest;

/** Every setting can be left out, and null restores its default. Defaults are not filled in, because an update keeps other settings. */
function changesOf(shape: Readonly<Record<string, z.ZodType>>): Record<string, z.ZodType> {
  const inner = (schema: z.ZodType) => (schema instanceof z.ZodDefault ? (schema.unwrap() as z.ZodType) : schema);
  return Object.fromEntries(Object.entries(shape).map(([name, schema]) => [name, inner(schema).nullable().optional()]));
}

/** What the original's clients send. Other values of these would need something that does not exist here. */
const enabled = z.literal(true).optional().describe('For clients of the original: a name or region that exists is enabled.');
const removable = Object.entries(checkWithoutSecrets.shape).filter(([name]) => !Object.hasOwn(notAccepted, name));
const checkChanges = checkWithoutSecrets
  .extend(changesOf({ ...Object.fromEntries(removable), headers: headerChanges }))
  .superRefine(validConditions);
export const domainChanges = z.strictObject({
  ...changesOf(domainSettings.shape),
  health_check: checkChanges.nullable().optional(),
  latency_config: z.strictObject(changesOf(latencyConfig.shape)).nullable().optional(),
});
const bodies = {
  domain: domainChanges.extend({
    enabled,
    routing_policy: routingAlgorithm.optional().describe('Another name of `routing_algorithm`, as in the original.'),
  }),
  region: z.strictObject({ ...changesOf(regionSettings.shape), health_check: checkChanges.nullable().optional(), enabled }),
} as const;

/** All, or the one with this name. */
function selected<T>(byName: ReadonlyMap<string, T> | undefined, name: string | undefined): T[] {
  if (name === undefined) return [...(byName?.values() ?? [])];
  const found = byName?.get(name);
  return found === undefined ? [] : [found];
}

/** By name, the source of those that were changed at run time. */
function changedSources(state: State, section: Section): ReadonlyMap<string, Pick<z.output<typeof regionSchema>, 'source' | 'changed_at'>> {
  return new Map(activeChanges(state.runtimeChanges)[section].map(({ name, at }) => [name, { source: 'api', changed_at: formatTime(at) }]));
}

function domainsOf(state: State, name?: string): z.output<typeof domainSchema>[] {
  const changed = changedSources(state, 'domains');
  return selected(state.configuration?.domains, name).map((domain) => ({
    ...domain,
    source: state.discovered.has(domain.name) ? 'agent' : 'file',
    ...changed.get(domain.name),
  }));
}

function regionsOf(state: State, name?: string): z.output<typeof regionSchema>[] {
  const changed = changedSources(state, 'regions');
  return selected(state.configuration?.regions, name).map((region) => ({
    ...withoutServers(region),
    source: 'file',
    ...changed.get(region.name),
  }));
}

function unlistedChanges({ runtimeChanges }: State, section: Section): Pick<ResponseOf<typeof listRegions>, 'removed' | 'suspended'> {
  return {
    removed: activeChanges(runtimeChanges)[section].flatMap(({ name, settings }) => (settings === null ? [name] : [])),
    suspended: suspendedChanges(runtimeChanges)[section].map(({ name, suspended: reason = '' }) => ({ name, reason })),
  };
}

export function domainAndRegionRoutes(api: Api, context: OverwatchContext): void {
  domainRoutes(api, context);
  regionRoutes(api, context);
  serve(api, exportConfiguration, async (request) => {
    const { changed, at } = request.query;
    const exported = await (at === undefined
      ? runInSlices(context.host.time, exportedConfiguration(context.engine.state, changed))
      : context.history(identityOf(request), request.socket, (past) => past.configuration(readMoment(at, context), changed)));
    // With `apply --prune`, an empty file would remove everything.
    if (exported === undefined) throw new ApiError('request-invalid', `this node had no configuration at ${at}`, 'request a later moment');
    const { regions, domains, dns, omitted } = exported;
    return { regions: [...regions], domains: [...domains], dns, omitted: [...omitted] };
  });
}

function domainRoutes(api: Api, context: OverwatchContext): void {
  const { state } = context.engine;
  serve(api, listDomains, () => {
    const domains = domainsOf(state);
    return { domains, ...unlistedChanges(state, 'domains'), total: domains.length, generated_at: context.generatedAt() };
  });
  serve(api, getDomain, ({ params: { name } }) => {
    const [domain] = domainsOf(state, name);
    if (domain !== undefined) return { domain };
    throw rejectionError(unknownService(state, name));
  });

  const send = changeSender(context, 'domain', (name): Omit<z.output<typeof changedDomain>, 'repeated'> | undefined => {
    const [domain] = domainsOf(state, name);
    return domain && { domain };
  });
  const body = bodies.domain;
  serve(api, { ...addDomain, body: body.extend(domainPath.shape) }, (request, reply) => {
    const { name, ...settings } = request.body;
    return send(request, reply, name, { action: 'add', settings: settingsIn(settings) });
  });
  serve(api, { ...replaceDomain, body }, (request, reply) =>
    send(request, reply, request.params.name, { action: 'replace', settings: settingsIn(request.body) }),
  );
  serve(api, { ...updateDomain, body }, (request, reply) =>
    send(request, reply, request.params.name, { action: 'update', settings: settingsIn(request.body) }),
  );
  serve(api, removeDomain, (request, reply) => send(request, reply, request.params.name, { action: 'remove' }));
  serve(api, resetDomain, (request, reply) => send(request, reply, request.params.name, { action: 'reset' }));
}

function regionRoutes(api: Api, context: OverwatchContext): void {
  const { state } = context.engine;
  serve(api, listRegions, () => {
    const listed = new Set(listedRegions(state));
    const regions = regionsOf(state).filter(({ name }) => listed.has(name));
    return { regions, ...unlistedChanges(state, 'regions'), total: regions.length, generated_at: context.generatedAt() };
  });
  serve(api, getRegion, ({ params: { name } }) => {
    const [region] = regionsOf(state, name);
    if (region !== undefined) return { region };
    throw new ApiError('unknown-region', `there is no region named ${name}`, 'GET /api/v1/regions lists the regions');
  });

  const send = changeSender(context, 'region', (name): Omit<z.output<typeof changedRegion>, 'repeated'> | undefined => {
    const [region] = regionsOf(state, name);
    const warnings = warningsOf(context, name);
    return region && { region, ...(warnings.length > 0 && { warnings: [...warnings] }) };
  });
  const body = bodies.region;
  serve(api, { ...addRegion, body: body.extend(regionPath.shape) }, (request, reply) => {
    const { name, ...settings } = request.body;
    return send(request, reply, name, { action: 'add', settings: settingsIn(settings) });
  });
  serve(api, { ...replaceRegion, body }, (request, reply) =>
    send(request, reply, request.params.name, { action: 'replace', settings: settingsIn(request.body) }),
  );
  serve(api, { ...updateRegion, body }, (request, reply) =>
    send(request, reply, request.params.name, { action: 'update', settings: settingsIn(request.body) }),
  );
  serve(api, removeRegion, (request, reply) => send(request, reply, request.params.name, { action: 'remove' }));
  serve(api, resetRegion, (request, reply) => send(request, reply, request.params.name, { action: 'reset' }));
}

type SendChange<T> = (
  request: ChangeRequest,
  reply: FastifyReply,
  name: string,
  change: ChangeAtRunTime['change'],
) => Promise<T | z.output<typeof dryRunSchema> | undefined>;

/** Its result is the changed domain or region, or the effect of a dry run. `shown`: undefined if it does not exist. */
function changeSender<T extends object>(
  context: OverwatchContext,
  subject: Subject,
  shown: (name: string) => T | undefined,
): SendChange<T & { repeated: boolean }> {
  return async (request, reply, name, written) => {
    const { query, headers } = request;
    const identity = identityOf(request);
    const { settings, withSecrets } = prepareHeaders(context, { section: subject, name }, 'settings' in written ? written.settings : {});
    const change = 'settings' in written ? { ...written, settings } : written;
    const command = { kind: 'changeAtRunTime', subject, name, change, force: query.force } as const;
    const envelope = commandEnvelope(identity, headers['idempotency-key'], command);
    if (query.dry_run) return withSecrets(() => executeDryRun(context, envelope));
    const { repeated, change: shared } = await withSecrets(() => executeChange(context, request, envelope));
    if (query.force) context.logger.warn({ actor: identity.actor, command, reason: query.reason }, 'command executed with force');
    const found = change.action === 'remove' ? undefined : shown(name);
    if (found === undefined) return withStatus(reply, 204, undefined);
    return withStatus(reply, change.action === 'add' ? 201 : 200, { ...found, repeated, change: shared });
  };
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

/** Without the fields of the original, which have another name or no effect. */
function settingsIn({ enabled: _always, routing_policy: algorithm, ...settings }: Readonly<Record<string, unknown>>) {
  return { ...settings, ...(algorithm !== undefined && { routing_algorithm: algorithm }) };
}
