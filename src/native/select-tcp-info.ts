/**
 * Selects the implementation of TCP statistics for this machine. Without one, polls return the reason, and the caller continues
 * without samples.
 */
import { endianness } from 'node:os';
import type { SocketProblem, SocketWatch, WatchedSocket } from './socket-watch.ts';
import type { TcpInfo, TcpInfoOptions, TcpInfoStatus } from './tcp-info.ts';
import { noSamples } from './tcp-info-sampler.ts';

/** Never rejects. */
export async function openTcpInfo(options: TcpInfoOptions): Promise<TcpInfo> {
  try {
    if (process.platform === 'linux') return await openOnLinux(options);
    if (process.platform === 'win32') {
      const [{ openWindowsTcpInfo }, { windowsTcpApi }] = await Promise.all([
        import('./tcp-info-windows.ts'),
        import('./tcp-info-api-windows.ts'),
      ]);
      return openWindowsTcpInfo(options, windowsTcpApi);
    }
    return noTcpInfo(`TCP statistics require Linux or Windows, not ${process.platform}`);
  } catch (error) {
    return noTcpInfo(`cannot call the system: ${error instanceof Error ? error.message : String(error)}`);
  }
}

async function openOnLinux(options: TcpInfoOptions): Promise<TcpInfo> {
  if (!(await isKnownProcessor())) return noTcpInfo(`unsupported processor: ${process.arch}`);
  return (await import('./tcp-info-linux.ts')).openLinuxTcpInfo(options);
}

async function isKnownProcessor(): Promise<boolean> {
  const { knownProcessors, pointerBytes } = await import('./udp-socket-linux.ts');
  return knownProcessors.includes(process.arch) && endianness() === 'LE' && pointerBytes === 8;
}

export type OpenSocketWatch = (ports: readonly number[], found: (socket: WatchedSocket) => void) => SocketWatch | SocketProblem;

/** Never rejects. Windows does not announce closed connections, so it would miss the short ones. */
export async function selectSocketWatch(): Promise<OpenSocketWatch> {
  const unsupported = (reason: string) => () => ({ state: 'unsupported', reason, remedy: 'use the metrics of the application' }) as const;
  try {
    if (process.platform !== 'linux') return unsupported(`counting connections requires Linux, not ${process.platform}`);
    if (!(await isKnownProcessor())) return unsupported(`unsupported processor: ${process.arch}`);
    return (await import('./socket-watch-linux.ts')).openLinuxSocketWatch;
  } catch (error) {
    return unsupported(`cannot call the system: ${error instanceof Error ? error.message : String(error)}`);
  }
}

export function noTcpInfo(reason: string): TcpInfo {
  let status: TcpInfoStatus = { state: 'unsupported', reason, remedy: 'disable agent.latency_learning on this host' };
  return {
    kind: 'none',
    poll: async () => ({ status, samples: noSamples, connections: 0 }),
    close: async () => {
      status = { state: 'off' };
    },
  };
}
