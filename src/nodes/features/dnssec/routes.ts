/**
 * DNSSEC key routes with the paths of the original: DS records for the parent, rotation state and operator commands.
 * Responses contain public key data only.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import { commandEnvelope, commandHeaders, executeCommand, reasonText, senderOf } from '../../../api/execute-command.ts';
import { identityOf } from '../../../api/http/authentication.ts';
import { ApiError, rejectionError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { adminAccess, flag, formatDeadline, noQuery, responses, routeSchema, viewerAccess } from '../../../api/http/shapes.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { formatTime } from '../../../base/format-time.ts';
import { domainName, isoTime } from '../../../base/values/scalars.ts';
import { isRejection } from '../../../commands/command.ts';
import type { KeySync, SyncResult } from '../../../dns/dnssec/key-sync/key-sync.ts';
import { keySyncLimits } from '../../../dns/dnssec/key-sync/protocol.ts';
import { dsRecordOf, dsText } from '../../../dns/dnssec/keys/key-records.ts';
import type { Keys } from '../../../dns/dnssec/keys/keys.ts';
import { keyLimits } from '../../../dns/dnssec/keys/limits.ts';
import { keyStages } from '../../../events/keys/keys.ts';
import { truncateText } from '../../../platform/truncate-text.ts';
import { dnskeyTtlSecondsOf } from '../../../projections/answers/record-ttls.ts';
import { keyFlags, keysOf, stepOfZone, successorOf, type ZoneKey } from '../../../projections/keys/key-rotation.ts';
import type { State } from '../../../projections/state.ts';

const keyTag = z.int().describe('Key tag in signatures and DS records.');
const algorithm = z.int().describe('13: ECDSA P-256 with SHA-256. 14: ECDSA P-384 with SHA-384.');
const stage = z.enum(keyStages);

const keySchema = z.strictObject({
  zone: z.string(),
  key_tag: keyTag,
  algorithm,
  flags: z.literal(keyFlags),
  public_key: z.string().describe('Base64, as in the DNSKEY record.'),
  created_at: isoTime,
  age_seconds: z.number(),
  node_id: z.string().describe('Node that generated the key, or the peer that sent it.'),
  can_sign: z.boolean().describe('Whether this node has the private key.'),
  stage: stage.describe('Stage in the rotation; the `active` key signs.'),
  since: isoTime,
  until: isoTime.nullable().describe('Earliest end of the stage; null: not limited by time.'),
  successor_of: z.int().nullable(),
});

interface DnssecContext extends RouteContext {
  readonly keys: Keys;
  readonly keySync: KeySync;
}

function encodeKey({ log, keys, clock }: DnssecContext, key: ZoneKey): z.output<typeof keySchema> {
  const { zone, keyTag: tag, createdAt, from, since, until } = key;
  return {
    zone,
    key_tag: tag,
    algorithm: key.algorithm,
    flags: keyFlags,
    public_key: key.publicKey,
    created_at: formatTime(createdAt),
    age_seconds: Math.max(0, clock.now() - createdAt) / 1_000,
    node_id: from === 'this node' ? log.node : from,
    can_sign: keys.canSign(key),
    stage: key.stage,
    since: formatTime(since),
    until: until === null ? null : formatDeadline(clock, until),
    successor_of: key.successorOf,
  };
}

const dsSchema = z.strictObject({
  zone: z.string(),
  key_tag: keyTag,
  algorithm,
  digest_type: z.literal(2),
  digest: z.string(),
  ds_record: z.string().describe('Record in the format for the parent zone.'),
  created_at: isoTime.describe('Time when the key was generated.'),
  stage: stage.describe('Stage of the key.'),
});

/**
 * The DS records that the parent should publish: of the active key, and of its successor once all resolvers can know
 * it.
 */
function encodeDs(keys: readonly ZoneKey[]): z.output<typeof dsSchema>[] {
  const wanted = keys.filter(({ stage: at }) => at !== 'published' && at !== 'retiring');
  return wanted.map((key) => {
    const { keyTag: tag, digest } = dsRecordOf(key, 2);
    return {
      zone: key.zone,
      key_tag: tag,
      algorithm: key.algorithm,
      digest_type: 2,
      digest: digest.toUpperCase(),
      ds_record: dsText(key),
      created_at: formatTime(key.createdAt),
      stage: key.stage,
    };
  });
}

