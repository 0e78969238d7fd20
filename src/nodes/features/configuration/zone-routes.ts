/** Adds and removes zones on all overwatches. */

import { executeChange, executeDryRun, requestEnvelope } from '../../../api/execute-command.ts';
import { ApiError, rejectionError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { addZone, removeZone } from '../../../api/operations/zones.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import { type CommandEnvelope, isRejection, type Rejection } from '../../../commands/command.ts';
import { ownZoneReader } from '../../../dns/delegation/own-zones.ts';
import { delegationRecords } from '../../../dns/delegation/record-texts.ts';
import { removalOf } from '../../../dns/delegation/withdrawals.ts';
import { providerZoneFor, providerZoneOf } from '../../../projections/configuration/provider-zone.ts';

const isAtProvider = ({ engine }: RouteContext): boolean => providerZoneOf(engine.state.configuration?.configuration) !== undefined;

function warningsOf(checked: readonly string[] | Rejection): string[] {
  if (isRejection(checked)) throw rejectionError(checked);
  return [...checked];
}

/** Returns warnings. Throws unless the overwatch can change a zone that is new at its provider. */
async function tryAtProvider(context: RouteContext, envelope: CommandEnvelope, zone: string, isDryRun: boolean): Promise<string[]> {
  const present = providerZoneFor(context.engine.state.configuration?.configuration, zone);
  if (context.providerChecks === undefined || !isAtProvider(context) || present?.settings.zone === zone) return [];
  // The trial writes a record, so the rules of the command come first.
  await executeDryRun(context, envelope);
  return warningsOf(await context.providerChecks.tryZone(zone, isDryRun));
}

/** Returns warnings. Throws if the guard of delegations rejects the removal, or if the provider still has records of the overwatches. */
export async function guardRemoval(context: RouteContext, envelope: CommandEnvelope, zone: string, force: boolean): Promise<string[]> {
  const { host, engine, providerChecks } = context;
  const { state } = engine;
  if (providerChecks !== undefined && isAtProvider(context)) {
    if (!state.configuration?.zones.has(zone)) return [];
    // A zone that still has names is rejected at once.
    await executeDryRun(context, envelope);
    return warningsOf(await providerChecks.awaitRelease(zone, force));
  }
  const found = await removalOf(host, state, zone);
  if (found?.isGuarded && !force)
    throw new ApiError('configuration-inconsistent', found.message, `${found.remedy}; or use force with a reason`);
  return found === undefined ? [] : [found.message];
}

export function zoneRoutes(api: Api, context: RouteContext): void {
  const { state } = context.engine;

  serve(api, addZone, async (request) => {
    const { params, query } = request;
    const { zone } = params;
    const envelope = requestEnvelope(request, {
      kind: 'setZone',
      zone,
      isServed: true,
      ...(query.shared_nameservers && { sharesNameservers: true }),
      force: query.force,
    });
    const warnings = await tryAtProvider(context, envelope, zone, query.dry_run);
    if (query.dry_run) return executeDryRun(context, envelope);
    const { repeated, change } = await executeChange(context, request, envelope);
    if (isAtProvider(context)) return { repeated, change, signed: false, waits_for_key: false, parent_records: [], warnings };
    const added = ownZoneReader(context.host.network, state)(zone);
    const { nameservers, inside, isSigned } = added;
    return {
      repeated,
      change,
      signed: isSigned,
      waits_for_key: isSigned && !state.keys.has(zone),
      parent_records: inside === undefined ? [...delegationRecords(added, nameservers)] : [],
    };
  });

  serve(api, removeZone, async (request) => {
    const { params, query } = request;
    const { zone } = params;
    const envelope = requestEnvelope(request, { kind: 'setZone', zone, isServed: false, force: query.force });
    const warnings = await guardRemoval(context, envelope, zone, query.force);
    if (query.dry_run) return executeDryRun(context, envelope);
    const { repeated, change } = await executeChange(context, request, envelope);
    return { repeated, change, warnings };
  });
}
