/** ACME challenges for clients without dynamic updates. The values of each token are separate, as those of each key are. */

import type { z } from 'zod';
import { commandEnvelope, executeChange } from '../../../api/execute-command.ts';
import { identityOf } from '../../../api/http/authentication.ts';
import { ApiError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import type { executedSchema } from '../../../api/operations/command-fields.ts';
import { addChallenge, listChallenges, removeChallenges } from '../../../api/operations/configuration/acme.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import { formatTime } from '../../../base/format-time.ts';
import type { Sharing } from '../../../cluster/peers/sharing.ts';
import type { ChallengeChange } from '../../../commands/intent/challenge-commands.ts';
import { awaitPropagation, propagationLimits } from '../../../dns/update/propagation.ts';
import { challengesIn } from '../../../projections/intent/challenges.ts';

/** With the longest owner, it fits the name of a subject. */
const holderLengthMax = 140;

/** `served`: resolves when this node answers with the current challenges. */
export function challengeRoutes(api: Api, context: RouteContext, served = async (): Promise<boolean> => true): void {
  const { host, engine, clock, sharing, generatedAt } = context;
  serve(api, listChallenges, () => ({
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
  ): Promise<z.output<typeof executedSchema>> {
    const identity = identityOf(request);
    const holder = identity.byToken ? `token ${identity.actor.name}`.slice(0, holderLengthMax) : 'api';
    const envelope = commandEnvelope(identity, key, { kind: 'changeChallenges', holder, changes: [challenge] });
    const confirm: Sharing['confirm'] = async (recorded) => {
      const { overwatches, failure } = await awaitPropagation(
        { sharing, clock, served },
        [challenge],
        recorded,
        propagationLimits.requestMsMax,
      );
      if (failure !== undefined) throw new ApiError('not-available', failure, 'repeat the request before you ask for validation');
      return overwatches;
    };
    const patient = sharing && { ...sharing, confirm };
    const { repeated, change } = await executeChange({ host, engine, clock, sharing: patient }, request, envelope);
    await served();
    return { repeated, change };
  }

  serve(api, addChallenge, (request) =>
    send(request, request.headers['idempotency-key'], { action: 'add', name: request.params.name, value: request.body.value }),
  );
  serve(api, removeChallenges, (request) =>
    send(request, request.headers['idempotency-key'], { action: 'remove', name: request.params.name, value: request.query.value }),
  );
}
