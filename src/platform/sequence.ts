/** Runs asynchronous work one at a time, in the order of the calls. */

/** Work that fails does not stop later work. No result is kept, because it may be large. */
export function createSequence(): <T>(work: () => Promise<T>) => Promise<T> {
  let last = Promise.resolve();
  const ended = (): void => {};
  return (work) => {
    const result = last.then(work);
    last = result.then(ended, ended);
    return result;
  };
}
