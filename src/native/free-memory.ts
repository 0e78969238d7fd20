/**
 * Configures GNU's C library to return freed memory to the system. By default it adapts to large allocations, keeps
 * ever larger areas for each thread, and never returns their free ends: after a large batch that is as much as all
 * memory in use. With another C library this does nothing.
 */
import { cFunction } from './load-koffi.ts';

interface Malloc {
  trim(pad: number): number;
  option(name: number, value: number): number;
}

/** Names of `mallopt`, as malloc.h has them. */
const trimThreshold = -1;
const mmapThreshold = -3;

/**
 * Larger allocations get their own pages, which are returned when they are freed. Setting this also disables the
 * adaptive threshold.
 */
const ownPagesFromBytes = 1024 * 1024;
/** Free memory that an area may keep at its end. */
const keptAtEndBytes = 128 * 1024;

function loadMalloc(): Malloc | undefined {
  if (process.platform !== 'linux') return undefined;
  try {
    return {
      trim: cFunction('int malloc_trim(size_t pad)') as Malloc['trim'],
      option: cFunction('int mallopt(int name, int value)') as Malloc['option'],
    };
  } catch {
    return undefined;
  }
}

/** Applies from now on. Returns whether the C library accepted it. */
export async function limitRetainedMemory(): Promise<boolean> {
  const malloc = loadMalloc();
  if (malloc === undefined) return false;
  return malloc.option(mmapThreshold, ownPagesFromBytes) === 1 && malloc.option(trimThreshold, keptAtEndBytes) === 1;
}

/** Returns free memory between allocations to the system. Returns whether the C library accepted the call. */
export async function trimFreeMemory(): Promise<boolean> {
  const malloc = loadMalloc();
  malloc?.trim(0);
  return malloc !== undefined;
}
