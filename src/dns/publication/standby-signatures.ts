/**
 * Signs the addresses of standby servers before they are needed, so that the loss of a region does not wait for thousands of signatures.
 * Only names that answer with one address get such signatures, because the next set of several addresses is unknown. A node with few names
 * signs on demand instead.
 */
import type { Clock } from '../../platform/clock.ts';
import type { Time } from '../../platform/host/time.ts';
import { familyOf } from '../../projections/answers/address-family.ts';
import { ttlSecondsOf } from '../../projections/configuration/configuration.ts';
import type { State } from '../../projections/state.ts';
import { serversInUse } from '../../projections/traffic-moves/traffic-moves.ts';
import { type AnswerSource, variantRecords } from '../authority/records-at.ts';
import type { RecordsToSign } from '../dnssec/sign-many.ts';
import { loadBalancedName } from '../zones/zone.ts';
import { answersAtOnceMax } from './published-answers.ts';

export interface StandbySignatures {
  /** These services may have other servers or another TTL, or their signatures may be due. */
  request(services: Iterable<string>): void;
  /** Resolves when the running work has ended. */
  stop(): Promise<void>;
}

export interface StandbyParts {
  readonly state: State;
  readonly clock: Pick<Clock, 'now' | 'schedule'>;
  readonly table: AnswerSource;
  readonly sign: (records: RecordsToSign) => Promise<unknown>;
}

/** The change that caused the request is published first. */
const delayMs = 5_000;

export function createStandbySignatures(time: Time, { state, clock, table, sign }: StandbyParts): StandbySignatures {
  const due = new Set<string>();
  let cancel: (() => void) | undefined;
  let working: Promise<unknown> = Promise.resolve();
  let isStopped = false;

  function* dueRecords(): RecordsToSign {
    for (const service of due) {
      due.delete(service);
      yield* standbyRecords(state, table, service);
    }
  }

  return {
    request(services) {
      if (isStopped || (state.configuration?.domains.size ?? 0) <= answersAtOnceMax(time)) return;
      for (const service of services) due.add(service);
      cancel ??= clock.schedule(clock.now() + delayMs, () => {
        cancel = undefined;
        working = working.then(() => sign(dueRecords()));
      });
    },
    async stop() {
      isStopped = true;
      cancel?.();
      due.clear();
      await working;
    },
  };
}

/** One record set for each address, whether it is answered or not. */
function* standbyRecords(state: State, { zones }: AnswerSource, service: string): RecordsToSign {
  const { configuration: active } = state;
  const [domain, location] = [active?.domains.get(service), loadBalancedName(zones, service)];
  if (active === undefined || domain?.answers !== 'single' || location === undefined) return;
  const ttlSeconds = ttlSecondsOf(active.configuration, domain);
  for (const address of new Set(serversInUse(state, service).map((server) => server.address)))
    yield [location.zone, variantRecords(location.name, familyOf(address), [address], ttlSeconds)];
}
