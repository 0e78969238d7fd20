/** Worker thread that packs one configuration and ends. Started only by reload.ts. */
import assert from 'node:assert/strict';
import { parentPort, workerData } from 'node:worker_threads';
import { machine } from '../../../platform/host/machine.ts';
import { type PreparationRequest, packConfiguration } from './pack-configuration.ts';

assert(parentPort !== null, 'runs only as a worker thread');

const packed = packConfiguration(machine, workerData as PreparationRequest);
const buffers = 'pieces' in packed ? [packed.bytes, ...packed.pieces] : [];
parentPort.postMessage(
  packed,
  buffers.map(({ buffer }) => buffer as ArrayBuffer),
);
