/**
 * Makes this thread load its modules with one file descriptor. Node 20 and early Node 22 open all files of an import graph at once,
 * and fail with EMFILE under a low `ulimit -n`. Their loader reads with `fs.promises.readFile(url)`; here that call becomes
 * synchronous, as it is in later versions. The documented way, `module.register`, would cost one more thread for each of ours.
 */
import { promises, readFileSync } from 'node:fs';

const { readFile } = promises;

Object.assign(promises, {
  readFile: async (...args: Parameters<typeof readFile>) =>
    args.length === 1 && args[0] instanceof URL ? readFileSync(args[0]) : readFile(...args),
});
