/** The routes that list hosts and change them. Their drains are in `traffic-moves/host-routes.ts`. */

import type { FastifyRequest } from 'fastify';
import { executeChange, executeDryRun, executeOrDryRun, requestEnvelope } from '../../../api/execute-command.ts';
import { ApiError } from '../../../api/http/errors.ts';
import { useHostNames } from '../../../api/http/host-names.ts';
import type { Api } from '../../../api/http/server.ts';
import { listHosts } from '../../../api/operations/configuration/host-list.ts';
import { removeHost, replaceHost, setHost } from '../../../api/operations/configuration/hosts.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import { isRejection } from '../../../commands/command.ts';
import type { ChangeHost } from '../../../commands/hosts/host-commands.ts';
import { remainingSteps } from '../../../commands/hosts/remaining-steps.ts';
import { renumberingOf } from '../../../commands/hosts/renumbering.ts';
import type { Configured } from '../../../commands/intent/intent-values.ts';
import { runInSlices } from '../../../platform/run-in-slices.ts';
import { listedHosts } from '../../../projections/hosts/listed-hosts.ts';

export function hostRoutes(api: Api, context: RouteContext): void {
  const state = context.engine.state as Configured;
  useHostNames(api, state);

  async function renumber(request: FastifyRequest, command: ChangeHost, isDryRun: boolean) {
    if (context.isUnconfirmed?.()) {
      const error = 'this overwatch has lost data, so it may not know all servers and records of the host';
      const remedy = 'use another overwatch, or wait for a peer; only if all are lost for good, run "opengslb peers begin-alone"';
      throw new ApiError('not-available', error, remedy);
    }
    const envelope = requestEnvelope(request, command);
    const zones = await context.providerZones?.('all');
    // The old addresses are known only before the change. A repeated command may find no host, and still has its result.
    const found = renumberingOf(command, state);
    const described = isRejection(found)
      ? { host: command.host, addresses: [], steps: [] }
      : { host: found.host.name, addresses: [...found.changes], steps: [...remainingSteps(found, command.isNewMachine, state, zones)] };
    if (isDryRun) return { ...(await executeDryRun(context, envelope)), ...described };
    const { repeated, change } = await executeChange(context, request, envelope);
    return { ...described, repeated, change };
  }

  serve(api, listHosts, async ({ query }) => {
    const hosts = await runInSlices(context.host.time, listedHosts(state, !query.brief));
    return { hosts, generated_at: context.generatedAt() };
  });

  serve(api, setHost, (request) => {
    const { params, query, body } = request;
    return renumber(request, { kind: 'changeHost', ...params, to: body.addresses, isNewMachine: false, force: query.force }, query.dry_run);
  });

  serve(api, replaceHost, (request) => {
    const { params, query, body } = request;
    return renumber(request, { kind: 'changeHost', ...params, to: body.with, isNewMachine: true, force: query.force }, query.dry_run);
  });

  serve(api, removeHost, (request) =>
    executeOrDryRun(context, request, { kind: 'removeHost', ...request.params, force: request.query.force }),
  );
}
