/**
 * The files of a node after its start, when a disk that hangs must stop nothing else. Synchronous calls have a deadline (`file-thread.ts`).
 * Of the calls in the background, one read and one write are under way, so they cannot fill the thread pool of libuv. Reads never wait for
 * writes, because a frozen file system and the other disks can still be read.
 */
import fs from 'node:fs';
import { fileURLToPath } from 'node:url';
import { createFileThread } from './file-thread.ts';

type Call = (...args: unknown[]) => unknown;
type Access = 'read' | 'write';

/** These are in memory. Every resolver of Node reads the last two by itself, which keeps them there. */
const inMemory = /^\/(?:proc\/|sys\/|var\/run\/secrets\/|etc\/(?:hosts|resolv\.conf)$)/;

function accessOf(name: string, [, flags = 'r']: readonly unknown[]): Access {
  if (!name.startsWith('open')) return /^(?:access|exists|[fl]?stat|read|realpath)/.test(name) ? 'read' : 'write';
  const { O_WRONLY, O_RDWR, O_CREAT } = fs.constants;
  return flags === 'r' || (typeof flags === 'number' && (flags & (O_WRONLY | O_RDWR | O_CREAT)) === 0) ? 'read' : 'write';
}

/** An object whose methods are called through `around`, which also receives the original. */
function intercepted<T extends object>(target: T, around: (name: string, args: unknown[], call: () => unknown) => unknown): T {
  return new Proxy(target, {
    get(_target, name) {
      const member = Reflect.get(target, name);
      if (typeof member !== 'function' || typeof name !== 'string') return member;
      return (...args: unknown[]) => around(name, args, () => (member as Call).apply(target, args));
    },
  });
}

function limitedPromises(): typeof fs.promises {
  const last: Record<Access, Promise<unknown>> = { read: Promise.resolve(), write: Promise.resolve() };
  function inTurn(access: Access, call: () => unknown): Promise<unknown> {
    const result = last[access].then(call);
    last[access] = Promise.allSettled([result]).then(() => {});
    return result;
  }
  return intercepted(fs.promises, async (name, args, call) => {
    if (inMemory.test(String(args[0]))) return call();
    const access = accessOf(name, args);
    const result = await inTurn(access, call);
    if (name !== 'open') return result;
    // A folder is opened for reading in order to sync it.
    return intercepted(result as object, (method, _args, ofHandle) => inTurn(method === 'sync' ? 'write' : access, ofHandle));
  });
}

export function createGuardedFiles(): typeof fs {
  const threads = { read: createFileThread(), write: createFileThread() };
  /** `late`: a call that still uses the descriptor. Its number must not be given to another file before that has ended. */
  const opened = new Map<unknown, { readonly path: string; late?: Promise<void> | undefined }>();
  return intercepted({ ...fs, promises: limitedPromises() }, (name, args, call) => {
    if (args[0] instanceof URL) args[0] = fileURLToPath(args[0]);
    const file = opened.get(args[0]) ?? { path: String(args[0]) };
    if (name === 'closeSync') {
      opened.delete(args[0]);
      return file.late === undefined ? call() : void file.late.then(call).catch(() => {});
    }
    if (!name.endsWith('Sync') || inMemory.test(file.path)) return call();
    const thread = threads[accessOf(name, args)];
    const wasLate = thread.late() !== undefined;
    try {
      const result = thread.call(name, args, file.path);
      if (name === 'openSync') opened.set(result, file);
      return result;
    } finally {
      if (!wasLate) file.late ??= thread.late();
    }
  });
}
