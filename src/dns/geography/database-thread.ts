/** Worker thread that reads one database and ends. Started only by load-database.ts. */
import assert from 'node:assert/strict';
import { parentPort, workerData } from 'node:worker_threads';
import { machine } from '../../platform/host/machine.ts';
import { type DatabaseRequest, readDatabase } from './read-database.ts';

assert(parentPort !== null, 'runs only as a worker thread');
parentPort.postMessage(readDatabase(machine, workerData as DatabaseRequest));
