/** Waits for a condition, and says what was awaited if it never holds. */
import assert from 'node:assert/strict';

/** `undefined` and `false`: not yet. Any other value ends the wait and is its result. */
type Look<T> = () => T | undefined | false | Promise<T | undefined | false>;

export interface Waiting {
  /** Real time after which the wait fails. Default: a minute. */
  readonly withinMs?: number | undefined;
  /**
   * What happens between two looks. Milliseconds: a pause. `0`: one turn of the event loop, which misses no short state. A function: for
   * example, one that advances a virtual clock. Default: as long as the look took, from 20 to 500 ms, because a look that starts a
   * program would otherwise occupy a core.
   */
  readonly pause?: number | (() => Promise<unknown>);
  /** What there is instead, for the message of the failure. */
  readonly instead?: () => unknown;
}

/** Without `what`, the message of the failure has the source text of `look`. */
export function until<T>(what: string, look: Look<T>, waiting?: Waiting): Promise<T>;
export function until<T>(look: Look<T>, waiting?: Waiting): Promise<T>;
export async function until<T>(what: string | Look<T>, look?: Look<T> | Waiting, waiting: Waiting = {}): Promise<T> {
  if (typeof what !== 'string') return until(String(what), what, look as Waiting | undefined);
  const { withinMs = 60_000, instead } = waiting;
  const deadline = performance.now() + withinMs;
  for (;;) {
    const lookedAt = performance.now();
    const seen = await (look as Look<T>)();
    if (seen !== undefined && seen !== false) return seen;
    if (performance.now() > deadline) {
      assert.fail(`not within ${withinMs} ms: ${what}${instead === undefined ? '' : `; instead: ${JSON.stringify(instead())}`}`);
    }
    const { pause = Math.min(Math.max(performance.now() - lookedAt, 20), 500) } = waiting;
    await (typeof pause === 'function'
      ? pause()
      : new Promise((resolve) => (pause === 0 ? setImmediate(resolve) : setTimeout(resolve, pause))));
  }
}