const zoneSchema = z.strictObject({
  zone: z.string(),
  signed: z.boolean(),
  signing_key_tag: z.int().nullable().describe('Tag of the key that signs the records; null: none yet.'),
  successor: z.int().nullable().describe('Tag of the next key; null: no rotation, or the next key is already active.'),
  dnskey_ttl_seconds: z.int().describe('TTL of the DNSKEY record in the active configuration.'),
  next_step: z
    .enum(['key', 'rotate', 'announced', 'ask-parent', 'active', 'remove'])
    .nullable()
    .describe('Next step of the rotation; null: none.'),
  until: isoTime.nullable().describe('Earliest time of the next step; null: not limited by time.'),
  parent: z
    .strictObject({ result: z.enum(['published', 'waiting', 'failed']), message: z.string(), at: isoTime })
    .nullable()
    .describe('Latest DS query to the parent zone while the new key is announced.'),
  blocked_by: z.string().nullable().describe('Peer that delays the next step, because it does not have the key yet; null: none.'),
  key_error: z.string().nullable().describe('Why this node cannot use the keys of the zone, with the remedy; null: no error.'),
});

function encodeZone({ engine, keys, clock }: DnssecContext, zone: string): z.output<typeof zoneSchema> {
  const zoneKeys = keysOf(engine.state, zone);
  const next = stepOfZone(engine.state, zone);
  const lastCheck = keys.lastParentCheck(zone);
  const signing = keys.signingOf(zone);
  return {
    zone,
    signed: signing !== undefined,
    signing_key_tag: signing?.dataKey.keyTag ?? null,
    successor: successorOf(zoneKeys)?.keyTag ?? null,
    dnskey_ttl_seconds: engine.state.configuration === undefined ? 0 : dnskeyTtlSecondsOf(engine.state.configuration.configuration),
    next_step: zoneKeys.length === 0 ? 'key' : (next?.step ?? null),
    until: next === undefined || next.step === 'ask-parent' ? null : formatDeadline(clock, next.at),
    parent: lastCheck === undefined ? null : { result: lastCheck.result, message: lastCheck.message, at: formatTime(lastCheck.at) },
    blocked_by: keys.blockedBy(zone) ?? null,
    key_error: keyErrorOf(keys, zone) ?? null,
  };
}

function keyErrorOf(keys: Keys, zone: string): string | undefined {
  const error = keys.errorOf(zone);
  return error && `${error.message}; ${error.remedy}`;
}

/** The zones to sign. */
function signedZonesOf({ configuration }: State): readonly string[] {
  return configuration?.configuration.overwatch.dnssec.enabled ? [...configuration.zones] : [];
}

const enabled = z.boolean().describe('Whether DNS answers are signed.');
const message = z.string().optional().describe('Why answers are not signed, or which zones have no key yet.');
const zone = domainName.describe('Signed zone.');
const ofOneZone = z.strictObject({ zone: zone.optional().describe('Default: all zones.') });

const dsAnswer = z.strictObject({ enabled, message, ds_records: z.array(dsSchema), generated_at: isoTime });
const keysAnswer = z.strictObject({ enabled, message, keys: z.array(keySchema), generated_at: isoTime });
const syncSchema = z.strictObject({
  running: z.boolean().describe('Whether peers are configured.'),
  poll_interval: z.string(),
  fingerprint: z
    .string()
    .nullable()
    .describe('Fingerprint of the certificate of this node, for the configuration of its peers; null: key sync is disabled.'),
  port: z.int().nullable().describe('Port for requests of peers; null: none.'),
  peers: z.array(
    z.strictObject({
      peer: z.string().describe('URL of the peer.'),
      fingerprint: z.string().nullable(),
      last_sync: isoTime.nullable().describe('Time of the last request.'),
      last_success: isoTime.nullable().describe('Time of the last complete sync.'),
      last_error: z.string().nullable().describe('Error of the latest attempt; null: it succeeded.'),
      rejected_keys: z.int().describe('Number of unrelated keys that were rejected since the start.'),
    }),
  ),
});
const statusAnswer = z.strictObject({
  enabled,
  message,
  zones: z.array(zoneSchema),
  keys: z.array(keySchema),
  sync: syncSchema.optional(),
  generated_at: isoTime,
});
const done = z.strictObject({ success: z.literal(true), message: z.string(), repeated: z.boolean() });
const changeAnswer = z.strictObject({ ...zoneSchema.shape, keys: z.array(keySchema), repeated: z.boolean() });

