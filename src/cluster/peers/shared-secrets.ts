/**
 * Secrets that all peers hold. An entry of the intent names one by its digest, as `{secret}` or in a header of a check; the secret itself is a file in
 * `secrets/shared`, and travels only through the channel. Two peers exchange what either lacks, so a connection in one direction is enough.
 * The digest is public, so only random or salted secrets belong here.
 */
import { z } from 'zod';
import { memoize } from '../../base/memoize.ts';
import { CodedError } from '../../base/program-error.ts';
import { jsonBytes } from '../../base/values/json-bytes.ts';
import { sharedHeaderDigestsIn } from '../../base/values/shared-headers.ts';
import { isRejection, type Origin } from '../../commands/command.ts';
import type { Engine, Listener } from '../../engine/engine.ts';
import type { IntentChange, IntentEntry } from '../../events/intent/intent.ts';
import type { Clock } from '../../platform/clock.ts';
import type { Host } from '../../platform/host/host.ts';
import { createSequence } from '../../platform/sequence.ts';
import { agentTermsOf } from '../../projections/agents/agent-terms.ts';
import { secretDigest, secretOf, sharedTokensOf, tokenEntry } from '../../projections/agents/shared-tokens.ts';
import { tokenNameOf } from '../../projections/configuration/wildcards.ts';
import { changesIn, changesSection } from '../../projections/intent/intent.ts';
import { type Operation, type Peer, type Peers, unanswered } from './operation.ts';
import { digestOfSecret, type SecretFiles, secretLengthMax } from './secret-files.ts';

export interface SharedSecrets {
  readonly listener: Listener;
  /** Undefined: this node has not received it yet. */
  get(digest: string): string | undefined;
  /** Stores a secret on disk and returns its digest. Peers receive it once an entry names it. Throws `SecretsError`. */
  add(secret: string): string;
  /** Deletes a secret that no entry names. */
  remove(secret: string): void;
  /** Exchanges missing secrets with all peers now. Resolves when each has responded or failed. */
  exchange(): Promise<void>;
  /** Called after secrets of a peer were stored. */
  onReceived(listener: () => void): void;
  /**
   * The token with which agents prove a service: that of the file, or else a shared one, which is created on first use. The token of a
   * wildcard covers the services behind it. The caller checks that the service exists.
   */
  agentToken(service: string): Promise<string>;
  start(): void;
  stop(): void;
}

export interface SharedSecretsParts {
  /** A running engine with a configuration. */
  readonly engine: Engine;
  readonly clock: Clock;
  readonly channel: Peers;
  readonly origin: Origin;
  /** Waits briefly until the connected peers have a change. Omitted: there are none. */
  readonly confirm?: (change: IntentChange) => Promise<unknown>;
  readonly files: SecretFiles;
  /** Plaintext of the digests in the active configuration. */
  readonly ofFile: () => ReadonlyMap<string, string>;
}

const sectionsWithSecrets = ['agent-token', 'gossip-key', 'webhook', 'provider-token'] as const;
const sectionsWithHeaders: readonly string[] = ['domain', 'region'];
/** As JSON. The others follow in the next exchange. */
const secretBytesPerMessage = 400_000;
const secretsPerMessage = 1_000;
const responseMsMax = 2_000;
/** While this node lacks a secret, and otherwise for peers that cannot connect to it. */
const intervalsMs = { lacking: 2_000, complete: 20_000 };

const message = z.object({
  wanted: z.array(secretDigest).max(secretsPerMessage),
  secrets: z.array(z.string().max(secretLengthMax)).max(secretsPerMessage),
});
type Message = z.output<typeof message>;
const trade: Operation<Message, Message> = {
  path: '/secrets',
  request: message,
  response: message,
  requestBytesMax: 512 * 1024,
  responseBytesMax: 512 * 1024,
};

const headerDigestsOf = memoize(({ value }: Pick<IntentEntry, 'value'>) => sharedHeaderDigestsIn(value));
const hasHeaders = (entry: IntentEntry): boolean => sectionsWithHeaders.includes(entry.section) && headerDigestsOf(entry).length > 0;

