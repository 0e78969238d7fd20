/** Worker thread that answers questions about the past. Started only by open-history.ts, which has the protocol. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { parentPort, workerData } from 'node:worker_threads';
import { LogError, type StoredLog } from '../engine/log/log.ts';
import { unpack } from '../engine/log/packed-records.ts';
import { machine } from '../platform/host/machine.ts';
import { createAnswerer } from './history-answerer.ts';
import type { HistoryRequest, ThreadData } from './history-request.ts';
import type { ThreadMessage, ThreadReply } from './open-history.ts';
import { SettingError } from './what-if/policy-settings.ts';

assert(parentPort !== null, 'runs only as a worker thread');
const port = parentPort;

const answer = createAnswerer(machine.files, workerData as ThreadData);

const receive = async <T>(): Promise<T> => ((await once(port, 'message')) as [T])[0];
const send = (message: ThreadMessage): void => port.postMessage(message);

async function* read(from: number): ReturnType<StoredLog['read']> {
  for (let message: ThreadMessage = { kind: 'read', from }; ; message = { kind: 'next' }) {
    send(message);
    const reply = await receive<ThreadReply>();
    if (reply === 'cancel') throw new Error('the question was cancelled');
    if (reply === 'end') return;
    yield [...unpack(reply)];
  }
}

async function answerRequests(): Promise<void> {
  for (;;) {
    const request = await receive<HistoryRequest>();
    try {
      send({ kind: 'result', result: await answer(request, read) });
    } catch (error) {
      const known = error instanceof SettingError ? { code: 'setting' as const, remedy: error.remedy } : {};
      const ofLog = error instanceof LogError ? { code: error.code, remedy: error.remedy } : known;
      send({ kind: 'error', error: error as Error, ...ofLog });
    }
  }
}

void answerRequests();
