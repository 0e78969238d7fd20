/**
 * A failed check is more than one bit. A redirect, a login or a bot protection fails a check with a status below 500, while the server may
 * serve every browser. Such a server *responds*, if it has passed before. `answers/responding-servers.ts` prefers it to a dead one.
 */
import type { DataOf } from '../../events/event.ts';
import type { SteadyStatus } from './hysteresis.ts';

type Outcome = Pick<DataOf<'validation.recorded'>, 'ok' | 'status'>;

interface Results extends Readonly<Pick<SteadyStatus, 'status' | 'brief'>> {
  readonly lastOkAt: number | null;
  readonly respondedAgo?: number;
}

/** One lost packet must not move the clients, so a server responds until it has had more other failures in a row. */
const missedMax = 1;

export function failsBelow500({ ok, status }: Outcome): boolean {
  return !ok && status !== null && status < 500;
}

/** Returns undefined if the server does not respond after this result. `status` already includes the result. */
export function respondedAgoAfter({ status, lastOkAt, respondedAgo }: Results, outcome: Outcome): number | undefined {
  if (outcome.ok) return status === 'healthy' ? undefined : respondedAgo;
  if (failsBelow500(outcome) && lastOkAt !== null) return 0;
  return respondedAgo !== undefined && respondedAgo < missedMax ? respondedAgo + 1 : undefined;
}

/** Whether such a result may change what the fallback knows about a failing server, although that server keeps its status. */
export function mayChangeFailure(health: Results, outcome: Outcome): boolean {
  return health.brief !== undefined || respondedAgoAfter(health, outcome) !== health.respondedAgo;
}
