/**
 * Sends the new tokens and the new gossip key of a rekey to its recipients, in answer to each heartbeat until they confirm. The announcer
 * calls it only after an agent has confirmed the list of peers, which contains the removal of the stolen one.
 */
import { fingerprintOf } from '../../cluster/gossip/host/gossip-keys.ts';
import { encodeAuthenticated, isAuthentic, type Mark, type MessageMac, type MessageOf } from '../../cluster/identity/agent-messages.ts';
import { type Credentials, encryptCredentials, tokenIdOfDigest } from '../../cluster/identity/credentials.ts';
import type { Randomness } from '../../platform/host/randomness.ts';
import { isRecipient, rekeyOf, rekeyVersionOf } from '../../projections/agents/rekey.ts';
import { sharedTokensOf } from '../../projections/agents/shared-tokens.ts';
import { trusted } from '../../projections/agents/trust.ts';
import type { State } from '../../projections/state.ts';
import type { AgentMessenger, Sender } from './agent-messenger.ts';
import type { Session, Sessions } from './sessions.ts';

export interface CredentialSender {
  /** `heartbeat`: the latest one of the agent. */
  send(agent: string, session: Session, heartbeat: { readonly mark: Mark; readonly from: Sender }): void;
  receiveAck(decoded: { readonly message: MessageOf<'credentials-ack'>; readonly mac: MessageMac | undefined }): void;
  /** Whether the agent has confirmed the present stage, since the start of this node. */
  hasConfirmed(agent: string): boolean;
}

export interface CredentialSenderOptions {
  readonly state: State;
  readonly overwatch: string;
  readonly sessions: Sessions;
  readonly messenger: AgentMessenger;
  /** The primary key first. */
  readonly gossipKeys: () => readonly string[];
  readonly sharedSecret: (digest: string) => string | undefined;
}

export function createCredentialSender(randomness: Randomness, options: CredentialSenderOptions): CredentialSender {
  const { state, overwatch, sessions, messenger } = options;
  const confirmed = new WeakMap<Session, string>();

  return {
    send(agent, session, { mark, from }) {
      // Both are undefined without a rekey.
      if (confirmed.get(session) === rekeyVersionOf(state.intent)) return;
      const credentials = credentialsFor(agent, options);
      if (credentials === undefined) return;
      const message = {
        type: 'credentials',
        overwatch,
        ...mark,
        encrypted: encryptCredentials(randomness, credentials, session.key),
      } as const;
      messenger.announce(agent, from, 'credentials', encodeAuthenticated(message, session.key));
    },
    receiveAck(decoded) {
      const { agent, version } = decoded.message;
      const session = sessions.get(agent);
      if (session !== undefined && version === rekeyVersionOf(state.intent) && isAuthentic(decoded, session.key))
        confirmed.set(session, version);
    },
    hasConfirmed(agent) {
      const session = sessions.get(agent);
      return session !== undefined && confirmed.has(session) && confirmed.get(session) === rekeyVersionOf(state.intent);
    },
  };
}

/** Undefined: the agent is no recipient, this node has not reached the stage itself, or a later rotation has ended the key. */
function credentialsFor(agent: string, { state, gossipKeys, sharedSecret }: CredentialSenderOptions): Credentials | undefined {
  const { intent } = state;
  const [rekey, pin] = [rekeyOf(intent), trusted(state.trust, agent)];
  if (rekey === undefined || pin === undefined || !isRecipient(intent, rekey, pin)) return undefined;
  const { version, stage } = rekey;
  const usable = stage === 'installed' ? gossipKeys() : gossipKeys().slice(0, 1);
  const gossipKey = usable.find((key) => fingerprintOf(key) === rekey.key);
  const tokens: Credentials['tokens'] = [];
  for (const service of pin.services) {
    const shared = sharedTokensOf(intent, service);
    const current = shared.find(({ isReplaced }) => !isReplaced);
    if (current === undefined) continue;
    const token = sharedSecret(current.digest);
    if (token === undefined) return undefined;
    tokens.push({ token, replaces: shared.flatMap(({ digest, isReplaced }) => (isReplaced ? [tokenIdOfDigest(digest)] : [])) });
  }
  return gossipKey === undefined ? undefined : { version, stage, gossipKey, tokens };
}