const zoneBody = z.strictObject({ zone });
const dsSeenBody = z.strictObject({
  zone,
  key_tag: z.int().min(0).max(65_535).optional().describe('Tag of the key of the DS record. Default: the announced key.'),
  ds_ttl_seconds: z
    .int()
    .min(0)
    .max(604_800)
    .default(keyLimits.dsTtlSecondsDefault)
    .describe('TTL of the DS records in the parent zone. Resolvers may cache the old ones for this long.'),
});
const reasonBody = z.strictObject({ zone, reason: reasonText });
const forceQuery = z.strictObject({ force: flag.describe('Aborts although the parent may already publish the new DS record.') });

export function dnssecRoutes(api: Api, context: DnssecContext): void {
  readRoutes(api, context);
  changeRoutes(api, context);
}

function readRoutes(api: Api, context: DnssecContext): void {
  const { state } = context.engine;
  const { generatedAt } = context;
  const wanted = (name: string | undefined) => (name === undefined ? [...state.keys.keys()] : [findZone(context, name)]);
  const shown = (zones: readonly string[]) => zones.flatMap((name) => keysOf(state, name).map((key) => encodeKey(context, key)));

  const dsSchema = routeSchema('List DS records for parent zones', ofOneZone, dsAnswer);
  api.get('/dnssec/ds', { config: viewerAccess, schema: dsSchema }, ({ query }) => ({
    ...enabledOf(context),
    ds_records: wanted(query.zone).flatMap((name) => encodeDs(keysOf(state, name))),
    generated_at: generatedAt(),
  }));

  const keysSchema = routeSchema('List public zone keys', ofOneZone, keysAnswer);
  api.get('/dnssec/keys', { config: viewerAccess, schema: keysSchema }, ({ query }) => ({
    ...enabledOf(context),
    keys: shown(wanted(query.zone)),
    generated_at: generatedAt(),
  }));

  const statusSchema = routeSchema('Get DNSSEC status, keys and rotations', noQuery, statusAnswer);
  api.get('/dnssec/status', { config: viewerAccess, schema: statusSchema }, () => {
    const sync = state.configuration?.configuration.overwatch.dnssec.key_sync;
    return {
      ...enabledOf(context),
      zones: signedZonesOf(state).map((name) => encodeZone(context, name)),
      keys: shown([...state.keys.keys()]),
      ...(sync !== undefined && { sync: encodeSync(context, sync.poll_interval) }),
      generated_at: generatedAt(),
    };
  });
}

