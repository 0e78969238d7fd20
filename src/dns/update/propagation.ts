/** An ACME server may ask any nameserver as soon as the client has its response, so the response waits for all of them, but not for long. */

import type { Confirmation } from '../../cluster/peers/confirmations.ts';
import type { Sharing } from '../../cluster/peers/sharing.ts';
import type { IntentChange } from '../../events/intent/intent.ts';
import type { Clock } from '../../platform/clock.ts';

/** The response must arrive within 2 s. */
const waitMsMax = 1_800;
const againMs = 100;

/** Resolves to the last known status on each overwatch. `since`: the arrival of the request. */
export async function awaitPropagation(
  sharing: Sharing,
  change: IntentChange,
  clock: Clock,
  since: number,
): Promise<readonly Confirmation[]> {
  const until = since + waitMsMax;
  let last: readonly Confirmation[] = [{ node: change.node, status: 'missing', reason: 'no confirmation within 2 s' }];
  const poll = async (): Promise<void> => {
    while (clock.now() < until) {
      last = await sharing.confirm(change);
      if (last.every(({ status }) => status !== 'missing')) return;
      await new Promise<void>((resolve) => clock.schedule(clock.now() + againMs, resolve));
    }
  };
  let cancel = () => {};
  await Promise.race([poll(), new Promise<void>((resolve) => (cancel = clock.schedule(until, resolve)))]);
  cancel();
  return last;
}
