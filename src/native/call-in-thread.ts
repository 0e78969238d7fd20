/** Calls C functions in koffi's threads, so that a long call does not block the event loop. */
import { loadKoffi } from './load-koffi.ts';

type Callback = (error: unknown, result: number | bigint) => void;

/** Arguments of running calls. The reference keeps their memory until the call returns. */
const inUse = new Set<readonly unknown[]>();

/** Resolves with the result; for a negative one, with the negated error number. */
export function callInThread<Parameters extends unknown[]>(
  call: (...values: Parameters) => number,
  ...values: Parameters
): Promise<number> {
  const { async: start } = call as unknown as { async: (...values: [...Parameters, Callback]) => void };
  inUse.add(values);
  return new Promise((resolve, reject) => {
    start(...values, (error, result) => {
      inUse.delete(values);
      // The error number belongs to this call only during the callback.
      if (error) reject(error);
      else resolve(result < 0 ? -loadKoffi().errno() : Number(result));
    });
  });
}
