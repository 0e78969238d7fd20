/**
 * Decides how many test processes run at once. Most slow tests wait rather than compute, and some of them measure time, so no fixed
 * number is both fast and reliable. One process runs for each core; a further one starts only while most of a core is idle.
 */
import { cpus } from 'node:os';

const idleCoresMin = 0.8;

/** Returns a function for the average number of idle cores since its previous call. Work at low priority gives way, so it counts as idle. */
function idleMeter() {
  const read = () => ({ at: performance.now(), idleMs: cpus().reduce((sum, { times }) => sum + times.idle + times.nice, 0) });
  let last = read();
  return () => {
    const before = last;
    last = read();
    return (last.idleMs - before.idleMs) / (last.at - before.at);
  };
}

/** Calls `run` for each item in order, for `least` to `most` of them at once. Resolves when all have ended. */
export function runPool(items, run, { least, most, idleCores = idleMeter(), sampleMs = 2_000 }) {
  const waiting = [...items];
  let running = 0;
  return new Promise((resolve, reject) => {
    const sampling = setInterval(() => {
      if (idleCores() >= idleCoresMin && running < most && waiting.length > 0) startNext();
    }, sampleMs);

    function startNext() {
      running += 1;
      run(waiting.shift()).then(() => {
        running -= 1;
        fill();
      }, reject);
    }

    function fill() {
      while (running < least && waiting.length > 0) startNext();
      if (running > 0) return;
      clearInterval(sampling);
      resolve();
    }
    fill();
  });
}
