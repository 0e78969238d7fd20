/**
 * The systemd of a simulated machine, on which the package is installed. It runs the command lines of `config/systemd` as `Type=notify`.
 * An enabled unit is a link on the disk, so it survives a boot and not a wipe. There is no watchdog, so a paused node is not killed, and
 * no `ExecStartPre=`, which only runs a migration.
 */

import type { Signal } from '../../cli/signals.ts';
import { machineSystemd } from '../../nodes/install/machine-systemd.ts';
import type { Systemd } from '../../nodes/install/systemd-unit.ts';
import type { Files } from '../../platform/host/files.ts';
import { createLifetime, type Lifetime } from './lifetime.ts';
import type { SimulatedProcess } from './process.ts';
import type { Scheduler } from './scheduler.ts';
import { parseUnitFile, type UnitFile } from './unit-file.ts';

/** Resolves to the reason if it fails, and only while the time moves. A unit is named as for systemctl, such as `opengslb-agent`. */
type Job = (unit: string) => Promise<string | undefined>;

export interface SimulatedSystemd {
  /** For `MachineParts`. It knows `daemon-reload`, `enable` and `disable` with `--now`, and the four jobs. */
  systemctlFor(lifetime: Lifetime): Systemd['systemctl'];
  /** Installs the units, and starts those that are enabled. Call it for a new machine too. */
  boot(): void;
  /** Call it when the power is cut: nothing is started until the next boot. */
  halt(): void;
  /** Resolves when the node is ready or has failed. */
  readonly start: Job;
  readonly stop: Job;
  readonly restart: Job;
  readonly reload: Job;
  /** The newest process of a unit, which may have ended. */
  processOf(unit: string): SimulatedProcess | undefined;
}

export interface SystemdOptions {
  readonly scheduler: Scheduler;
  /** Direct access to the disk. */
  readonly files: Files;
  /** Starts a command line on the machine. */
  readonly spawn: (args: readonly string[], env: NodeJS.ProcessEnv) => SimulatedProcess;
}

interface Run {
  readonly file: UnitFile;
  readonly child: SimulatedProcess;
  /** Resolves to the reason if the node did not become ready. */
  readonly started: Promise<string | undefined>;
  readonly ended: Promise<void>;
  /** Whether a job ends it, so that it is not restarted. */
  isStopped: boolean;
}

const packagedUnits = ['opengslb-overwatch.service', 'opengslb-agent.service', 'opengslb-monitor.service'];
const packageFolder = '/usr/lib/systemd/system';
const enabledFolder = '/etc/systemd/system/multi-user.target.wants';

const fullName = (unit: string): string => unit.replace(/(?:\.service)?$/, '.service');

