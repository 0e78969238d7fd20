/**
 * Trades speed for memory while an overwatch has few servers, as one on a small web server has. Its code is then nearly all of its memory.
 *
 *     by default                                                            while memory is saved
 *     young generations grow to 32 MiB as code loads, since all survives    they keep their size
 *     code that runs now and then is compiled twice, into 10 MiB            only hot code is compiled
 *     the heap keeps its garbage until it has grown by a third              it is collected early, once the start is over
 *
 * With 600 servers, this would cost the checks two thirds more CPU time.
 */
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { trimFreeMemory } from '../../native/free-memory.ts';
import { heapGrowingPercent, releaseUnusedMemory } from './release-memory.ts';

export interface NodeSize {
  readonly countServers: () => number;
  /** A start would collect its garbage again and again with the flags for a started node. */
  readonly hasStarted: boolean;
}

const fewServersMax = 50;
/** The code of an overwatch takes 55 MiB of its heap. Much more is a large log, zone or table of clients, whatever the number of servers. */
const smallHeapBytesMax = 80 * 2 ** 20;

/** The flags of V8 apply to all threads. */
const modes = {
  saving: { flags: '--semi-space-growth-factor=1 --no-sparkplug --no-maglev', afterStart: '--memory-saver-mode', growingPercent: 3 },
  usual: {
    flags: '--semi-space-growth-factor=2 --sparkplug --maglev',
    afterStart: '--no-memory-saver-mode',
    growingPercent: heapGrowingPercent,
  },
} as const;

/** Call it before the code of the node is loaded. The returned function takes the place of `releaseUnusedMemory`. */
export function saveMemoryWhileSmall(sizeOfNode: () => NodeSize): () => Promise<void> {
  let mode: (typeof modes)[keyof typeof modes] = modes.usual;
  function adaptFlags(): void {
    const { hasStarted, countServers } = sizeOfNode();
    const before = mode;
    mode = getHeapStatistics().total_heap_size <= smallHeapBytesMax && countServers() <= fewServersMax ? modes.saving : modes.usual;
    if (mode === modes.usual && before === modes.usual) return;
    setFlagsFromString(hasStarted ? `${mode.flags} ${mode.afterStart} --heap-growing-percent=${mode.growingPercent}` : mode.flags);
  }
  adaptFlags();
  setInterval(adaptFlags, 1_000).unref();
  // The C library would keep about 10 MiB of each history thread that has ended.
  process.on('worker', (thread) => thread.once('exit', () => void (mode === modes.saving && trimFreeMemory())));
  return () => {
    adaptFlags();
    return releaseUnusedMemory(mode.growingPercent);
  };
}
