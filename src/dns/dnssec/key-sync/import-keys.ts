/**
 * Imports the keys of a peer: fetches each key that is needed, checks it against its announcement and stores it. Keys
 * unrelated to the local one are rejected and reported. `importKey` decides whether a key is needed, before the private
 * key is requested and again before it is stored.
 */

import { createPrivateKey, createPublicKey, type KeyObject, verify } from 'node:crypto';
import { assertNever } from '../../../base/assert-never.ts';
import { chunksOf } from '../../../base/lists.ts';
import { NotStoredError, PeerError } from '../../../cluster/peers/operation.ts';
import { isRejection, type Rejection } from '../../../commands/command.ts';
import type { ImportKey } from '../../../commands/keys/key-commands.ts';
import { importKey } from '../../../commands/keys/zone-keys.ts';
import type { Engine } from '../../../engine/engine.ts';
import { activeKeyOf, keysOf, successorOf, type ZoneKey } from '../../../projections/keys/key-rotation.ts';
import type { Keys } from '../keys/keys.ts';
import { hashAlgorithmOf, signingKey } from '../signing-key.ts';
import type { KeySyncClient } from './client.ts';
import { keySyncLimits, type ListedKey, type ListedZone } from './protocol.ts';

export interface ImportOptions {
  readonly engine: Pick<Engine, 'state' | 'execute'>;
  readonly keys: Pick<Keys, 'importKey' | 'errorOf' | 'canSign' | 'restoreFile'>;
  readonly client: KeySyncClient;
  /** The peer's name in events. */
  readonly from: string;
  readonly onRejected: (offer: Offer, rejection: Rejection) => void;
}

/** Returns the number of imported keys. Rejects with a `PeerError` if the peer sends invalid data. */
export async function importKeys(parts: ImportOptions, listed: readonly ListedZone[]): Promise<number> {
  const { engine, from } = parts;
  let imported = 0;
  for (const some of chunksOf(listed.filter(isStorable(parts)), keySyncLimits.privateKeysPerRequest / keySyncLimits.keysPerZone)) {
    const candidates = some.flatMap((zone) => offersOf(zone, keysOf(engine.state, zone.zone), from).map((offer) => ({ zone, offer })));
    const wanted = candidates.filter(({ offer }) => isWanted(parts, offer));
    const privateKeys = await fetchPrivateKeys(parts, wanted);
    for (const [index, { offer }] of wanted.entries()) {
      const outcome = await parts.keys.importKey(offer, privateKeys[index] as NonNullable<(typeof privateKeys)[number]>);
      // The peer must not take its announcement as followed, or the key is missing until the next poll.
      if (isRejection(outcome) && outcome.rejected === 'log-unavailable') throw new NotStoredError(`cannot store a key of ${offer.zone}`);
      if (isRejection(outcome)) reportRejection(parts, offer, outcome);
      else if (outcome.events.some(({ type }) => type === 'key.imported')) imported += 1;
    }
    for (const zone of some) await followPeer(parts, zone);
  }
  return imported;
}

/** Replaces the keys of a zone by the unrelated ones of the peer. Returns the number of imported keys. */
export async function replaceKeys(parts: ImportOptions, zone: ListedZone): Promise<number> {
  const wanted = offersOf(zone, [], parts.from).map((offer, index) => ({ zone, offer: { ...offer, replaces: index === 0 } }));
  const privateKeys = await fetchPrivateKeys(parts, wanted);
  let imported = 0;
  for (const [index, { offer }] of wanted.entries()) {
    if (!isRejection(await parts.keys.importKey(offer, privateKeys[index] as KeyObject))) imported += 1;
  }
  return imported;
}

/** Fetches the private keys that the log refers to, and whose files are lost. Returns their number. */
export async function restoreKeyFiles({ engine, keys, client }: ImportOptions, listed: readonly ListedZone[]): Promise<number> {
  const lost = listed.flatMap(({ zone, keys: theirs }) =>
    keysOf(engine.state, zone)
      .filter((own) => keys.errorOf(zone) !== undefined && !keys.canSign(own))
      .flatMap((own) => theirs.filter((key) => key.public_key === own.publicKey).map((key) => ({ zone, key }))),
  );
  let restored = 0;
  for (const some of chunksOf(lost, keySyncLimits.privateKeysPerRequest)) {
    const texts = await client.privateKeys(some.map(({ zone, key }) => ({ zone, key_tag: key.key_tag })));
    for (const [index, { zone, key }] of some.entries()) {
      const privateKey = readPrivateKey(texts[index] ?? '', key);
      if (privateKey === undefined) continue;
      keys.restoreFile(zone, privateKey);
      restored += 1;
    }
  }
  return restored;
}

const isStorable =
  ({ engine, keys }: ImportOptions) =>
  ({ zone }: ListedZone) =>
    engine.state.configuration?.zones.has(zone) === true && keys.errorOf(zone)?.code !== 'secrets-name-too-long';

/** For a zone without keys all are wanted, because the first import determines whether the next one is needed. */
function isWanted(parts: ImportOptions, offer: Offer): boolean {
  const { state } = parts.engine;
  if (keysOf(state, offer.zone).length === 0) return true;
  const decision = importKey({ kind: 'importKey', ...offer }, state);
  if (!Array.isArray(decision)) reportRejection(parts, offer, decision as Rejection);
  return Array.isArray(decision) && decision.length > 0;
}

/** Reports only rejections which mean that two overwatches sign with unrelated keys. */
function reportRejection({ onRejected }: ImportOptions, offer: Offer, rejection: Rejection): void {
  if (rejection.rejected === 'key-unrelated' || rejection.rejected === 'key-tag-taken') onRejected(offer, rejection);
}

