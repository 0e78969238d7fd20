/** The command line on the machine. */
import { machineLogs } from '../engine/log/machine/machine-logs.ts';
import { machineSystemd } from '../nodes/install/machine-systemd.ts';
import { machineWindows } from '../nodes/service/machine-windows.ts';
import { machine } from '../platform/host/machine.ts';
import type { Io } from './io.ts';
import { machineSignals } from './machine-signals.ts';

export const machineIo: Io = {
  ...machine,
  logs: machineLogs,
  get stdin() {
    return process.stdin;
  },
  get stdout() {
    return process.stdout;
  },
  get stderr() {
    return process.stderr;
  },
  setExitCode(code) {
    process.exitCode = code;
  },
  exit: (code) => process.exit(code ?? process.exitCode),
  signals: machineSignals,
  invocation: {},
  systemd: machineSystemd,
  ...(process.platform === 'win32' && { windows: machineWindows }),
  async nodeProcess() {
    const [{ openLog }, { releaseUnusedMemory, keepMemorySmall }, { saveMemoryWhileSmall }, { lockCode }] = await Promise.all([
      import('../platform/logger.ts'),
      import('../platform/host/release-memory.ts'),
      import('../platform/host/save-memory.ts'),
      import('../platform/host/lock-code.ts'),
    ]);
    return { openLog, releaseUnusedMemory, keepMemorySmall, saveMemoryWhileSmall, lockCode };
  },
  nodeHost: async () => (await import('../nodes/machine-node-host.ts')).machineNodeHost,
};
