/** A machine of the simulated world. It gives each of its processes a host, and is what faults happen to: its power, disk and clock. */
import assert from 'node:assert/strict';
import { isIPv6 } from 'node:net';
import type { Io } from '../../cli/io.ts';
import { withoutRoute } from '../../events/health/check-errors.ts';
import { createDisk, type SimulatedDisk } from './disk/disk.ts';
import { checkingInvariants } from './invariants.ts';
import type { Lifetime } from './lifetime.ts';
import type { SimulatedNetwork } from './network/network.ts';
import { isLoopbackAddress } from './network/station.ts';
import { type MachineParts, type ProcessParts, type SimulatedProcess, startProcess } from './process.ts';
import type { Scheduler } from './scheduler.ts';
import { seededRandomness } from './seeded-randomness.ts';
import type { Request, Response, Servers } from './servers.ts';
import { type DnsProbe, simulatedDnsWorkers } from './simulated-dns-workers.ts';
import { type LogLocks, simulatedLogs } from './simulated-logs.ts';
import { simulatedProbes } from './simulated-probes.ts';
import { simulatedTime } from './simulated-time.ts';
import { createSystemd, type SimulatedSystemd } from './systemd.ts';

export interface WorldParts {
  readonly seed: number;
  /** `Time.slowdown` of all processes. */
  readonly slowdown: number;
  readonly scheduler: Scheduler;
  readonly network: SimulatedNetwork;
  readonly servers: Servers;
  /** A scenario calls these listeners after each step, so that the nodes check their invariants. */
  readonly stepListeners: Set<() => void>;
  readonly onBrokenInvariant: (machine: string, breach: string) => void;
  /** `runCommandLine`, which the world cannot import, because a command creates the world. */
  readonly commandLine: (args: readonly string[], io: Io) => Promise<void>;
}

export interface MachineSettings {
  /** The host name. */
  readonly name: string;
  /** Servers at these addresses run on the machine. Its own requests to them pass no firewall and no uplink. */
  readonly addresses: readonly [string, ...string[]];
  /** Its interface has this address instead of the first one, which is behind NAT without hairpinning. */
  readonly localAddress?: string | undefined;
}

export type ProcessSettings = Pick<ProcessParts, 'env' | 'stdin'>;

