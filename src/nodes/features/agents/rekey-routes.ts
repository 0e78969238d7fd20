/**
 * Replaces all shared agent tokens and the gossip key, in three stages that lock no agent out (`projections/agents/rekey.ts`). Each stage is
 * one change. Every overwatch applies it to its own keys (`inputs/agents/shared-keys.ts`), and sends it to the agents
 * (`inputs/agents/credential-sender.ts`).
 */
import type { FastifyRequest } from 'fastify';
import { commandEnvelope, executeChange } from '../../../api/execute-command.ts';
import { identityOf } from '../../../api/http/authentication.ts';
import { ApiError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { continueRekey, startRekey } from '../../../api/operations/agents/rekey.ts';
import type { ResponseOf } from '../../../api/operations/operation.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import { formatTime } from '../../../base/format-time.ts';
import { fingerprintOf, generateGossipKey } from '../../../cluster/gossip/host/gossip-keys.ts';
import { wireLimits } from '../../../cluster/gossip/wire/wire-limits.ts';
import type { Exchange } from '../../../cluster/peers/exchange.ts';
import type { SharedSecrets } from '../../../cluster/peers/shared-secrets.ts';
import { firstEntries, nextEntries } from '../../../commands/agents/rekey-entries.ts';
import type { IntentEntry } from '../../../events/intent/intent.ts';
import type { Agents } from '../../../inputs/agents/agents.ts';
import { isRecipient, type Rekey, rekeyOf } from '../../../projections/agents/rekey.ts';
import type { Pin } from '../../../projections/agents/trust.ts';
import type { State } from '../../../projections/state.ts';

export interface RekeyParts {
  readonly agents: Pick<Agents, 'credentials'>;
  /** The primary key first. */
  readonly gossipKeys: () => readonly string[];
  readonly secrets: SharedSecrets;
  readonly exchange: Exchange;
}

type Progress = ResponseOf<typeof startRekey>;

/** `available`: undefined without gossip. */
export function rekeyRoutes(api: Api, context: RouteContext, available: RekeyParts | undefined): void {
  const { state } = context.engine;

  async function change(request: FastifyRequest, entries: readonly IntentEntry[], { secrets }: RekeyParts): Promise<void> {
    await executeChange(context, request, commandEnvelope(identityOf(request), undefined, { kind: 'setEntries', entries, force: true }));
    await secrets.exchange();
  }

  serve(api, startRekey, async (request) => {
    const parts = required(available);
    const { secrets, gossipKeys } = parts;
    await requirePeers(parts.exchange);
    const keys = gossipKeys().map(fingerprintOf);
    if (keys.length >= wireLimits.keysMax) throw rejected('the gossip key ring is full', 'remove a key with "opengslb gossip-key remove"');
    const services = [...(state.intent.get('agent-token')?.keys() ?? [])];
    const tokens = new Map(services.map((service) => [service, secrets.add(context.host.randomness.bytes(32).toString('base64url'))]));
    const key = generateGossipKey(context.host.randomness);
    const gossipKey = { fingerprint: fingerprintOf(key), secret: secrets.add(key) };
    await change(request, firstEntries(state, { tokens, gossipKey }, keys, Date.parse(request.body.enrolled_before)), parts);
    return progressOf(state, parts);
  });

  serve(api, continueRekey, async (request) => {
    const parts = required(available);
    const rekey = begun(state);
    const progress = progressOf(state, parts);
    if (rekey.stage === 'alone' || (progress.waiting.length > 0 && !request.body.force)) return progress;
    await requirePeers(parts.exchange);
    // Another request may have begun the stage meanwhile.
    if (begun(state).version !== rekey.version) return progressOf(state, parts);
    const key = parts.gossipKeys().find((each) => fingerprintOf(each) === rekey.key);
    if (key === undefined)
      throw rejected(`the gossip key ${rekey.key} of the rekey is not installed`, 'begin again with --enrolled-before');
    await change(request, nextEntries(rekey, parts.secrets.add(key), parts.gossipKeys().map(fingerprintOf)), parts);
    return progressOf(state, parts);
  });
}

const rejected = (message: string, remedy: string): ApiError => new ApiError('gossip-key-rejected', `keys unchanged: ${message}`, remedy);

function required(parts: RekeyParts | undefined): RekeyParts {
  if (parts !== undefined) return parts;
  throw new ApiError('not-available', 'gossip is disabled on this node', 'send the request to an overwatch with agents');
}

function begun({ intent }: State): Rekey {
  const rekey = rekeyOf(intent);
  if (rekey === undefined) throw rejected('no rekey has begun', 'begin one with --enrolled-before');
  return rekey;
}

/** A peer without the removal would hand the new secrets to the stolen host, and one without the new key would lose its agents. */
async function requirePeers(exchange: Exchange): Promise<void> {
  await exchange.syncNow();
  const missing = exchange.views().flatMap(({ name, connection }) => (connection === 'connected' ? [] : [name]));
  if (missing.length === 0) return;
  const remedy = 'start or upgrade each of them, or remove it with "opengslb peers remove"; then try again';
  throw new ApiError('peer-unreachable', `keys unchanged: these peers cannot confirm the change: ${missing.join(', ')}`, remedy);
}

function progressOf(state: State, { agents: { credentials } }: RekeyParts): Progress {
  const rekey = begun(state);
  function reasonOf(pin: Pin): Progress['waiting'][number]['reason'] {
    if (pin.legacy) return 'earlier-release';
    if (!isRecipient(state.intent, rekey, pin)) return 'enrolled-later';
    return state.liveness.get(pin.agent)?.staleSince === null ? 'pending' : 'absent';
  }
  const pins = [...state.trust.values()].filter(({ revokedAt }) => revokedAt === null);
  const waiting = pins
    .filter(({ agent }) => !credentials.hasConfirmed(agent))
    .map((pin) => ({ agent: pin.agent, reason: reasonOf(pin), enrolled_at: formatTime(pin.pinnedAt) }));
  const configured = Object.keys(state.configuration?.configuration.overwatch.agent_tokens ?? {});
  return { stage: rekey.stage, confirmed: pins.length - waiting.length, waiting, configured_tokens: configured };
}