export function createSystemd({ scheduler, files, spawn }: SystemdOptions): SimulatedSystemd {
  const runs = new Map<string, Run>();
  /** Of systemd itself, from a boot to the loss of power. */
  let own = createLifetime(scheduler);
  const read = (path: string): string => (files.existsSync(path) ? files.readFileSync(path, 'utf8') : '');
  const pathOf = (unit: string): string | undefined =>
    machineSystemd.unitFolders.map((folder) => `${folder}/${fullName(unit)}`).find((path) => files.existsSync(path));
  const running = (unit: string): Run | undefined => {
    const run = runs.get(fullName(unit));
    return run?.child.exitCode === undefined ? run : undefined;
  };

  async function start(unit: string): Promise<string | undefined> {
    if (running(unit)?.isStopped) await running(unit)?.ended;
    if (own.isEnded()) return 'the machine is off';
    const path = pathOf(unit);
    if (path === undefined) return `Unit ${fullName(unit)} not found.`;
    return (running(unit) ?? launch(fullName(unit), parseUnitFile(read(path), read))).started;
  }

  function launch(unit: string, file: UnitFile): Run {
    for (const [path, mode] of file.folders) files.mkdirSync(path, { recursive: true, mode });
    const child = spawn(file.args, { ...file.env, NOTIFY_SOCKET: '/run/systemd/notify' });
    const ended = new Promise<void>((resolve) => child.lifetime.onEnd(() => resolve()));
    const run: Run = { file, child, started: readiness(unit, child, file.startTimeoutMs, own), ended, isStopped: false };
    child.lifetime.onEnd((ending) => {
      if (ending === 'power-loss' || !file.restartsAfter(child.exitCode as number)) return;
      own.after(file.restartDelayMs, () => void (run.isStopped || runs.get(unit) !== run || start(unit)));
    });
    runs.set(unit, run);
    return run;
  }

  async function end(unit: string, signalOf: (file: UnitFile) => Signal): Promise<undefined> {
    const run = runs.get(fullName(unit));
    if (run === undefined) return;
    // A second signal would cut the drain of an agent short.
    if (!run.isStopped) run.child.signal(signalOf(run.file));
    run.isStopped = true;
    const cancel = own.after(run.file.stopTimeoutMs, run.child.kill);
    await run.ended;
    cancel();
  }

  const jobs = {
    start,
    stop: (unit) => end(unit, () => 'SIGTERM'),
    restart: (unit) => end(unit, ({ restartSignal }) => restartSignal).then(() => start(unit)),
    async reload(unit) {
      const run = running(unit);
      run?.child.signal('SIGHUP');
      return run === undefined ? `${fullName(unit)} is not active, cannot reload.` : undefined;
    },
  } satisfies Record<string, Job>;

  async function systemctl(args: readonly string[]): Promise<string | undefined> {
    const [verb = '', unit = ''] = args.filter((word) => word !== '--now');
    if (verb === 'daemon-reload') return undefined;
    const path = pathOf(unit);
    if (path === undefined) return `Unit ${fullName(unit)} not found.`;
    if (Object.hasOwn(jobs, verb)) return jobs[verb as keyof typeof jobs](unit);
    if (verb !== 'enable' && verb !== 'disable') return `Unknown command verb '${verb}'.`;
    files.rmSync(`${enabledFolder}/${fullName(unit)}`, { force: true });
    if (verb === 'enable') files.symlinkSync(path, `${enabledFolder}/${fullName(unit)}`);
    return args.includes('--now') ? jobs[verb === 'enable' ? 'start' : 'stop'](unit) : undefined;
  }

  return {
    ...jobs,
    systemctlFor: (caller) => (args) =>
      new Promise((resolve) => {
        caller.after(0, () => systemctl(args).then((problem) => caller.after(0, () => resolve(problem))));
      }),
    boot() {
      own.end('power-loss');
      own = createLifetime(scheduler);
      installPackage(files);
      for (const unit of files.readdirSync(enabledFolder).sort()) void start(unit);
    },
    halt: () => own.end('power-loss'),
    processOf: (unit) => runs.get(fullName(unit))?.child,
  };
}

function installPackage(files: Files): void {
  for (const folder of ['/run/systemd/system', packageFolder, enabledFolder]) files.mkdirSync(folder, { recursive: true, mode: 0o755 });
  for (const unit of packagedUnits)
    if (!files.existsSync(`${packageFolder}/${unit}`)) files.writeFileSync(`${packageFolder}/${unit}`, machineSystemd.packagedUnit(unit));
}

/** Kills a node that is not ready in time. */
function readiness(unit: string, child: SimulatedProcess, timeoutMs: number, systemd: Lifetime): Promise<string | undefined> {
  const cancel = systemd.after(timeoutMs, child.kill);
  return new Promise<string | undefined>((resolve) => {
    child.onNotify((message) => void (message.split('\n').includes('READY=1') && resolve(undefined)));
    child.lifetime.onEnd(() => resolve(`Job for ${unit} failed with the exit code ${child.exitCode}. ${child.stderr}`.trim()));
  }).finally(cancel);
}
