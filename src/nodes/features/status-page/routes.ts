/** The routes that show and switch the status page. */
import type { z } from 'zod';
import { executeChange, executeDryRun, requestEnvelope } from '../../../api/execute-command.ts';
import { getStatusPage, type servedPage, setStatusPage } from '../../../api/operations/configuration/status-page.ts';
import type { Routes } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import { defaultPage, publicNamesOf, sharedPageOf } from '../../../projections/intent/status-page.ts';

const namesMax = 20;

function exposureOf(names: readonly string[]): string {
  const howToAdd = 'Add a name with "opengslb names set NAME public=true".';
  if (names.length === 0) return `No name is public, so the page shows no status. ${howToAdd}`;
  const listed = `${names.slice(0, namesMax).join(', ')}${names.length > namesMax ? ` and ${names.length - namesMax} more` : ''}`;
  return `While the page is on, everyone can read its title, and the status and the last 90 days of ${listed}. It shows no other name, and no address, host or error. ${howToAdd}`;
}

export function statusPageRoutes(listServed: () => Promise<z.output<typeof servedPage>[]>): Routes {
  return (api, context) => {
    const { state } = context.engine;
    serve(api, getStatusPage, async () => {
      const [overwatches, names] = [await listServed(), publicNamesOf(state)];
      return { ...(sharedPageOf(state.intent) ?? defaultPage), names, exposure: exposureOf(names), overwatches };
    });
    serve(api, setStatusPage, async (request) => {
      const envelope = requestEnvelope(request, { kind: 'setStatusPage', ...request.body });
      if (request.query.dry_run) return { ...(await executeDryRun(context, envelope)), exposure: exposureOf(publicNamesOf(state)) };
      const { repeated, change } = await executeChange(context, request, envelope);
      return { repeated, change };
    });
  };
}
