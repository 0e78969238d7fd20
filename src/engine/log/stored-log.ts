/** Reads, for one question, a log that another thread has opened and passes on as bytes. */
import type { Codec } from './batch-codec.ts';
import { openChainedLog } from './chained/chained-log.ts';
import type { EventLog, StoredLog } from './log.ts';

export function openStoredLog({ node, start, end, read }: StoredLog, codec: Codec): EventLog {
  const reject = () => Promise.reject(new Error('this log is read-only'));
  const changes = { write: reject, sync: reject, recover: reject, recordStart: reject, remove: reject, reclaim: reject };
  return openChainedLog({ store: { ...changes, read, size: reject, close: async () => {} }, node, codec, start, end, isOfQuestion: true });
}
