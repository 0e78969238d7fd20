/** The entries that begin a rekey, and those of its later stages (`projections/agents/rekey.ts`). Pure. */
import type { IntentEntry } from '../../events/intent/intent.ts';
import { type Rekey, recipientEntry, stageEntry } from '../../projections/agents/rekey.ts';
import { tokenEntry } from '../../projections/agents/shared-tokens.ts';
import { gossipKeyEntries } from '../../projections/keys/shared-keys.ts';
import type { State } from '../../projections/state.ts';

/** Secrets are named by their digests. */
export interface NewSecrets {
  /** By service. */
  readonly tokens: ReadonlyMap<string, string>;
  readonly gossipKey: { readonly fingerprint: string; readonly secret: string };
}

/** `keys`: fingerprints of the present gossip keys. An agent that was pinned at `enrolledBefore` or later may be the thief's. */
export function firstEntries(
  { trust }: State,
  { tokens, gossipKey }: NewSecrets,
  keys: readonly string[],
  enrolledBefore: number,
): readonly IntentEntry[] {
  const { fingerprint, secret } = gossipKey;
  const recipients = [...trust.values()].filter(
    ({ revokedAt, legacy, pinnedAt }) => revokedAt === null && !legacy && pinnedAt < enrolledBefore,
  );
  return [
    stageEntry(fingerprint, 'installed'),
    ...gossipKeyEntries({ action: 'installed', fingerprint, keys: [...keys, fingerprint] }, secret),
    ...[...tokens].flatMap(([name, digest]) => [{ section: 'agent-token', name, value: null }, tokenEntry(name, digest)]),
    ...recipients.map((pin) => recipientEntry(fingerprint, pin)),
  ];
}

/** `secret`: the digest of the new gossip key. Empty after the last stage. */
export function nextEntries({ key, stage }: Rekey, secret: string, keys: readonly string[]): readonly IntentEntry[] {
  const others = keys.filter((each) => each !== key);
  if (stage === 'alone') return [];
  if (stage === 'installed')
    return [stageEntry(key, 'used'), ...gossipKeyEntries({ action: 'used', fingerprint: key, keys: [key, ...others] }, secret)];
  const removals = others.flatMap((fingerprint) => gossipKeyEntries({ action: 'removed', fingerprint, keys: [key] }, undefined));
  return [stageEntry(key, 'alone'), ...removals];
}
