/** Reads the settings of a unit that the simulated systemd follows (systemd.service(5)). It has no drop-ins, quotes or specifiers. */
import type { Signal } from '../../cli/signals.ts';

export interface UnitFile {
  /** Of `ExecStart=`, without the program. */
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** The folders that exist before the start, with their modes. */
  readonly folders: readonly (readonly [path: string, mode: number])[];
  readonly startTimeoutMs: number;
  readonly stopTimeoutMs: number;
  /** Ends the process for `systemctl restart`. */
  readonly restartSignal: Signal;
  readonly restartDelayMs: number;
  readonly restartsAfter: (exitCode: number) => boolean;
}

/** Success, SIGHUP, SIGINT and SIGTERM. */
const cleanExitCodes = [0, 129, 130, 143];

const assignments = (text: string): [string, string][] =>
  Array.from(text.matchAll(/^(\w+)=(.*)$/gm), ([, name = '', value = '']) => [name, value]);

const milliseconds = (span: string): number => Number.parseInt(span, 10) * (span.endsWith('min') ? 60_000 : 1_000);

/** `read`: the text of a file, or nothing if it is missing. */
export function parseUnitFile(text: string, read: (path: string) => string): UnitFile {
  const lines = assignments(text);
  const all = (name: string): string[] => lines.flatMap(([each, value]) => (each === name ? [value] : []));
  const last = (name: string, otherwise = ''): string => all(name).at(-1) ?? otherwise;
  const folders = [
    { setting: 'StateDirectory', variable: 'STATE_DIRECTORY', parent: '/var/lib' },
    { setting: 'RuntimeDirectory', variable: 'RUNTIME_DIRECTORY', parent: '/run' },
  ].flatMap(({ setting, variable, parent }) =>
    all(setting).map((name) => ({ variable, path: `${parent}/${name}`, mode: Number.parseInt(last(`${setting}Mode`, '755'), 8) })),
  );
  const variables = [...all('Environment'), ...all('EnvironmentFile').map((path) => read(path.replace(/^-/, '')))];
  return {
    args: last('ExecStart').split(' ').slice(1),
    env: Object.fromEntries([...folders.map(({ variable, path }) => [variable, path]), ...variables.flatMap(assignments)]),
    folders: folders.map(({ path, mode }) => [path, mode]),
    startTimeoutMs: milliseconds(last('TimeoutStartSec', '90s')),
    stopTimeoutMs: milliseconds(last('TimeoutStopSec', '90s')),
    restartSignal: last('RestartKillSignal', 'SIGTERM') as Signal,
    restartDelayMs: milliseconds(last('RestartSec', '0s')),
    restartsAfter: (exitCode) =>
      last('Restart') === 'on-failure' && !cleanExitCodes.includes(exitCode) && !all('RestartPreventExitStatus').includes(String(exitCode)),
  };
}
