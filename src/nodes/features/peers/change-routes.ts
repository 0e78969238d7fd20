/** The changes of operators on all overwatches: who changed what, where and why; where a change applies; and its undo. */

import { commandEnvelope, executeChange, executeDryRun } from '../../../api/execute-command.ts';
import { identityOf } from '../../../api/http/authentication.ts';
import { ApiError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { changesOfFiles, encodeChange, requestedChanges } from '../../../api/listed-changes.ts';
import { inOrder, readTime } from '../../../api/moment-parameter.ts';
import { getChange, listChanges, undoChange } from '../../../api/operations/peers/changes.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import { statusesOf } from '../../../cluster/peers/change-status.ts';
import type { ChangeStatus } from '../../../cluster/peers/intent-protocol.ts';
import { encodeFileChange } from '../../../history/changed-values/file-changes.ts';
import { conflictsIn } from '../../../projections/intent/assertions.ts';
import { allEntries, changesOf, isRequested } from '../../../projections/intent/intent.ts';
import { guardRemoval } from '../configuration/zone-routes.ts';

export function changeRoutes(api: Api, context: RouteContext): void {
  const { engine, sharing, generatedAt } = context;
  const { state } = engine;

  serve(api, listChanges, ({ query: { since, until, ...selection } }) => {
    const from = since === undefined ? 0 : readTime(since, context);
    const to = until === undefined ? Infinity : readTime(until, context, 'end');
    inOrder({ at: from }, { at: to });
    const newestFirst = (listed: ReturnType<typeof requestedChanges>) =>
      listed.map(({ position: _position, ...change }) => change).reverse();
    return {
      changes: newestFirst(requestedChanges(context, { ...selection, from, to })),
      file_changes: newestFirst(changesOfFiles(state, { ...selection, from, to })),
      generated_at: generatedAt(),
    };
  });

  serve(api, getChange, async ({ params: { id } }) => {
    const ofFile = state.fileChanges.find((each) => each.id === id);
    if (ofFile !== undefined) {
      const { position: _position, ...encoded } = encodeFileChange(state, ofFile);
      return { ...encoded, overwatches: [{ node: encoded.node, status: encoded.status, reason: encoded.status_reason }] };
    }
    const [stored] = changesOf([...allEntries(state.intent)].filter((entry) => entry.change.id === id && isRequested(entry)));
    const listed = state.history.changes.find((each) => each.id === id);
    const change = stored ?? listed;
    if (change === undefined) throw new ApiError('unknown-change', `there is no change ${id}`, 'GET /api/v1/changes lists the changes');
    const { count = change.entries.length, position: _position, ...sent } = { ...listed, ...change };
    const overwatches = (await sharing?.confirm(sent)) ?? [];
    const { status, reason } = overwatches[0] ?? (statusesOf(state, [sent])[0] as ChangeStatus);
    // This node lists itself as missing only while it publishes a change that applies.
    const here: ChangeStatus = status === 'missing' ? { status: 'applied' } : { status, reason };
    return {
      ...encodeChange(context, { ...sent, count }, here, conflictsIn(state)),
      overwatches: [...overwatches],
    };
  });

  serve(api, undoChange, async (request) => {
    const { params, query, headers } = request;
    const identity = identityOf(request);
    const command = { kind: 'undoChange', id: params.id, authority: identity.authority, force: query.force } as const;
    const envelope = commandEnvelope(identity, headers['idempotency-key'], command);
    for (const { name, change, value } of [...(state.intent.get('zone')?.values() ?? [])].flat()) {
      if (change.id !== params.id) continue;
      if (identity.role !== 'admin')
        throw new ApiError('role-insufficient', `change ${params.id} adds or removes a zone`, 'use a token with the role admin');
      if (value !== null) await guardRemoval(context, envelope, name, query.force);
    }
    if (query.dry_run) return executeDryRun(context, envelope);
    const { repeated, change } = await executeChange(context, request, envelope);
    return { repeated, change };
  });
}
