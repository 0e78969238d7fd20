/** The publishers of an overwatch: their status, and the records that they would change. */
import { z } from 'zod';
import type { Api } from '../../../api/http/server.ts';
import { noQuery, operatorAccess, routeSchema, viewerAccess } from '../../../api/http/shapes.ts';
import { family } from '../../../history/answer-shapes.ts';
import { publisherStates } from '../../../outputs/publishers/publisher-status.ts';
import type { Reconciler } from '../../../outputs/publishers/records/reconciler.ts';
import type { RecordPublishers } from './record-publishers.ts';

const problems = z.array(z.strictObject({ message: z.string(), remedy: z.string() }));

const statusAnswer = z.strictObject({
  publishers: z.array(
    z.strictObject({
      name: z.string(),
      state: z.enum(publisherStates).describe('`standby`: another node writes. `starting`: waits for the first health checks.'),
      summary: z.string(),
      problems,
    }),
  ),
});

const addresses = z.array(z.string());
const zoneSchema = z.strictObject({
  name: z.string(),
  changes: z.array(z.strictObject({ name: z.string(), type: family, before: addresses, after: addresses })),
  problems,
  error: z.string().nullable().describe('Why the records could not be compared.'),
});
const changesAnswer = z.strictObject({ publishers: z.array(zoneSchema) });

export function publisherRoutes(api: Api, publishers: Pick<RecordPublishers, 'status' | 'reconcilers'>): void {
  const publishersRoute = routeSchema('List publishers with their status', noQuery, statusAnswer);
  api.get('/publishers', { config: viewerAccess, schema: publishersRoute }, () => ({
    publishers: publishers.status().map((status) => ({ ...status, problems: [...status.problems] })),
  }));

  // Each comparison uses requests of the limit that writes need too, so simultaneous ones are joined.
  let comparing: Promise<z.output<typeof changesAnswer>> | undefined;
  const changesSchema = routeSchema('Compare published records now, without changing them', noQuery, changesAnswer);
  api.get('/publishers/changes', { config: operatorAccess, schema: changesSchema }, () => {
    comparing ??= Promise.all(publishers.reconcilers().map(compared))
      .then((zones) => ({ publishers: zones }))
      .finally(() => {
        comparing = undefined;
      });
    return comparing;
  });
}

async function compared(reconciler: Pick<Reconciler, 'status' | 'compare'>): Promise<z.output<typeof zoneSchema>> {
  const { name } = reconciler.status();
  try {
    const plan = await reconciler.compare();
    if (plan === undefined) return { name, changes: [], problems: [], error: 'the first health checks have not finished' };
    const changes = plan.changes.map(({ name: record, type, before, after }) => ({
      name: record,
      type,
      before: [...(before?.values ?? [])],
      after: [...(after?.values ?? [])],
    }));
    return { name, changes, problems: plan.problems.map(({ message, remedy }) => ({ message, remedy })), error: null };
  } catch (error) {
    return { name, changes: [], problems: [], error: (error as Error).message };
  }
}
