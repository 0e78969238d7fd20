/** The side of a worker thread in the protocol of `reading-thread.ts`. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { parentPort } from 'node:worker_threads';
import { LogError, type StoredLog } from '../../engine/log/log.ts';
import { unpack } from '../../engine/log/packed-records.ts';
import type { QuestionError, ThreadMessage, ThreadReply } from './reading-thread.ts';

/** Resolves with the result. `sendPart` resolves when the main thread needs the next part. */
type Answer<Q> = (question: Q, read: StoredLog['read'], sendPart: (part: unknown) => Promise<unknown>) => Promise<unknown>;

export async function serveQuestions<Q>(answer: Answer<Q>, Rejection: QuestionError): Promise<void> {
  assert(parentPort !== null, 'runs only in a worker thread');
  const port = parentPort;
  const receive = async <T>(): Promise<T> => ((await once(port, 'message')) as [T])[0];
  const send = (message: ThreadMessage): void => port.postMessage(message);

  function exchange(message: ThreadMessage): Promise<ThreadReply> {
    send(message);
    return receive();
  }

  async function* read(from: number): ReturnType<StoredLog['read']> {
    for (let reply = await exchange({ kind: 'read', from }); reply !== 'end'; reply = await exchange({ kind: 'next' })) {
      if (typeof reply === 'string') throw new Error('the question was cancelled');
      yield [...unpack(reply)];
    }
  }

  for (;;) {
    const question = await receive<Q>();
    try {
      send({ kind: 'result', result: await answer(question, read, (part) => exchange({ kind: 'part', part })) });
    } catch (error) {
      const known = error instanceof Rejection ? { code: 'question' as const, remedy: error.remedy } : {};
      const ofLog = error instanceof LogError ? { code: error.code, remedy: error.remedy } : known;
      send({ kind: 'error', error: error as Error, ...ofLog });
    }
  }
}