export function openSharedSecrets(
  host: Host,
  { engine, clock, channel, origin, confirm, files, ofFile }: SharedSecretsParts,
): SharedSecrets {
  const { state } = engine;
  const { get, add } = files;
  const listeners: (() => void)[] = [];
  const inTurn = createSequence();
  let cancel: (() => void) | undefined;

  function named(withPrevious = true): readonly string[] {
    const valuesIn = (sections: readonly string[]) => {
      const entries = sections.flatMap((section) => [...(state.intent.get(section)?.values() ?? [])].flat());
      // An undo needs the previous one.
      return [...entries, ...entries.flatMap(({ previous }) => (withPrevious && previous) || [])];
    };
    const ofHeaders = valuesIn(sectionsWithHeaders).flatMap(headerDigestsOf);
    return [...new Set([...valuesIn(sectionsWithSecrets).flatMap((each) => secretOf(each) ?? []), ...ofHeaders])];
  }
  const lacking = (withPrevious = true) => named(withPrevious).filter((digest) => get(digest) === undefined);

  /** Stores the secrets that this node lacks, and returns those that the peer lacks. */
  function reply({ wanted, secrets }: Message): Message {
    const missing = new Set(lacking());
    const received = secrets.filter((secret) => missing.has(digestOfSecret(secret)) && files.tryAdd(secret));
    if (received.length > 0) for (const listener of listeners) listener();
    let room = secretBytesPerMessage;
    const fits = (secret: string): boolean => {
      room -= jsonBytes(secret) + 1;
      return room >= 0;
    };
    return { wanted: lacking().slice(0, secretsPerMessage), secrets: wanted.flatMap((digest) => get(digest) ?? []).filter(fits) };
  }

  async function exchangeWith(peer: Peer): Promise<void> {
    const next = reply(await peer.request(trade, reply({ wanted: [], secrets: [] }), responseMsMax));
    if (next.secrets.length > 0) reply(await peer.request(trade, next, responseMsMax));
  }

  /** The exchange of intent reports peers that cannot be reached. */
  async function exchange(): Promise<void> {
    if (named().length > 0) await Promise.all(channel.peers().map((peer) => exchangeWith(peer).catch(unanswered)));
  }

  function exchangeAfter(ms: number): void {
    cancel?.();
    cancel = clock.schedule(clock.now() + ms, () => {
      exchangeAfter(lacking(false).length > 0 ? intervalsMs.lacking : intervalsMs.complete);
      void exchange();
    });
  }

  async function agentToken(service: string): Promise<string> {
    const active = state.configuration;
    const name = active === undefined ? service : tokenNameOf(active, service);
    const configured = active && agentTermsOf(active.configuration, name)?.token;
    const current = sharedTokensOf(state.intent, name).flatMap(({ digest, isReplaced }) => (isReplaced ? [] : (get(digest) ?? [])));
    const existing = (configured && ofFile().get(configured)) ?? current[0];
    if (existing !== undefined) return existing;
    const token = host.randomness.bytes(32).toString('base64url');
    const command = { kind: 'setEntries', entries: [tokenEntry(name, add(token))], force: true } as const;
    const outcome = await engine.execute({ actor: { kind: 'system', name: 'overwatch' }, origin, command });
    if (isRejection(outcome))
      throw new CodedError('secrets-unavailable', `cannot create a token for ${name}: ${outcome.error}`, outcome.remedy);
    // A peer without the token would accept the agent only at its next attempt, and could select another primary meanwhile.
    const last = outcome.events.at(-1);
    if (last?.type === 'intent.changed') await confirm?.(last.data.change).then(exchange);
    return token;
  }

  channel.serve(trade, reply);
  return {
    get,
    add,
    remove(secret) {
      const digest = digestOfSecret(secret);
      if (!named().includes(digest)) files.delete(digest);
    },
    exchange,
    onReceived: (listener) => void listeners.push(listener),
    listener({ cause }) {
      if (!('event' in cause) || cancel === undefined) return;
      const isAffected = sectionsWithSecrets.some((section) => changesSection(cause.event, section));
      if (isAffected || changesIn(cause.event).some(({ entries }) => entries.some(hasHeaders))) exchangeAfter(0);
    },
    agentToken(service) {
      // One at a time, so that concurrent calls create one token.
      return inTurn(() => agentToken(service));
    },
    start() {
      // This reads all secrets, because the message about a disk that hangs needs that of its webhook.
      lacking();
      exchangeAfter(0);
    },
    stop() {
      cancel?.();
      cancel = undefined;
    },
  };
}