function changeRoutes(api: Api, context: DnssecContext): void {
  const { engine } = context;
  const after = (name: string, repeated: boolean) => ({
    ...encodeZone(context, name),
    keys: keysOf(engine.state, name).map((key) => encodeKey(context, key)),
    repeated,
  });

  const rotateSchema = {
    summary: 'Start a key rotation',
    querystring: noQuery,
    headers: commandHeaders,
    body: zoneBody,
    response: responses(changeAnswer),
  };
  api.post('/dnssec/rotate', { config: adminAccess, schema: rotateSchema }, async (request) => {
    const outcome = await context.keys.rotate(request.body.zone, senderOf(identityOf(request), request.headers['idempotency-key']));
    if (isRejection(outcome)) throw rejectionError(outcome);
    return after(request.body.zone, outcome.repeated);
  });

  const dsSeenSchema = {
    summary: 'Confirm that the parent publishes the new DS record',
    querystring: noQuery,
    headers: commandHeaders,
    body: dsSeenBody,
    response: responses(changeAnswer),
  };
  api.post('/dnssec/ds-seen', { config: adminAccess, schema: dsSeenSchema }, async (request) => {
    const { zone: name, key_tag: keyTag = null, ds_ttl_seconds: dsTtlSeconds } = request.body;
    const identity = identityOf(request);
    const evidence = truncateText(`DS confirmed by ${identity.actor.name}`, 2_000);
    const command = { kind: 'confirmDs', zone: name, keyTag, dsTtlSeconds, evidence } as const;
    const { repeated } = await executeCommand(engine, commandEnvelope(identity, request.headers['idempotency-key'], command));
    return after(name, repeated);
  });

  const abortSchema = {
    summary: 'Abort a key rotation',
    querystring: forceQuery,
    headers: commandHeaders,
    body: reasonBody,
    response: responses(changeAnswer),
  };
  api.post('/dnssec/abort', { config: adminAccess, schema: abortSchema }, async (request) => {
    const command = { kind: 'abortRotation', ...request.body, force: request.query.force } as const;
    const { repeated } = await executeCommand(engine, commandEnvelope(identityOf(request), request.headers['idempotency-key'], command));
    return after(request.body.zone, repeated);
  });

  const removeSchema = {
    summary: 'Remove the keys of a zone that is no longer served',
    querystring: noQuery,
    headers: commandHeaders,
    body: reasonBody,
    response: responses(done),
  };
  api.post('/dnssec/remove', { config: adminAccess, schema: removeSchema }, async (request) => {
    const command = { kind: 'removeZoneKeys', ...request.body } as const;
    const { repeated } = await executeCommand(engine, commandEnvelope(identityOf(request), request.headers['idempotency-key'], command));
    return { success: true as const, message: `removed all keys of ${request.body.zone}`, repeated };
  });

  const syncRoute = routeSchema('Fetch keys from peers now', noQuery, done);
  api.post('/dnssec/sync', { config: adminAccess, schema: syncRoute }, async () => {
    const { keySync } = context;
    if (keySync.peers().length === 0) throw new ApiError('no-peers', 'key sync has no peers', 'configure overwatch.peers');
    const limit = new AbortController();
    const round = await Promise.race([keySync.syncNow(), timeout(keySyncLimits.syncNowMsMax, limit.signal)]);
    limit.abort();
    return { success: true as const, message: describeRound(round), repeated: false };
  });
}

/** Resolves to nothing, so that the response tells the client to check the status later. */
async function timeout(ms: number, signal: AbortSignal): Promise<undefined> {
  await sleep(ms, undefined, { signal, ref: false }).catch(() => {});
  return undefined;
}

function describeRound(round: SyncResult | undefined): string {
  if (round === undefined) return 'key sync is running; GET /api/v1/dnssec/status shows the result';
  const { requested, imported, failures } = round;
  const text = `queried ${requested} ${requested === 1 ? 'peer' : 'peers'}, imported ${imported} ${imported === 1 ? 'key' : 'keys'}`;
  return failures.length === 0 ? text : `${text}; failed: ${failures.join('; ')}`;
}

function encodeSync({ keySync }: DnssecContext, interval: string): z.output<typeof syncSchema> {
  const peers = keySync.peers();
  return {
    running: peers.length > 0,
    poll_interval: interval,
    fingerprint: keySync.fingerprint(),
    port: keySync.port(),
    peers: peers.map(({ url, fingerprint = null, lastSync, lastSuccess, lastError, rejectedKeys }) => ({
      peer: url,
      fingerprint,
      last_sync: orNull(lastSync),
      last_success: orNull(lastSuccess),
      last_error: lastError,
      rejected_keys: rejectedKeys,
    })),
  };
}

const orNull = (at: number | null) => (at === null ? null : formatTime(at));

function findZone(context: DnssecContext, name: string): string {
  const { state } = context.engine;
  if (state.keys.has(name) || signedZonesOf(state).includes(name)) return name;
  const remedy = 'GET /api/v1/dnssec/status lists the signed zones';
  throw new ApiError('unknown-zone', `${name} is not signed by this node`, remedy);
}

/**
 *     signing available   dnssec.enabled   zones without a key   enabled   message
 *     no                  any              -                     no        DNSSEC is not available
 *     yes                 false            -                     no        DNSSEC is disabled
 *     yes                 true             some                  yes       names of these zones
 *     yes                 true             none                  yes       -
 */
function enabledOf({ engine, keys }: DnssecContext): { readonly enabled: boolean; readonly message?: string } {
  if (engine.state.configuration?.configuration.overwatch.dnssec.enabled !== true)
    return { enabled: false, message: 'DNSSEC is disabled: overwatch.dnssec.enabled is false' };
  const zones = keys.withoutKey();
  if (zones.length === 0) return { enabled: true };
  const names = `${zones.slice(0, 5).join(', ')}${zones.length > 5 ? `, and ${zones.length - 5} more` : ''}`;
  return { enabled: true, message: `zones without a key: ${names}` };
}
