/**
 * Gossip keys of this node: generated, changed at run time, and stored. Changes made with `gossip-key` are written to a file that
 * only this user can read, and synced to disk before they apply, so that a restart does not return to a retired key. A change
 * that cannot be stored is rejected. A damaged file stops the start, because the configured key may be retired.
 *
 *     line 1       fingerprint of the configured key at the time of the last change
 *     line 2       primary key, in base64
 *     others       decryption keys
 */

import type { Complaint } from '../../../base/program-error.ts';
import type { Files } from '../../../platform/host/files.ts';
import type { Randomness } from '../../../platform/host/randomness.ts';
import { diskRemedyOf, replaceSynced } from '../../../platform/synced-files.ts';
import { type GossipKey, type KeyRing, keyBytes, keyErrorOf, keyRing, keyText, parseKey } from '../wire/key-ring.ts';
import { wireLimits } from '../wire/wire-limits.ts';
import { type Gossip, GossipError, type GossipKeyOutcome, type GossipKeys, type GossipKeyView, type GossipOptions } from './gossip.ts';
import type { KeyAction } from './gossip-commands.ts';

/** In base64; the first one is the primary key. */
export type KeyTexts = readonly [string, ...string[]];

/** Generates a key of 32 random bytes, in base64. */
export function generateGossipKey(randomness: Randomness): string {
  return keyText(randomness.bytes(keyBytes));
}

/** Creates a key ring from validated keys. Throws if one is invalid. */
export function ringOf([first, ...others]: KeyTexts): KeyRing {
  return keyRing(keyOrThrow(first), ...others.map(keyOrThrow));
}

function keyOrThrow(text: string): GossipKey {
  const key = parseKey(text);
  if (key === undefined) throw new Error(keyErrorOf(text)?.message);
  return key;
}

export function keyViews(texts: KeyTexts): readonly GossipKeyView[] {
  return texts.map((text, index) => ({ fingerprint: fingerprintOf(text), primary: index === 0 }));
}

/** Returns the new keys, and the outcome to report. */
export function changeKeys(
  texts: KeyTexts,
  action: KeyAction,
  key: string,
): { readonly texts: KeyTexts; readonly outcome: GossipKeyOutcome } {
  const next = keyErrorOf(key) ?? keysAfter(texts, action, key);
  if ('message' in next) return { texts, outcome: { error: next } };
  return { texts: next, outcome: { keys: keyViews(next), fingerprint: fingerprintOf(key), changed: next !== texts } };
}

/** Returns the same list if nothing changes. A key is installed before it is used, so that other members can decrypt. */
function keysAfter(texts: KeyTexts, action: KeyAction, key: string): KeyTexts | Complaint {
  const fingerprint = fingerprintOf(key);
  const index = texts.map(fingerprintOf).indexOf(fingerprint);
  if (action === 'install') {
    if (index !== -1) return texts;
    if (texts.length < wireLimits.keysMax) return [...texts, key];
    return { message: `the key ring is full (${wireLimits.keysMax} keys)`, remedy: 'remove a key that is no longer primary on any member' };
  }
  if (action === 'use') {
    if (index === -1) return { message: `key ${fingerprint} is not installed`, remedy: 'install it on every member first' };
    return index === 0 ? texts : [key, ...texts.toSpliced(index, 1)];
  }
  if (index === 0) return { message: `key ${fingerprint} is the primary key`, remedy: 'use another key first' };
  return index === -1 ? texts : [texts[0], ...texts.toSpliced(index, 1).slice(1)];
}

export interface StoredKeys {
  texts(): KeyTexts;
  /** Fingerprints of the configured and the primary key, if they differ. Then the configuration should be updated. */
  readonly mismatch: { readonly configured: string; readonly primary: string } | undefined;
  /** The keys of a gossip that was started with `texts`; changes are stored. */
  of(running: GossipKeys): GossipKeys;
}

/**
 * Selects the keys for the start of a node:
 *
 *     stored keys   configured key                        keys
 *     none          any                                   the configured key
 *     some          unchanged since they were stored      the stored keys: they were changed at run time
 *     some          changed, and stored                   the configured key becomes primary; the others only decrypt
 *     some          changed, and not stored               the configured key
 *
 * Throws a `GossipError` if the file is damaged or cannot be read. `startGossip` validates the configured key.
 */
export function openStoredKeys(files: Files, file: string, configured: string): StoredKeys {
  const configuredFingerprint = fingerprintOf(configured);
  let texts = selectKeys(readStored(files, file), configured, configuredFingerprint);

  /** Synchronous up to the running member, so that changes reach it in the order in which they were stored. */
  async function change(running: GossipKeys, action: KeyAction, key: string): Promise<GossipKeyOutcome> {
    const { texts: next, outcome } = changeKeys(texts, action, key);
    if ('error' in outcome) return outcome;
    if (outcome.changed) {
      const error = store(files, file, [configuredFingerprint, ...next]);
      if (error !== undefined) return { error };
      texts = next;
    }
    return running[action](key);
  }

  return {
    texts: () => texts,
    mismatch: texts[0] === configured ? undefined : { configured: configuredFingerprint, primary: fingerprintOf(texts[0]) },
    of: (running) => ({
      list: running.list,
      install: (key) => change(running, 'install', key),
      use: (key) => change(running, 'use', key),
      remove: (key) => change(running, 'remove', key),
    }),
  };
}

type StartGossip = (options: GossipOptions) => Promise<Gossip>;

/** Returns a `startGossip` that uses the stored keys instead of the configured one. */
export function withStoredKeys(stored: StoredKeys, start: StartGossip): StartGossip {
  return async (options) => {
    const [key, ...otherKeys] = stored.texts();
    const gossip = await start({ ...options, key, otherKeys });
    return { ...gossip, keys: stored.of(gossip.keys) };
  };
}

interface StoredFile {
  readonly configuredFingerprint: string;
  readonly texts: KeyTexts;
}

function selectKeys(stored: StoredFile | undefined, configured: string, configuredFingerprint: string): KeyTexts {
  if (stored === undefined) return [configured];
  if (stored.configuredFingerprint === configuredFingerprint) return stored.texts;
  if (stored.texts.includes(configured)) return [configured, ...stored.texts.filter((text) => text !== configured)];
  return [configured];
}

function readStored(files: Files, file: string): StoredFile | undefined {
  let lines: readonly string[];
  try {
    lines = files.readFileSync(file, 'utf8').trimEnd().split('\n');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    const reason = error instanceof Error ? error.message : String(error);
    throw new GossipError(
      'gossip-keys-unusable',
      `cannot read stored gossip keys: ${reason}`,
      `make ${file} readable for this user`,
      error,
    );
  }
  const [configuredFingerprint = '', first, ...others] = lines;
  if (first !== undefined && [first, ...others].every((text) => keyErrorOf(text) === undefined))
    return { configuredFingerprint, texts: [first, ...others] };
  throw new GossipError(
    'gossip-keys-unusable',
    `stored gossip keys are damaged: ${file}`,
    'set gossip.encryption_key to the primary key of the other members, and delete the file',
  );
}

function store(files: Files, file: string, lines: readonly string[]): Complaint | undefined {
  try {
    replaceSynced(files, file, `${lines.join('\n')}\n`, 0o600);
    return undefined;
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    return { message: `cannot write ${file}: ${reason}`, remedy: diskRemedyOf(error) ?? 'make its folder writable for this user' };
  }
}

/** Empty for an invalid key. */
export const fingerprintOf = (text: string): string => parseKey(text)?.fingerprint ?? '';
