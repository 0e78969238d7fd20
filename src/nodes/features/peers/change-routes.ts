/** The changes of operators on all overwatches: who changed what, where and why; where a change applies; and its undo. */
import { z } from 'zod';
import {
  changeFields,
  commandEnvelope,
  confirmationsSchema,
  dryRunSchema,
  executeChange,
  executeDryRun,
  guardedCommand,
} from '../../../api/execute-command.ts';
import { identityOf } from '../../../api/http/authentication.ts';
import { ApiError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { formatDeadline, noQuery, operatorAccess, responses, routeSchema, viewerAccess } from '../../../api/http/shapes.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { formatTime } from '../../../base/format-time.ts';
import { isoTime } from '../../../base/values/scalars.ts';
import { statusesOf } from '../../../cluster/peers/change-status.ts';
import { type ChangeStatus, changeStatus } from '../../../cluster/peers/intent-protocol.ts';
import { type Configured, settingsWith } from '../../../commands/intent/intent-values.ts';
import { actor } from '../../../events/event.ts';
import type { IntentChange, IntentEntry } from '../../../events/intent/intent.ts';
import {
  allEntries,
  changesOf,
  entriesOf,
  isRequested,
  isShared,
  type ListedChange,
  wholeEntry,
} from '../../../projections/intent/intent.ts';
import { fileDigestOf, settingsIn, withoutFileSecrets } from '../../../projections/intent/intent-subjects.ts';
import type { State } from '../../../projections/state.ts';

const entrySchema = z.strictObject({
  section: z.string().describe('The kind of subject, such as `override`, `server` or `domain`.'),
  name: z.string(),
  setting: z.string().optional().describe('Omitted: the whole subject.'),
  value: z.unknown().describe('null: ended, or as in the configuration file.'),
  previous: z.unknown().optional().describe('The value that an undo restores. Omitted: the change is final.'),
  configured: z.unknown().optional().describe('What null stands for: the value without this entry. Omitted: none, or unknown.'),
  expires_at: isoTime.optional(),
});

const changeSchema = z.strictObject({
  id: z.string(),
  node: z.string().describe('The overwatch that accepted it.'),
  at: isoTime,
  actor: actor.optional(),
  reason: z.string().optional(),
  undoes: z.string().optional(),
  only_this_node: z.boolean(),
  status: changeStatus.shape.status.describe('On this node. `replaced`: by a later or concurrent change, or the configuration file.'),
  status_reason: z.string().optional(),
  entries: z.array(entrySchema).describe('In a list, only the first five.'),
  entry_count: z.int(),
});

const listQuery = z.strictObject({
  limit: z.coerce.number().int().min(1).max(1_000).default(50).describe('A node lists the newest 1,000 changes.'),
});
const params = z.strictObject({ id: z.string().regex(/^[0-9a-f]{12}$/, 'expected the 12 hex digits of a change') });

/** Each listed change with all its entries that have not been replaced, else with those of the list. */
function completed({ intent }: State, changes: readonly ListedChange[]): readonly ListedChange[] {
  const large = new Set(changes.flatMap(({ id, count, entries }) => (count > entries.length ? [id] : [])));
  const current =
    large.size === 0 ? [] : changesOf([...allEntries(intent)].filter((entry) => large.has(entry.change.id) && isRequested(entry)));
  return changes.map((change) => ({ ...change, entries: current.find(({ id }) => id === change.id)?.entries ?? change.entries }));
}

/** In the form of the entry's value. Unknown if the file or the whole subject has changed since. */
function configuredValue({ intent, configuration: { file } }: Configured, entry: IntentEntry, version: string): unknown {
  const { setting, file: digest } = entry;
  if (digest !== undefined && digest !== fileDigestOf(file, entry)) return undefined;
  const ofFile = settingsIn(file, entry);
  if (setting === undefined) return ofFile && { settings: withoutFileSecrets(ofFile) };
  const whole = wholeEntry(entriesOf(intent, entry));
  if (whole !== undefined && whole.change.version > version) return undefined;
  const settings = settingsWith(whole === undefined ? [] : [whole], ofFile);
  return settings && { to: setting.split('.').reduce<unknown>((outer, name) => Object(outer)[name], withoutFileSecrets(settings)) };
}

export function changeRoutes(api: Api, context: RouteContext): void {
  const { engine, clock, sharing, generatedAt } = context;
  const { state } = engine;

  function encodeEntry(entry: IntentEntry, version: string): z.output<typeof entrySchema> {
    const { section, name, setting, value, previous, until } = entry;
    return {
      section,
      name,
      setting,
      value,
      previous: previous?.value,
      configured: value === null || previous?.value === null ? configuredValue(state as Configured, entry, version) : undefined,
      expires_at: until === undefined ? until : formatDeadline(clock, until),
    };
  }

  function encodeChange(change: IntentChange & Pick<ListedChange, 'count'>, here: ChangeStatus | undefined): z.output<typeof changeSchema> {
    const { id, node, at, actor: by, reason, undoes, entries, count } = change;
    return {
      id,
      node,
      at: formatTime(at),
      actor: by,
      reason,
      undoes,
      only_this_node: !entries.every(isShared),
      status: here?.status ?? 'replaced',
      status_reason: here?.reason,
      entries: entries.map((entry) => encodeEntry(entry, change.version)),
      entry_count: count,
    };
  }

  const listAnswer = z.strictObject({ changes: z.array(changeSchema).describe('Newest first.'), generated_at: isoTime });
  api.get(
    '/changes',
    { config: viewerAccess, schema: routeSchema('List the changes of operators', listQuery, listAnswer) },
    ({ query }) => {
      const changes = state.history.changes.slice(-query.limit).reverse();
      const statuses = statusesOf(state, completed(state, changes));
      return { changes: changes.map((change, index) => encodeChange(change, statuses[index])), generated_at: generatedAt() };
    },
  );

  const answer = changeSchema.extend({ overwatches: confirmationsSchema });
  const oneSchema = {
    summary: 'Get a change, and ask each peer whether it applies',
    params,
    querystring: noQuery,
    response: responses(answer),
  };
  api.get('/changes/:id', { config: { ...viewerAccess, takesTurns: true }, schema: oneSchema }, async ({ params: { id } }) => {
    const [stored] = changesOf([...allEntries(state.intent)].filter((entry) => entry.change.id === id && isRequested(entry)));
    const listed = state.history.changes.find((each) => each.id === id);
    const change = stored ?? listed;
    if (change === undefined) throw new ApiError('unknown-change', `there is no change ${id}`, 'GET /api/v1/changes lists the changes');
    const { count = change.entries.length, position: _position, ...sent } = { ...listed, ...change };
    const overwatches = (await sharing?.confirm(sent)) ?? [];
    return { ...encodeChange({ ...sent, count }, statusesOf(state, [sent])[0]), overwatches: [...overwatches] };
  });

  const undone = z.strictObject({ repeated: z.boolean().describe('Whether the request was executed before.'), ...changeFields });
  const undoSchema = { summary: 'Undo a change', params, ...guardedCommand, response: responses(z.union([undone, dryRunSchema])) };
  api.post('/changes/:id/undo', { config: operatorAccess, schema: undoSchema }, async (request) => {
    const { params, query, headers } = request;
    const identity = identityOf(request);
    const command = { kind: 'undoChange', id: params.id, authority: identity.authority, force: query.force } as const;
    const envelope = commandEnvelope(identity, headers['idempotency-key'], command);
    if (query.dry_run) return executeDryRun(engine, envelope);
    const { repeated, change } = await executeChange(context, request, envelope);
    return { repeated, change };
  });
}
