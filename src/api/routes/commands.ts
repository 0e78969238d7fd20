/** Operators' commands of the last 24 hours, and their repetition on a node that missed them: for `opengslb sync`. */
import { z } from 'zod';
import { repetitionOf } from '../../commands/missed-commands.ts';
import { readOperatorCommands } from '../../engine/operator-commands.ts';
import { operatorCommand } from '../../events/operator-events.ts';
import { identityOf } from '../http/authentication.ts';
import type { Api } from '../http/server.ts';
import { adminAccess, noQuery, responses, routeSchema, viewerAccess } from '../http/shapes.ts';
import { executeCommand } from './execute-command.ts';
import type { RouteContext } from './route-context.ts';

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
  commands: z.array(executedCommand).describe('With an idempotency key, oldest first.'),
  position: z.int().describe('`after` for the next request.'),
  complete: z.boolean().describe('Whether there are no later commands yet.'),
});

const repeatAnswer = z.strictObject({
  events: z.int().describe('Number of events that resulted. 0: nothing changed.'),
  repeated: z.boolean().describe('Whether the node had executed the command before.'),
});

export function commandRoutes(api: Api, { engine, log, clock }: RouteContext): void {
  const commandsRoute = routeSchema("List operators' commands of the last 24 hours", listQuery, listAnswer);
  api.get('/commands', { config: viewerAccess, schema: commandsRoute }, ({ query }) =>
    readOperatorCommands(log, engine.state, query.after ?? 0, clock.now()),
  );

  const schema = {
    summary: 'Repeat a command that this node missed',
    querystring: noQuery,
    body: operatorCommand,
    response: responses(repeatAnswer),
  };
  api.post('/commands', { config: adminAccess, schema }, async (request) => {
    const { key, actor = identityOf(request).actor } = request.body;
    const { events, repeated } = await executeCommand(engine, { command: repetitionOf(request.body), actor, idempotencyKey: key });
    return { events: events.length, repeated };
  });
}
