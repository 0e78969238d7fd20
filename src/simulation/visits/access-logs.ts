/** Writes the requests of clients and checks to the access logs of a scenario, and executes the steps about those logs. */
import { userAgent as checkAgent } from '../../inputs/health/checks/check-kinds.ts';
import type { Actions } from '../actions.ts';
import type { End } from '../node-process.ts';
import type { Machine } from '../world/machine.ts';
import { clientTimeoutMs, type Request } from '../world/servers.ts';
import type { World } from '../world/world.ts';
import { type LogFile, type LogFormat, type LoggedRequest, logLine } from './log-files.ts';
import type { LogStep } from './log-steps.ts';
import { hostOf, visitorAddress, visitorPath } from './visitors.ts';

export interface WebHost {
  readonly machine: Machine;
  /** Those of its servers. */
  readonly addresses: readonly string[];
  readonly names: readonly string[];
  readonly format: LogFormat;
  readonly files: readonly LogFile[];
}

export interface AccessLogs {
  /** Call it once a second. */
  write(): void;
  readonly actions: Actions<keyof LogStep>;
}

const readerUnit = 'opengslb-agent';
const browser = 'Mozilla/5.0 (X11; Linux x86_64)';
const quick = { userAgent: browser, durationMs: 5 };
/** Two networks that no visitor has. */
const scanners = [200, 201].map(visitorAddress);
const scansPerSecond = 10;
const crawlers = Array.from({ length: 10 }, (_, index) => visitorAddress(210 + index));
/** A crawler that gets pages does so in one of so many seconds. */
const crawledPageEvery = 4;

function createWebLog(world: World, { machine, names, format, files }: WebHost) {
  const { now } = world;
  const disk = machine.disk.files;
  const waiting = new Map<string, string>();
  const faults = { losses: 0, stops: 0, scans: 0 };
  const crawls = new Set<NonNullable<LogStep['crawler']>>();
  /** The requests whose visitors still wait, with the time at which they give up. The server logs them then. */
  const hanging: { readonly until: number; readonly request: LoggedRequest }[] = [];

  function add(request: LoggedRequest): void {
    // A request for an unknown host goes to the first site.
    const { path } = files.find((file) => file.names?.map(hostOf).includes(request.host)) ?? (files[0] as LogFile);
    waiting.set(path, (waiting.get(path) ?? '') + logLine(format, request, now() + machine.clockOffsetMs()));
  }

  function receive(request: Request, status: number, afterMs: number): void {
    const { source = '', host = request.address, path } = request;
    const logged = { source, host, path: path ?? visitorPath(now()), userAgent: path === undefined ? browser : checkAgent };
    const isGivenUp = path === undefined && afterMs >= clientTimeoutMs;
    if (isGivenUp) hanging.push({ until: now() + clientTimeoutMs, request: { ...logged, status: undefined, durationMs: clientTimeoutMs } });
    else add({ ...logged, status, durationMs: afterMs });
  }

  function crawl(getsPages: boolean): void {
    for (const host of names.map(hostOf))
      for (const [index, source] of crawlers.entries()) {
        add({ source, host, path: `${visitorPath(0)}/broken`, status: 500, ...quick });
        const isPageDue = (Math.floor(now() / 1_000) + index) % crawledPageEvery === 0;
        if (getsPages && isPageDue) add({ source, host, path: visitorPath(now()), status: 200, ...quick });
      }
  }

  function write(): void {
    for (const host of faults.scans > 0 ? names.map(hostOf) : [])
      for (const source of scanners)
        for (let index = 0; index < scansPerSecond; index += 1)
          add({ source, host, path: `${visitorPath(now())}/.env`, status: index % 5 === 0 ? 404 : 500, ...quick });
    for (const { gets_pages: getsPages } of crawls) crawl(getsPages === true);
    while (hanging[0] !== undefined && hanging[0].until <= now()) add((hanging.shift() as (typeof hanging)[number]).request);
    if (machine.isOn() && faults.losses === 0) for (const [path, text] of waiting) disk.writeFileSync(path, text, { flag: 'a' });
    waiting.clear();
  }

  return { machine, disk, files, faults, crawls, receive, write };
}

type WebLog = ReturnType<typeof createWebLog>;

function scan({ faults }: WebLog): End {
  faults.scans += 1;
  return () => void (faults.scans -= 1);
}

function beginCrawl({ crawls }: WebLog, crawl: NonNullable<LogStep['crawler']>): End {
  crawls.add(crawl);
  return () => void crawls.delete(crawl);
}

function rotate({ disk, files, faults }: WebLog, isInPlace: boolean): undefined {
  for (const { path } of faults.losses === 0 ? files : []) {
    if (!isInPlace) disk.renameSync(path, `${path}.1`);
    disk.writeFileSync(path, '');
  }
}

function lose({ disk, files, faults }: WebLog): End {
  faults.losses += 1;
  for (const { path } of files) disk.rmSync(path, { force: true });
  return () => {
    faults.losses -= 1;
    for (const { path } of faults.losses === 0 ? files : []) disk.writeFileSync(path, '');
  };
}

function stopReader({ machine: { systemd }, faults }: WebLog, hangs: boolean): End {
  const resume = hangs ? systemd.processOf(readerUnit)?.pause() : void systemd.stop(readerUnit);
  faults.stops += 1;
  return () => {
    faults.stops -= 1;
    resume?.();
    if (faults.stops === 0) void systemd.start(readerUnit);
  };
}

export function createAccessLogs(world: World, hosts: readonly WebHost[]): AccessLogs {
  const logs = hosts.map((host) => createWebLog(world, host));
  const byAddress = new Map(hosts.flatMap(({ addresses }, index) => addresses.map((address) => [address, logs[index] as WebLog])));
  const at = (address: string): WebLog => byAddress.get(address) as WebLog;
  if (hosts.length > 0) world.servers.onRequest((request, ...result) => byAddress.get(request.address)?.receive(request, ...result));
  return {
    write() {
      for (const log of logs) log.write();
    },
    actions: {
      scanner: (address) => scan(at(address)),
      crawler: (crawl) => beginCrawl(at(crawl.address), crawl),
      access_log_rotated: ({ address, truncate = false }) => rotate(at(address), truncate),
      access_log_lost: (address) => lose(at(address)),
      reader_stopped: ({ address, hangs = false }) => stopReader(at(address), hangs),
    },
  };
}