export interface CommandResult {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface Machine extends MachineSettings {
  readonly disk: SimulatedDisk;
  readonly systemd: SimulatedSystemd;
  readonly isOn: () => boolean;
  /** Those that have not ended. */
  readonly processes: () => readonly SimulatedProcess[];
  /** Calls the listener with each line that a later process writes. */
  onLine(listener: (line: string) => void): void;
  /** Starts any code as a process. */
  start(main: (io: Io) => Promise<unknown>, settings?: ProcessSettings): SimulatedProcess;
  /** Starts `opengslb` with these arguments. */
  spawn(args: readonly string[], settings?: ProcessSettings): SimulatedProcess;
  /** The same, and lets time pass until the command has ended. */
  run(args: readonly string[], settings?: ProcessSettings): Promise<CommandResult>;
  /** Runs any code as a process, and lets time pass until it has its result. */
  call<T>(work: (io: Io) => Promise<T>): Promise<T>;
  /** What a request from this machine meets at a server. Undefined: no packet gets through. */
  request(server: Request, isCheck?: boolean): Response | undefined;
  /** Its requests to servers find no route for IPv6. Returns the function that restores the route. */
  loseIpv6(): () => void;
  /** Ends all processes in silence, and drops or tears what they have not synced. */
  cutPower(): void;
  /** Switches the machine on, and starts its enabled units. */
  boot(): void;
  /** Cuts the power, and leaves an empty disk. */
  wipe(): void;
  /** Cuts the power, and gives the machine other addresses. The old ones stay silent. */
  move(addresses: Machine['addresses']): void;
  /** Sets the system clock. It keeps its offset across a power loss. */
  stepClock(byMs: number): void;
  readonly clockOffsetMs: () => number;
  /** Of the last process that has served DNS. */
  readonly dns: () => DnsProbe | undefined;
}

/** A command that takes longer is taken to hang. */
const commandMsMax = 86_400_000;

export function createMachine(
  { seed, slowdown, scheduler, network, servers, stepListeners, onBrokenInvariant, commandLine }: WorldParts,
  settings: MachineSettings,
): Machine {
  const { name, localAddress } = settings;
  let { addresses } = settings;
  const disk = createDisk({ scheduler, seed, name });
  const attach = () =>
    network.attach({ name, addresses: addresses.with(0, localAddress ?? addresses[0]), natAddress: localAddress && addresses[0] });
  let link = attach();
  const locks: LogLocks = new Set();
  const running = new Set<SimulatedProcess>();
  const lineListeners: ((line: string) => void)[] = [];
  let starts = 0;
  let clockOffsetMs = 0;
  let isOn = true;
  let ipv6Losses = 0;
  let dns: DnsProbe | undefined;

  function request(given: Request, isCheck = false): Response | undefined {
    if (ipv6Losses > 0 && isIPv6(given.address)) return { afterMs: 1, status: null, error: withoutRoute.ENETUNREACH };
    // A configuration for a single machine has servers at loopback addresses, which all machines of a scenario share.
    const isOwn = (isLoopbackAddress(given.address) || given.address === 'localhost') && !servers.has(given);
    const isLocal = isOwn || given.address === localAddress;
    const server = isLocal ? { ...given, address: addresses[0] } : given;
    const delays = isLocal ? { connectMs: 0, exchangeMs: 0 } : network.drawDelays(name, server, isCheck ? 'checks' : undefined);
    if (delays === undefined) return undefined;
    const response = servers.respond({ source: addresses[0], ...server, isCheck }, scheduler.now());
    const sendsData = response.status !== null && (server.path ?? server.host) !== undefined;
    const { connectMs, exchangeMs } = delays;
    return { connectMs, ...response, afterMs: connectMs + response.afterMs + (sendsData ? exchangeMs : 0) };
  }

  function partsFor(lifetime: Lifetime): MachineParts {
    const time = simulatedTime(scheduler, lifetime, () => clockOffsetMs, slowdown);
    let isGuarded = false;
    const files = disk.filesFor(lifetime, () => isGuarded);
    starts += 1;
    return {
      name,
      time,
      files,
      randomness: seededRandomness(seed, `${name} process ${starts}`),
      network: link.networkFor(lifetime, time),
      logs: simulatedLogs(disk, locks, lifetime),
      systemctl: systemd.systemctlFor(lifetime),
      async nodeHost(host) {
        if (disk.isHung()) await new Promise<void>((resolve) => disk.serve(lifetime, resolve));
        return {
          ...host,
          guardFiles() {
            isGuarded = true;
            return () => void (isGuarded = false);
          },
          probes: simulatedProbes(lifetime, (server) => request(server, true)),
          addInvariant: checkingInvariants(lifetime, (breach) => onBrokenInvariant(name, breach), stepListeners, disk.isHung),
          startDnsWorkers: async () => simulatedDnsWorkers(host, (probe) => (dns = probe)),
        };
      },
    };
  }

  const start: Machine['start'] = (main, settings) => {
    assert(isOn, `${name} is on`);
    const started = startProcess({ scheduler, partsFor, ...settings }, main);
    running.add(started);
    for (const listener of lineListeners) started.onLine(listener);
    started.lifetime.onEnd(() => running.delete(started));
    return started;
  };
  const spawn: Machine['spawn'] = (args, settings) => start((io) => commandLine(args, io), settings);
  const systemd = createSystemd({ scheduler, files: disk.files, spawn: (args, env) => spawn(args, { env }) });
  systemd.boot();

  async function ended(started: SimulatedProcess): Promise<CommandResult> {
    await scheduler.runUntil(scheduler.now() + commandMsMax, started.lifetime.isEnded);
    const { exitCode: code, stdout, stderr } = started;
    assert(code !== undefined, `a process on ${name} ends; its output is:\n${stdout}${stderr}`);
    return { code, stdout, stderr };
  }

  function cutPower(): void {
    isOn = false;
    link.setPower(false);
    systemd.halt();
    for (const each of running) each.end('power-loss');
    disk.cutPower();
  }

  return {
    name,
    localAddress,
    get addresses() {
      return addresses;
    },
    disk,
    systemd,
    isOn: () => isOn,
    processes: () => [...running],
    onLine: (listener) => void lineListeners.push(listener),
    start,
    spawn,
    run: (args, settings) => ended(spawn(args, settings)),
    async call<T>(work: (io: Io) => Promise<T>) {
      let result: Promise<T> | undefined;
      const { code } = await ended(start((io) => (result = work(io)).catch(() => {}).then(() => io.exit())));
      assert(code === 0 && result !== undefined, `a call on ${name} is not interrupted`);
      return result;
    },
    request,
    loseIpv6() {
      ipv6Losses += 1;
      return () => void (ipv6Losses -= 1);
    },
    cutPower,
    boot() {
      isOn = true;
      link.setPower(true);
      systemd.boot();
    },
    wipe() {
      cutPower();
      disk.wipe();
    },
    move(to) {
      cutPower();
      addresses = to;
      link = attach();
      link.setPower(false);
    },
    stepClock(byMs) {
      clockOffsetMs += byMs;
    },
    clockOffsetMs: () => clockOffsetMs,
    dns: () => dns,
  };
}
