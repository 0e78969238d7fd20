/** The thread of `watched-thread.test.ts`: sends one message, and never returns to its event loop. */
import { type MessagePort, parentPort, receiveMessageOnPort, workerData } from 'node:worker_threads';
import { cFunction, loadKoffi } from '../../../src/native/load-koffi.ts';
import { beat } from '../../../src/platform/threads/heartbeat.ts';

const port = parentPort as MessagePort;
const bytes = new Uint8Array(new ArrayBuffer(8));

/** Each returns one round of the loop. */
const behaviours = {
  waits: () => () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0),
  spins: () => () => {},
  blocks: () => cFunction('int pause()'),
  works: () => () => {
    if (receiveMessageOnPort(port) === undefined) return;
    beat();
    port.postMessage('done');
  },
  declares() {
    loadKoffi();
    return () => cFunction('int getpid()');
  },
  calls() {
    const read = cFunction('intptr_t read(int fd, void *data, size_t length)');
    return () => [read(-1, bytes, bytes.length), loadKoffi().errno(), loadKoffi().address(bytes)];
  },
};
export type Behaviour = keyof typeof behaviours;

const round = behaviours[workerData as Behaviour]();
port.postMessage('started');
for (;;) round();
