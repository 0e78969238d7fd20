/** The route that adds a name with its servers and its health check. */

import { prepareHeaders } from '../../../api/check-headers.ts';
import { executeChange, executeDryRun, requestEnvelope } from '../../../api/execute-command.ts';
import { ApiError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { addName, type NameUrl } from '../../../api/operations/configuration/names.ts';
import type { OverwatchContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import { encodeZoneWarnings } from '../../../api/zone-warnings.ts';
import { isStrictCheckType } from '../../../base/values/check-types.ts';
import { inRequest } from '../../../base/values/schema-message.ts';
import type { Configured } from '../../../commands/intent/intent-values.ts';
import { namesToTake } from '../../../commands/names/handover-entries.ts';
import { nameWarnings, nextStep } from '../../../commands/names/name-advice.ts';
import type { AddName, ProviderLookup } from '../../../commands/names/name-commands.ts';
import { isPing, withHostAddresses } from '../../../commands/names/placed-servers.ts';
import { obstacleWarnings } from '../../../commands/names/provider-warnings.ts';
import { unusedSettingsOf } from '../../../commands/settings/values/unused-check-settings.ts';
import { lookUpNames } from '../../../inputs/dns-names/name-trial.ts';
import { hasSecretName } from '../../../inputs/secrets/text-secrets.ts';
import type { AnyCheck } from '../../../projections/health/check-parts.ts';
import { domainCheckOf } from '../../../projections/health/check-settings.ts';
import { isDnsName } from '../../../projections/hosts/host-labels.ts';
import { hostsOf } from '../../../projections/hosts/hosts.ts';
import type { Settings } from '../../../projections/intent/intent-subjects.ts';
import type { State } from '../../../projections/state.ts';
import { checkWithoutSecrets } from '../servers/check-schemas.ts';
import { domainChanges } from './routes.ts';

const storedSecret = 'every viewer can read the path of the check: if it has a secret, replace that, and use the configuration file';

export function nameRoute(api: Api, context: OverwatchContext): void {
  serve(api, { ...addName, body: addName.body.extend({ settings: domainChanges.optional() }) }, async (request) => {
    const { url, servers, settings: written = {} } = request.body;
    const { service, port } = url;
    const { settings, withSecrets } = prepareHeaders(context, { section: 'domain', name: service }, written as Settings);
    const hosts = hostsOf(context.engine.state);
    const dnsNames = servers.flatMap((group) => withHostAddresses(group, hosts).addresses.map(({ address }) => address)).filter(isDnsName);
    const unused = unusedSettingWarnings(settings, url, context.engine.state);
    const command: AddName = {
      kind: 'addName',
      service,
      ...(port !== undefined && { port }),
      servers,
      settings: withCheck(settings, url),
      force: request.query.force,
    };
    // A token that may not send the command causes no lookup.
    const permitted = requestEnvelope(request, command);
    const state = context.engine.state as Configured;
    const untaken = namesToTake(command, state);
    const [lookups, atProvider, ofPeers = []] = await Promise.all([
      lookUpNames(context.host, state, dnsNames),
      untaken.length === 0 ? undefined : context.lookUpAtProvider?.(untaken),
      isPing(command.settings) && !request.query.dry_run ? context.peersWithoutPing?.() : undefined,
    ]);
    const envelope = { ...permitted, command: { ...(permitted.command as AddName), lookups, ...(atProvider && { atProvider }) } };
    const obstacles = obstacleWarnings(envelope.command, state);
    const present = presentRecords(atProvider);
    if (request.query.dry_run) {
      const dryRun = await withSecrets(() => executeDryRun(context, envelope));
      const listed = [...(encodeZoneWarnings(obstacles).zone_warnings ?? []), ...(dryRun.zone_warnings ?? [])];
      return { ...dryRun, ...(listed.length > 0 && { zone_warnings: listed }), ...present };
    }
    const { repeated, change } = await withSecrets(() => executeChange(context, request, envelope));
    const hasPeers = Boolean(context.sharing?.peers?.().length);
    const warnings = [
      ...obstacles.map(({ message, remedy }) => `${message}; ${remedy}`),
      ...ofPeers.map(({ peer, error }) => `${peer} cannot ping, so it cannot check these servers itself. On ${peer}, ${error}`),
      ...unused,
      ...(hasSecretName(command.settings.health_check?.path ?? '') ? [storedSecret] : []),
      ...nameWarnings(command, state),
    ];
    return { name: service, warnings, ...present, next_step: nextStep(service, hasPeers, state), repeated, change };
  });
}

function presentRecords(lookup: ProviderLookup | undefined) {
  if (lookup === undefined || lookup.failure !== undefined) return {};
  return { present_records: [...lookup.names].flatMap(([name, { records }]) => records.map((record) => ({ name, ...record }))) };
}

/** Throws for a strict type of check. */
function unusedSettingWarnings(
  { health_check: stated }: Settings,
  { service, check }: NameUrl,
  { configuration }: State,
): readonly string[] {
  const wanted = { type: check?.type ?? domainCheckOf(configuration, service)?.type, ...stated } as AnyCheck;
  const texts = unusedSettingsOf(wanted).map((setting) => `health_check.${setting} has no effect on a check of type ${wanted.type}`);
  if (texts.length > 0 && isStrictCheckType(wanted.type)) throw new ApiError('request-invalid', texts.join('; '), 'leave the setting out');
  return texts;
}

/** Null removes what an earlier URL has set. */
const ofEarlierUrl = { path: null, host: null, grpc_service: null, query_name: null, query_type: null, expected_records: null };

function withCheck(settings: Settings, { service, check }: NameUrl): Settings {
  if (check === undefined) return settings;
  const [issue] = checkWithoutSecrets.safeParse(check, inRequest).error?.issues ?? [];
  if (issue !== undefined) throw new ApiError('request-invalid', `url: ${issue.message}`, 'use another URL for the health check');
  const complete = { ...ofEarlierUrl, ...check, ...settings.health_check };
  if (complete.host?.startsWith('*')) {
    const remedy = `add the setting health_check.host with a name that the servers know, such as ${service.replace('*', 'www')}`;
    throw new ApiError('request-invalid', 'url: a health check cannot request a wildcard', remedy);
  }
  return { ...settings, health_check: complete } as Settings;
}
