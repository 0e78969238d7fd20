/**
 * Worker thread of a gossip member. It runs nothing else, so no other work delays it. gossip-client.ts starts it with the
 * settings as worker data; the first message on its port is the start result, then notifications follow.
 */
import assert from 'node:assert/strict';
import { parentPort, workerData } from 'node:worker_threads';
import { machine } from '../../../platform/host/machine.ts';
import { type MemberCommand, type MemberSettings, type StartResult, serializeError } from './gossip-commands.ts';
import { startMember } from './gossip-member.ts';

assert(parentPort !== null, 'this file runs in a worker thread');
const port = parentPort;
const sendResult = (result: StartResult) => port.postMessage(result);

async function runMember(): Promise<void> {
  try {
    const member = await startMember(machine, workerData as MemberSettings, (notification) => port.postMessage(notification));
    port.on('message', (command: MemberCommand) => member.execute(command));
    sendResult({ type: 'started', started: member.started });
  } catch (error) {
    sendResult({ type: 'startFailed', error: serializeError(error) });
  }
}

void runMember();
