/** Sends messages to the service supervisor of the machine: over its socket, or with a program where the native library is missing. */
import { hasKoffi } from '../../native/load-koffi.ts';
import { type NotifySocket, noNotifySocket, openNotifySocket } from '../../native/notify-socket.ts';
import { runCommand } from '../run-command.ts';

const programTimeoutMs = 10_000;
const waitingMessagesMax = 100;

export async function connectSupervisor(address: string, warn: (reason: string) => void): Promise<NotifySocket> {
  if (!hasKoffi()) return notifyByProgram(address, warn);
  try {
    return await openNotifySocket(address);
  } catch (error) {
    warn((error as Error).message);
    return noNotifySocket;
  }
}

/** Sends each message with systemd-notify(1), in order. systemd accepts that only with `NotifyAccess=all`. */
function notifyByProgram(address: string, warn: (reason: string) => void): NotifySocket {
  let last = Promise.resolve();
  let waiting = 0;
  let isOpen = true;
  async function run(message: string): Promise<void> {
    const { problem } = await runCommand(['systemd-notify', ...message.split('\n')], programTimeoutMs, { NOTIFY_SOCKET: address });
    if (problem !== undefined) warn(`systemd-notify failed: ${problem}`);
    waiting -= 1;
  }
  return {
    send(message) {
      if (!isOpen || waiting >= waitingMessagesMax) return;
      waiting += 1;
      last = last.then(() => run(message));
    },
    close() {
      isOpen = false;
    },
  };
}
