/** The logs of the machine. LevelDB is loaded at the first use, so that commands without a log start quickly. */
import type { LogStorage } from '../log-storage.ts';

const load = async (): Promise<LogStorage> => (await import('./level-storage.ts')).levelStorage;

export const machineLogs: LogStorage = {
  openOwn: async (directory, options) => (await load()).openOwn(directory, options),
  openStopped: async (directory) => (await load()).openStopped(directory),
  openLive: async (directory) => (await load()).openLive(directory),
  create: async (directory, node, start) => (await load()).create(directory, node, start),
  lock: async (directory) => (await load()).lock(directory),
  rejectOpen: async (directory) => (await load()).rejectOpen(directory),
};
