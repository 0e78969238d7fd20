/**
 * Executes dynamic updates (RFC 2136 section 3) as changes of challenges. The MAC is the idempotency key, which is stored and shared. So a
 * retransmitted or replayed update succeeds without a second effect, also on a peer and after a restart.
 */
import type { Sharing } from '../../cluster/peers/sharing.ts';
import { isRejection } from '../../commands/command.ts';
import type { ChallengeChange } from '../../commands/intent/challenge-commands.ts';
import type { Engine } from '../../engine/engine.ts';
import type { Logger } from '../../platform/logger.ts';
import { isChallengeName, permitsChallenge } from '../../projections/intent/challenges.ts';
import { changesIn } from '../../projections/intent/intent.ts';
import { classIn, types, typeText } from '../protocol/codes.ts';
import { dnsLimits } from '../protocol/limits.ts';
import { isAtOrBelow, nameOf, textOf } from '../protocol/names.ts';
import { printableName } from '../server/query-log.ts';
import { nameBytes, readSections, type WireRecord } from './message.ts';
import { awaitPropagation, type PropagationParts, propagationLimits } from './propagation.ts';
import { type AuthenticatedUpdate, authenticate, signedResponse, type UpdateRcode, type UpdateService } from './received-update.ts';
import { signatureErrorOf } from './signed-request.ts';
import { classAny, type TsigKey, tsigErrors } from './tsig.ts';

export interface AcmeKey extends TsigKey {
  readonly names: readonly string[];
}

interface UpdateParts extends PropagationParts {
  readonly engine: Engine;
  readonly logger: Pick<Logger, 'warn' | 'error'>;
  readonly sharing: Sharing;
  readonly keys: () => readonly AcmeKey[];
}

interface Failure {
  readonly rcode: UpdateRcode;
  readonly reason: string;
  readonly tsigError?: number;
}

const classNone = 254;
/** A captured update can be sent any number of times. */
const logEveryMs = 1_000;

export function updateResponder({ engine, clock, logger, sharing, keys, served }: UpdateParts): UpdateService['respond'] {
  const nowSeconds = () => Math.floor(clock.systemNow() / 1_000);
  /** By MAC. */
  const running = new Map<string, Promise<Failure | undefined>>();
  let loggedAt = -Infinity;

  async function execute(update: AuthenticatedUpdate, mac: string, address: string): Promise<Failure | undefined> {
    const names = keys().find((key) => key === update.key)?.names ?? [];
    const changes = requestedChanges(update, names, engine.state.configuration?.zones ?? new Set());
    if ('rcode' in changes) return changes;
    const key = textOf(update.key.name);
    const idempotencyKey = `tsig-${mac}`;
    await sharing.caughtUp;
    const outcome = await engine.execute({
      command: { kind: 'changeChallenges', holder: `key ${key}`, changes },
      actor: { kind: 'tool', name: key, address },
      idempotencyKey,
      origin: sharing.origin,
    });
    if (isRejection(outcome)) {
      const isRefused = outcome.rejected === 'invalid-challenge' || outcome.rejected === 'too-many-changes';
      return { rcode: isRefused ? 'REFUSED' : 'SERVFAIL', reason: `${outcome.error}; ${outcome.remedy}` };
    }
    // A repeated update waits too: the first one may have failed.
    const recorded = outcome.events.flatMap(changesIn).find(({ request }) => request?.key === idempotencyKey);
    const { overwatches, failure } = await awaitPropagation({ sharing, clock, served }, changes, recorded, propagationLimits.updateMsMax);
    if (failure !== undefined) return { rcode: 'SERVFAIL', reason: failure };
    const missing = overwatches.filter(({ status }) => status === 'missing').map(({ node }) => node);
    if (missing.length > 0) logger.warn({ key, overwatches: missing }, 'challenge not confirmed by all overwatches');
    return undefined;
  }

  return (packet, address) => {
    const update = authenticate(packet, keys());
    if (Buffer.isBuffer(update)) return update;
    const responseFor = (failure: Failure | undefined): Buffer => {
      if (failure !== undefined && clock.now() >= loggedAt + logEveryMs) {
        loggedAt = clock.now();
        logger.warn({ key: textOf(update.key.name), address, rcode: failure.rcode, reason: failure.reason }, 'dynamic update rejected');
      }
      return signedResponse(update, failure?.rcode ?? 'NOERROR', nowSeconds(), failure?.tsigError);
    };
    const tsigError = signatureErrorOf(update, nowSeconds());
    if (tsigError !== 0) {
      const reason = tsigError === tsigErrors.badTime ? 'the clock of the client differs; synchronize both' : 'its MAC is truncated';
      return responseFor({ rcode: 'NOTAUTH', reason, tsigError });
    }
    const mac = update.signature.mac.toString('hex');
    const known = running.get(mac);
    if (known !== undefined) return known.then(responseFor);
    if (running.size >= dnsLimits.updatesWaitingMax) return responseFor({ rcode: 'SERVFAIL', reason: 'too many updates are waiting' });
    const result = execute(update, mac, address)
      .catch((error: unknown): Failure => {
        logger.error({ err: error }, 'dynamic update failed');
        return { rcode: 'SERVFAIL', reason: 'the command failed' };
      })
      .finally(() => running.delete(mac));
    running.set(mac, result);
    return result.then(responseFor);
  };
}

