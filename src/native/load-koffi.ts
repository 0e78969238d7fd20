/**
 * Loads koffi, whose binary is an optional package. No file imports it: a bundle would move the import to its top, and then fail as a
 * whole instead of the module that has a fallback.
 */
import { createRequire } from 'node:module';
import type Koffi from 'koffi';
import { withTerminationLock } from './termination-lock.ts';

type Library = ReturnType<typeof Koffi.load>;

let loaded: typeof Koffi | Error | undefined;
let cLibrary: Library | undefined;

function load(): typeof Koffi | Error {
  try {
    return withTerminationLock(() => createRequire(import.meta.url)('koffi'));
  } catch (cause) {
    return new Error(`cannot load koffi: ${(cause as Error).message.split('\n')[0]}`, { cause });
  }
}

export function hasKoffi(): boolean {
  loaded ??= load();
  return !(loaded instanceof Error);
}

/** Throws if its binary cannot be loaded. In a worker thread, use only `errno` and `address` outside the termination lock. */
export function loadKoffi(): typeof Koffi {
  loaded ??= load();
  if (loaded instanceof Error) throw loaded;
  return loaded;
}

/** Declares a function of the C library by its prototype. Throws without koffi, or if the library lacks the function. */
export function cFunction(prototype: string): ReturnType<Library['func']> {
  const koffi = loadKoffi();
  return withTerminationLock(() => {
    cLibrary ??= koffi.load(null);
    return cLibrary.func(prototype);
  });
}
