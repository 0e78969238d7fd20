/** ACME challenges: serves those of the intent until they expire, and accepts them by dynamic update and by the API. */
import type { Sharing } from '../../../cluster/peers/sharing.ts';
import { nameOf } from '../../../dns/protocol/names.ts';
import type { AnswerPublisher } from '../../../dns/publication/published-answers.ts';
import { type AcmeKey, updateResponder } from '../../../dns/update/challenge-updates.ts';
import { countUpdateResponse, createUpdateCounts, type UpdateService } from '../../../dns/update/received-update.ts';
import { restoreSecrets } from '../../../inputs/configuration/secrets.ts';
import { challengesIn } from '../../../projections/intent/challenges.ts';
import { changesSection } from '../../../projections/intent/intent.ts';
import type { Node } from '../../node.ts';
import { updateMetrics } from './metrics.ts';
import { challengeRoutes } from './routes.ts';

export function setupAcme(node: Node, sharing: Sharing, publisher: AnswerPublisher): UpdateService {
  const { engine, logger } = node;
  const { clock } = node.world;
  let served = '';
  let cancelExpiry = () => {};
  const publish = (): void => {
    cancelExpiry();
    const challenges = challengesIn(engine.state.intent, clock.now());
    const expiry = challenges.reduce((first, { until }) => Math.min(first, until), Infinity);
    if (challenges.length > 0) cancelExpiry = clock.schedule(expiry, publish);
    const records = challenges.map(({ name, value }) => `${name} ${value}`).join('\n');
    if (records !== served) publisher.setChallenges(challenges);
    served = records;
  };
  publish();
  node.onChange(({ cause }) => void ('event' in cause && changesSection(cause.event, 'challenge') && publish()));
  node.onStop(() => cancelExpiry());

  const readKeys = (): readonly AcmeKey[] =>
    (engine.state.configuration?.configuration.dns.acme_keys ?? []).map(({ name, algorithm = 'hmac-sha256', secret, names }) => ({
      name: nameOf(name)!,
      algorithm,
      // Not in the shared pool of buffers, all of which a message to a worker would copy.
      secret: Uint8Array.from(Buffer.from(restoreSecrets(secret, node.secrets.current), 'base64')),
      names,
    }));
  let current = readKeys();
  node.onReload(() => void (current = readKeys()));
  const keys = () => current;

  node.routes((api, context) => challengeRoutes(api, context, publisher.challengesServed));
  const counts = createUpdateCounts();
  node.metrics((exposition) => updateMetrics(exposition, counts));
  const respond = updateResponder({ engine, clock, logger, sharing, keys, served: publisher.challengesServed });
  return {
    keys,
    onKeys: (callback) => node.onReload(callback),
    counts,
    respond(packet, address) {
      const response = respond(packet, address);
      return Buffer.isBuffer(response)
        ? countUpdateResponse(counts, response)
        : response.then((later) => countUpdateResponse(counts, later));
    },
  };
}
