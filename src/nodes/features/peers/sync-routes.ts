/** For `opengslb sync`: the intent of this node, and the same as commands for the release 075815ea. */
import { z } from 'zod';
import { identityOf } from '../../../api/http/authentication.ts';
import { rejectionError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { adminAccess, noQuery, responses, routeSchema, viewerAccess } from '../../../api/http/shapes.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { statusesOf } from '../../../cluster/peers/change-status.ts';
import type { Exchange } from '../../../cluster/peers/exchange.ts';
import { exchangeLimits, fromWire, toWire } from '../../../cluster/peers/intent-protocol.ts';
import type { OutdatedPeers } from '../../../cluster/peers/outdated-peers.ts';
import { isRejection } from '../../../commands/command.ts';
import { keyReused } from '../../../commands/decide.ts';
import { commandsAfter } from '../../../commands/intent/changes-as-commands.ts';
import { effectsOf, subjectsOf } from '../../../commands/intent/intent-effects.ts';
import type { Configured } from '../../../commands/intent/intent-values.ts';
import { unsharedChanges } from '../../../commands/intent/unshared-state.ts';
import { changeSchema, type IntentChange } from '../../../events/intent/intent.ts';
import { operatorCommand } from '../../../events/intent/operator-events.ts';
import { runInSlices } from '../../../platform/run-in-slices.ts';
import { allEntries, changesOf, type Section } from '../../../projections/intent/intent.ts';

const listQuery = z.strictObject({
  after: z
    .string()
    .regex(/^\d{1,15}$/, 'expected a position')
    .transform(Number)
    .optional()
    .describe('Only commands after this position.'),
});

/** Without the schemas of each event, which normalize their input. */
const executedCommand = operatorCommand.extend({
  events: z.array(z.strictObject({ type: z.string(), data: z.record(z.string(), z.unknown()) })),
});

const listAnswer = z.strictObject({
  commands: z.array(executedCommand).describe('Oldest first.'),
  position: z.int().describe('`after` for the next request.'),
  complete: z.boolean().describe('Whether there are no later commands yet.'),
});

const repeatAnswer = z.strictObject({
  events: z.int().describe('Number of events that resulted. 0: nothing changed.'),
  repeated: z.boolean().describe('Whether the node had executed the command before.'),
});

/** Members and secrets are for peers only. */
const sections: readonly string[] = [
  'override',
  'cordon',
  'drain',
  'shift',
  'shift-abort',
  'revocation',
  'network',
  'server',
  'domain',
  'region',
  'record',
] satisfies Section[];

const change = changeSchema(z.int().describe('Milliseconds from now.'));
const changes = z.array(change.extend({ entries: z.array(change.shape.entries.element.extend({ section: z.enum(sections) })) }));

const intentAnswer = z.strictObject({
  changes: z.array(change).describe('With the entries that won.'),
  unshared: z.array(change).describe('What was changed with an earlier release, and has no entry.'),
  suspended: z.record(z.string(), z.string()).describe('By section and name, why an entry does not apply here.'),
});

export function syncRoutes(
  api: Api,
  { engine, log, clock }: RouteContext,
  { exchange, outdated }: { readonly exchange: Exchange; readonly outdated: OutdatedPeers },
): void {
  const state = engine.state as Configured;

  /** Returns the number of effects. */
  async function merge(from: string, merged: readonly IntentChange[]): Promise<number> {
    const outcome = await outdated.merge(from, merged);
    if (isRejection(outcome)) throw rejectionError(outcome);
    return Math.max(0, outcome.events.length - 1);
  }

  const commandsRoute = routeSchema("List operators' commands of the last 24 hours", listQuery, listAnswer);
  api.get('/commands', { config: viewerAccess, schema: commandsRoute }, ({ query }) =>
    commandsAfter(state, query.after ?? 0, clock.now(), true),
  );

  const schema = {
    summary: 'Repeat a command that this node missed',
    querystring: noQuery,
    body: operatorCommand,
    response: responses(repeatAnswer),
  };
  api.post('/commands', { config: adminAccess, schema }, async (request) => {
    const { key, digest, actor = identityOf(request).actor } = request.body;
    if ((state.executedCommands.get(key)?.digest ?? digest) !== digest) throw rejectionError(keyReused(key));
    const unknown = await outdated.newChanges(log.node, [{ ...request.body, actor }]);
    const events = await merge(log.node, unknown);
    const { reason: error } = statusesOf(state, unknown).find(({ status }) => status === 'suspended') ?? {};
    const remedy = 'use the same configuration on all nodes; the command then applies by itself';
    if (error !== undefined) throw rejectionError({ rejected: 'configuration-inconsistent', error, remedy });
    return { events, repeated: unknown.length === 0 };
  });

  const intentRoute = routeSchema('Get all changes that overwatches share', noQuery, intentAnswer);
  api.get('/intent', { config: { ...viewerAccess, takesTurns: true }, schema: intentRoute }, async () => {
    await outdated.newChanges(log.node, []);
    const { suspended } = await runInSlices(effectsOf(state, [], subjectsOf(state.intent, sections)));
    const entries = [...allEntries(state.intent)].filter(({ section }) => sections.includes(section));
    return {
      changes: toWire(changesOf(entries), clock.now()),
      unshared: toWire(unsharedChanges(state, log.node), clock.now()),
      // An override for this node only is meant to take precedence.
      suspended: Object.fromEntries([...suspended].filter(([key]) => !key.startsWith('override '))),
    };
  });

  const mergeSchema = {
    summary: 'Merge changes of other overwatches',
    querystring: noQuery,
    body: z.strictObject({ changes }),
    response: responses(repeatAnswer.pick({ events: true })),
  };
  api.post('/intent', { config: adminAccess, bodyLimit: exchangeLimits.transferBytesMax, schema: mergeSchema }, async (request) => {
    const events = await merge(`sync by ${identityOf(request).actor.name}`, fromWire(request.body.changes, clock.now()));
    await exchange.syncNow();
    return { events };
  });
}
