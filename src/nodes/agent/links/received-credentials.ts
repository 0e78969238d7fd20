/**
 * The tokens and the gossip key that an overwatch has sent after a theft. The configuration is not changed: a received token takes the
 * place of the one that it replaces, so a token that an operator writes into the file later applies again.
 *
 *     sender          their version, beside the stored one           applied   confirmed
 *     not trusted     any                                            no        no
 *     trusted         later, or the last sender is trusted no more   yes       yes
 *     trusted         the same                                       no        yes
 *     trusted         earlier                                        no        no
 */
import { z } from 'zod';
import { describeError } from '../../../base/program-error.ts';
import type { GossipKeys } from '../../../cluster/gossip/host/gossip.ts';
import { type Credentials, newTokens, tokenIdOf } from '../../../cluster/identity/credentials.ts';
import type { Logger } from '../../../platform/logger.ts';
import { createSequence } from '../../../platform/sequence.ts';
import type { Pins, StateFolder } from '../state-folder.ts';
import type { KnownOverwatches } from './known-overwatches.ts';
import type { ServiceTokens } from './service-tokens.ts';

export interface ReceivedCredentials {
  /** The configured tokens, with the received ones in place of those that they replace. */
  tokensFor(configured: ServiceTokens): ServiceTokens;
  /** For an authentic message. Resolves to whether they are on stable storage, and apply. */
  receive(overwatch: string, credentials: Credentials): Promise<boolean>;
}

export interface AgentKeyRing extends Pick<GossipKeys, 'install' | 'use' | 'remove'> {
  texts(): readonly string[];
}

export interface ReceivedCredentialsOptions {
  readonly folder: Pick<StateFolder, 'read' | 'write'>;
  readonly pins: Pick<Pins, 'fingerprintOf'>;
  readonly known: Pick<KnownOverwatches, 'isTrusted'>;
  /** Undefined: the agent stores no gossip keys. */
  readonly keyRing: () => AgentKeyRing | undefined;
  readonly logger: Pick<Logger, 'info' | 'warn'>;
}

const file = 'credentials.json';
const fileSchema = z.object({ overwatch: z.string(), fingerprint: z.string(), version: z.string(), tokens: newTokens });
type Stored = z.output<typeof fileSchema>;

/** Throws `StateFolderError`. */
export function openReceivedCredentials({ folder, pins, known, keyRing, logger }: ReceivedCredentialsOptions): ReceivedCredentials {
  let stored = folder.read(file, fileSchema);
  let replaced = new WeakMap<ServiceTokens, ServiceTokens>();
  const inTurn = createSequence();

  const isTrusted = ({ overwatch, fingerprint }: Stored): boolean =>
    known.isTrusted(overwatch) && pins.fingerprintOf(overwatch) === fingerprint;
  const replacementOf = (token: string): string =>
    stored?.tokens.find(({ replaces }) => replaces.includes(tokenIdOf(token)))?.token ?? token;

  async function apply(next: Stored, credentials: Credentials): Promise<boolean> {
    const ring = keyRing();
    if (ring === undefined || !isTrusted(next)) return false;
    if (stored !== undefined && isTrusted(stored) && stored.version >= next.version) return stored.version === next.version;
    await changeKeys(ring, credentials);
    // An earlier rekey may have replaced the token of a service that the agent does not have at present.
    const ids = new Set(next.tokens.flatMap(({ replaces }) => replaces));
    const tokens = [
      ...next.tokens,
      ...(stored?.tokens ?? []).filter(({ replaces }) => replaces.length > 0 && !replaces.some((id) => ids.has(id))),
    ];
    folder.write(file, { ...next, tokens });
    stored = { ...next, tokens };
    replaced = new WeakMap();
    logger.info({ overwatch: next.overwatch, stage: credentials.stage }, 'new credentials received');
    return true;
  }

  return {
    tokensFor(configured) {
      if (stored === undefined) return configured;
      return replaced.getOrInsertComputed(
        configured,
        () => new Map([...configured].map(([service, token]) => [service, replacementOf(token)])),
      );
    },
    receive(overwatch, credentials) {
      const next = {
        overwatch,
        fingerprint: pins.fingerprintOf(overwatch) ?? '',
        version: credentials.version,
        tokens: credentials.tokens,
      };
      return inTurn(() => apply(next, credentials)).catch((error) => {
        logger.warn({ overwatch, reason: describeError(error).message }, 'cannot store new credentials');
        return false;
      });
    },
  };
}

/** An agent that was away passes the earlier stages too. */
async function changeKeys(ring: AgentKeyRing, { stage, gossipKey }: Credentials): Promise<void> {
  const steps = [
    () => ring.install(gossipKey),
    ...(stage === 'installed' ? [] : [() => ring.use(gossipKey)]),
    ...(stage === 'alone' ? ring.texts().flatMap((key) => (key === gossipKey ? [] : [() => ring.remove(key)])) : []),
  ];
  for (const step of steps) {
    const outcome = await step();
    if ('error' in outcome) throw new Error(`${outcome.error.message}: ${outcome.error.remedy}`);
  }
}