const notAChallenge =
  'does not have the form _acme-challenge.NAME. If the client followed a CNAME, give its target that form, or set LEGO_DISABLE_CNAME_SUPPORT=true if it is that of a wildcard';

function requestedChanges(
  update: AuthenticatedUpdate,
  names: readonly string[],
  zones: ReadonlySet<string>,
): readonly ChallengeChange[] | Failure {
  const { zone } = update;
  const [prerequisites = [], updates] = readSections(update.bytes) ?? [];
  if (updates === undefined || zone.type !== types.SOA) return { rcode: 'FORMERR', reason: 'it is malformed' };
  if (zone.class !== classIn || !zones.has(textOf(zone.name)) || nameOf(textOf(zone.name)) !== zone.name)
    return { rcode: 'NOTAUTH', reason: `${printableName(nameBytes(zone.name))} is no zone of this overwatch` };
  if (prerequisites.length > 0) return { rcode: 'NOTIMP', reason: 'prerequisites are not supported' };
  const changes: ChallengeChange[] = [];
  for (const record of updates) {
    const [name, shown] = [textOf(record.name), printableName(nameBytes(record.name))];
    if (!isAtOrBelow(record.name, zone.name)) return { rcode: 'NOTZONE', reason: `${shown} is outside the zone of the update` };
    if (!isWellFormed(record)) return { rcode: 'FORMERR', reason: `the record of ${shown} is malformed` };
    if (record.type !== types.TXT && record.type !== types.ANY)
      return { rcode: 'REFUSED', reason: `${shown} ${typeText(record.type)}: keys set only TXT records of challenges` };
    if (!isChallengeName(name)) return { rcode: 'REFUSED', reason: `${shown} ${notAChallenge}` };
    // A label may contain a dot.
    if (nameOf(name) !== record.name || !permitsChallenge(names, name))
      return { rcode: 'REFUSED', reason: `${shown} is not the challenge of a name in dns.acme_keys[].names` };
    if (record.class === classAny) changes.push({ action: 'remove', name });
    else if (record.rdata[0] !== record.rdata.length - 1) return { rcode: 'REFUSED', reason: `the value of ${shown} is not one string` };
    else changes.push({ action: record.class === classIn ? 'add' : 'remove', name, value: record.rdata.toString('latin1', 1) });
  }
  return changes;
}

/** RFC 2136 section 3.4.1.2. */
function isWellFormed({ class: recordClass, type, ttlSeconds, rdata }: WireRecord): boolean {
  const isData = type < types.IXFR || type > types.ANY;
  if (recordClass === classAny) return ttlSeconds === 0 && rdata.length === 0 && (isData || type === types.ANY);
  return isData && (recordClass === classIn || (recordClass === classNone && ttlSeconds === 0));
}
