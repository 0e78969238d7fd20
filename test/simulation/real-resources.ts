/** Notices work that escapes the simulated world: every socket, process, thread, timer or file request that Node creates meanwhile. */
import { createHook } from 'node:async_hooks';

/** Promises and turns of the event loop, which the scheduler waits for, and objects of Node that do no work, such as the hook of a test. */
const harmless = /^(?:PROMISE|TickObject|Microtask|Immediate|Test|HTTP\w+|\w+REQUEST|STREAM_END_OF_STREAM|ZLIB|content-type-parser:run)$/;

/** Resolves to the result of the work, and to the type and the place of each resource that our own sources created. */
export async function withRealResources<T>(work: () => Promise<T>): Promise<{ result: T; resources: string[] }> {
  const resources = new Set<string>();
  const hook = createHook({
    init(_id, type) {
      if (harmless.test(type)) return;
      const stack = new Error().stack ?? '';
      // Node loads modules from real files, and keeps the text of the Date header until a timer fires.
      if (!/node:internal\/(?:modules|http:)/.test(stack))
        resources.add(`${type} ${/\/(?:src|node_modules)\/[^\s)]+/.exec(stack)?.[0] ?? stack}`);
    },
  });
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 30;
  hook.enable();
  try {
    return { result: await work(), resources: [...resources] };
  } finally {
    hook.disable();
    Error.stackTraceLimit = stackTraceLimit;
  }
}