async function fetchPrivateKeys({ client }: ImportOptions, wanted: readonly { readonly zone: ListedZone; readonly offer: Offer }[]) {
  if (wanted.length === 0) return [];
  const texts = await client.privateKeys(wanted.map(({ offer }) => ({ zone: offer.zone, key_tag: offer.keyTag })));
  return wanted.map(({ zone, offer }, index) => {
    const listed = listedOf(zone, offer);
    const text = texts[index];
    const key = listed === undefined || text === undefined ? undefined : readPrivateKey(text, listed);
    if (key === undefined) throw new PeerError(`invalid response: not the private key ${offer.keyTag} of ${offer.zone}`);
    return key;
  });
}

/**
 * If a peer has confirmed the new DS at all servers of the parent, it is confirmed here too, because the keys are the same. So the
 * rotation continues even if this node cannot query the parent.
 *
 *     the successor here   the same key at the peer   command
 *     announced            trusted                    trusted, for the peer's remaining time
 *     announced            active, retiring           trusted, without further delay
 *     any other stage      any                        none: its waiting period does not depend on the parent
 */
async function followPeer({ engine, from }: ImportOptions, { zone, keys }: ListedZone): Promise<void> {
  const successor = successorOf(keysOf(engine.state, zone));
  const peerKey = keys.find(({ public_key: publicKey }) => publicKey === successor?.publicKey);
  if (successor?.stage !== 'announced' || peerKey === undefined) return;
  const { stage, left_seconds: left } = peerKey;
  switch (stage) {
    case 'trusted':
    case 'active':
    case 'retiring': {
      const evidence = `confirmed by ${from}, where the key is ${stage}`;
      const dsTtlSeconds = stage === 'trusted' ? (left ?? 0) : 0;
      await engine.execute({
        command: { kind: 'confirmDs', zone, keyTag: successor.keyTag, dsTtlSeconds, evidence },
        actor: { kind: 'system', name: 'key sync' },
      });
      return;
    }
    case 'published':
    case 'announced':
      return;
    default:
      assertNever(stage);
  }
}

/*
 * Selects the keys of a peer to consider, in the order in which they can be imported. `importKey` decides about each. `active`,
 * `retiring` and `successor` are stages at the peer.
 *
 *     the zone here                              considered
 *     has no key                                 the retiring key as signing key, then the active one as its replacement;
 *                                                without a retiring key only the active one; then the successor
 *     signs with the peer's active key           the successor
 *     has the peer's active key in another       the active key, which replaces the signing key at once: the peer has
 *     stage, or not at all                       waited until resolvers accept it
 */

export type Offer = Omit<ImportKey, 'kind'>;

export function offersOf({ zone, keys }: ListedZone, local: readonly ZoneKey[], from: string): readonly Offer[] {
  const [active, retiring, successor] = [
    keys.find(({ stage }) => stage === 'active'),
    keys.find(({ stage }) => stage === 'retiring'),
    keys.find(({ stage }) => stage === 'published' || stage === 'announced' || stage === 'trusted'),
  ];
  if (active === undefined) return [];
  const offer = (key: ListedKey | undefined, role: { signs: boolean; takesOver?: boolean }): Offer[] =>
    key === undefined ? [] : [{ zone, ...partsOf(key), from, stage: key.stage, ...role }];
  if (local.length === 0) {
    const signing = offer(active, { signs: true, takesOver: retiring !== undefined });
    return [...offer(retiring, { signs: true }), ...signing, ...offer(successor, { signs: false })];
  }
  if (activeKeyOf(local)?.publicKey === active.public_key) return offer(successor, { signs: false });
  return offer(active, { signs: true, takesOver: true });
}

function partsOf({ key_tag: keyTag, algorithm, public_key: publicKey, successor_of: successorOf, created_at: createdAt }: ListedKey) {
  return { keyTag, algorithm, publicKey, successorOf, createdAt };
}

/** The listed key of an offer. */
function listedOf({ keys }: ListedZone, { keyTag }: Pick<Offer, 'keyTag'>): ListedKey | undefined {
  return keys.find((key) => key.key_tag === keyTag);
}

/* Validation of a received private key: it must match the listed public key and produce valid signatures. */

const bytesBeforePoint = 4;
const sample = Buffer.from('opengslb key check');

/** Undefined: not the private key of the listed public key. */
function readPrivateKey(text: string, { key_tag: keyTag, algorithm, public_key: publicKey }: ListedKey): KeyObject | undefined {
  try {
    const privateKey = createPrivateKey({ key: Buffer.from(text, 'base64'), format: 'der', type: 'pkcs8' });
    const key = signingKey(privateKey);
    const point = Buffer.from(key.dnskey.subarray(bytesBeforePoint));
    if (key.keyTag !== keyTag || key.algorithm !== algorithm || point.toString('base64') !== publicKey) return undefined;
    // A key file may contain a public key that does not match: then no resolver could validate its signatures.
    return verify(hashAlgorithmOf(algorithm), sample, { key: publicKeyOf(point, algorithm), dsaEncoding: 'ieee-p1363' }, key.sign(sample))
      ? privateKey
      : undefined;
  } catch {
    return undefined;
  }
}

function publicKeyOf(point: Buffer, algorithm: number): KeyObject {
  const half = point.length / 2;
  const [x, y] = [point.subarray(0, half), point.subarray(half)].map((number) => number.toString('base64url'));
  return createPublicKey({ key: { kty: 'EC', crv: algorithm === 13 ? 'P-256' : 'P-384', x: x as string, y: y as string }, format: 'jwk' });
}

export function privateKeyText(key: KeyObject): string {
  return key.export({ type: 'pkcs8', format: 'der' }).toString('base64');
}
