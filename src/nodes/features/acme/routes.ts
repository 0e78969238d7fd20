/** ACME challenges for clients without dynamic updates. The values of each token are separate, as those of each key are. */
import { z } from 'zod';
import { changeFields, commandEnvelope, commandHeaders, executeChange } from '../../../api/execute-command.ts';
import { identityOf } from '../../../api/http/authentication.ts';
import type { Api } from '../../../api/http/server.ts';
import { noQuery, operatorAccess, rejectBody, responses, routeSchema, viewerAccess } from '../../../api/http/shapes.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { formatTime } from '../../../base/format-time.ts';
import { isoTime, serviceName } from '../../../base/values/scalars.ts';
import type { Sharing } from '../../../cluster/peers/sharing.ts';
import type { ChallengeChange } from '../../../commands/intent/challenge-commands.ts';
import { awaitPropagation } from '../../../dns/update/propagation.ts';
import { challengesIn } from '../../../projections/intent/challenges.ts';

const value = z.string().max(1_000).describe('Text of the TXT record: 1 to 100 printable ASCII characters.');
const holder = z.string().describe('`key NAME`, `token NAME`, or `api` for requests without a token.');
const list = z.strictObject({
  challenges: z.array(z.strictObject({ name: z.string(), holder, value, expires_at: isoTime })),
  generated_at: isoTime,
});
const changed = z.strictObject({ repeated: z.boolean().describe('Whether the request was executed before.'), ...changeFields });

/** With the longest owner, it fits the name of a subject. */
const holderLengthMax = 140;

/** `served`: resolves when this node answers with the current challenges. */
export function challengeRoutes(api: Api, context: RouteContext, served?: () => Promise<unknown>): void {
  const { engine, clock, sharing, generatedAt } = context;
  api.get('/acme/challenges', { config: viewerAccess, schema: routeSchema('List ACME challenges', noQuery, list) }, () => ({
    challenges: challengesIn(engine.state.intent, clock.now()).map(({ until, ...others }) => ({
      ...others,
      expires_at: formatTime(until),
    })),
    generated_at: generatedAt(),
  }));

  async function send(
    request: Parameters<typeof identityOf>[0],
    key: string | undefined,
    challenge: ChallengeChange,
  ): Promise<z.output<typeof changed>> {
    const since = clock.now();
    const identity = identityOf(request);
    const holder = identity.byToken ? `token ${identity.actor.name}`.slice(0, holderLengthMax) : 'api';
    const envelope = commandEnvelope(identity, key, { kind: 'changeChallenges', holder, changes: [challenge] });
    const patient: Sharing | undefined = sharing && { ...sharing, confirm: (change) => awaitPropagation(sharing, change, clock, since) };
    const { repeated, change } = await executeChange({ engine, sharing: patient, compatibility: undefined }, request, envelope);
    await served?.();
    return { repeated, change };
  }

  const schema = { params: z.strictObject({ name: serviceName }), headers: commandHeaders, response: responses(changed) };
  const addRoute = { ...schema, summary: 'Add a value of an ACME challenge', querystring: noQuery, body: z.strictObject({ value }) };
  api.post('/acme/challenges/:name', { config: operatorAccess, schema: addRoute }, (request) =>
    send(request, request.headers['idempotency-key'], { action: 'add', name: request.params.name, value: request.body.value }),
  );
  const querystring = z.strictObject({ value: value.optional().describe('Default: all values of this token.') });
  const removeRoute = { ...schema, summary: 'Remove values of an ACME challenge', querystring };
  api.delete('/acme/challenges/:name', { config: operatorAccess, schema: removeRoute, preValidation: rejectBody }, (request) =>
    send(request, request.headers['idempotency-key'], { action: 'remove', name: request.params.name, value: request.query.value }),
  );
}
