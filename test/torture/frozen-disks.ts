/**
 * Three overwatches of `init` and `join` whose log output and disks hang. A server dies in each phase:
 *
 *     usual      nothing hangs
 *     pipes      the output of ns1 and ns2 goes to full pipes that are never read, as it does from then on
 *     one disk   the file system of ns1 is frozen, and a peer drains a server
 *     all disks  all file systems are frozen; that of ns3 also has its log output
 *
 * After the thaw the nodes are killed. Their logs must verify, and contain each acknowledged change.
 */
import assert from 'node:assert/strict';
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, constants, openSync, readFileSync, writeFileSync, writeSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { overwatchHosts } from '../e2e/overwatch-hosts.ts';
import { freePort, program, startWebServer } from '../e2e/overwatch-process.ts';
import { freezableDisk } from '../support/freezable-disk.ts';
import { until } from '../support/until.ts';
import { startReceiver } from '../support/webhook-receiver.ts';

const zone = 'gslb.test';
const name = `app.${zone}`;
const addresses = { ns1: '127.0.1.1', ns2: '127.0.2.1', ns3: '127.0.3.1' };
const seats = Object.keys(addresses);
const [steady, drained, dying] = ['127.0.8.1', '127.0.8.2', '127.0.8.3'];

/** The fleet has names of ten servers, which all pass their checks. */
function configuration(port: number, fleetPort: number, fleet: number, url: string): object {
  const nameOf = (index: number) => `n${Math.floor(index / 10)}.${zone}`;
  const addressOf = (index: number) => `127.1.${Math.floor(index / 250)}.${1 + (index % 250)}`;
  const servers = Array.from({ length: fleet }, (_, index) => ({ service: nameOf(index), address: addressOf(index), port: fleetPort }));
  const watched = [steady, drained, dying].map((address) => ({ service: name, address, port }));
  return {
    regions: [
      { name: 'eu', health_check: { interval: '1s', timeout: '1s' }, servers: watched },
      { name: 'fleet', health_check: { type: 'tcp', interval: '5s', timeout: '4s' }, servers },
    ],
    domains: [
      // A server that dies again and again would be held as an outlier.
      { name, regions: ['eu'], ttl: 1, answers: 'all', outlier_detection: false },
      ...[...new Set(servers.map(({ service }) => service))].map((each) => ({ name: each, regions: ['fleet'] })),
    ],
    webhooks: [{ name: 'pager', url }],
  };
}

function fillPipe(path: string): void {
  const descriptor = openSync(path, constants.O_WRONLY | constants.O_NONBLOCK);
  assert.throws(() => {
    for (let count = 0; count < 2 ** 21; count++) writeSync(descriptor, '.');
  }, /EAGAIN/);
  closeSync(descriptor);
}

const memoryMiB = ({ pid }: ChildProcess) =>
  Math.round(Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))[1]) / 1024);

/** All disks stay frozen for `minutes`. Returns the seconds until the dead server had left all answers, and the memory of each minute. */
export async function freezeDisks({ servers, minutes }: { servers: number; minutes: number }) {
  const closers: (() => unknown)[] = [];
  const hosts = await overwatchHosts(addresses);
  const disks = seats.map((seat) => freezableDisk(hosts.at(seat, 'data')));
  const nodes: ChildProcess[] = [];
  const receiver = await startReceiver({ after: (close) => void closers.push(close) });
  const [port, fleetPort] = [await freePort(), await freePort()];
  const web = await Promise.all([dying, steady, drained].map((address) => startWebServer(address, port)));
  web.push(await startWebServer('0.0.0.0', fleetPort));
  const attempt = (seat: string, line: string) => hosts.on(seat).run(...line.split(' '));
  const run = (seat: string, line: string) => hosts.run(seat, ...line.split(' '));
  const allAnswer = (...expected: string[]) =>
    Promise.all(
      seats.map((seat) => until(`${seat} answers ${expected}`, async () => (await hosts.ask(seat, name)) === expected.join(' '))),
    );

  async function start(seat: string): Promise<void> {
    const path = hosts.at(seat, seat === 'ns3' ? 'data/output' : 'output');
    if (seat !== 'ns3') execFileSync('mkfifo', [path]);
    const output = openSync(path, 'a+');
    nodes.push(
      spawn(process.execPath, [program, 'overwatch', '--config', 'node.yaml'], { cwd: hosts.at(seat), stdio: ['ignore', output, output] }),
    );
    await until(`${seat} serves`, async () => (await attempt(seat, 'peers list')).code === 0);
    // A process that shares the descriptor makes it blocking, as any program that Node starts does.
    execFileSync('true', { stdio: ['ignore', output] });
    closeSync(output);
  }

  async function killNodes(): Promise<void> {
    await Promise.all(nodes.splice(0).map((node) => node.kill('SIGKILL') && once(node, 'exit')));
  }

  async function secondsToLeave(...others: string[]): Promise<number> {
    await web[0].close();
    const diedAt = performance.now();
    await allAnswer(...others);
    const seconds = Math.round((performance.now() - diedAt) / 100) / 10;
    web[0] = await startWebServer(dying, port);
    await allAnswer(...others, dying);
    return seconds;
  }

  function reportsDisk(seat: string) {
    const namesDisk = ({ severity, text }) => severity === 'critical' && text.includes(`${hosts.at(seat, 'data')} does not respond`);
    const causes = () => receiver.received.flatMap(({ body }) => body.causes);
    return until(`a message names the disk of ${seat}`, () => causes().some(namesDisk), { withinMs: 120_000, instead: causes });
  }

  try {
    await run('ns1', `init --zone ${zone} --address ${addresses.ns1} --server-network 127.0.0.0/8`);
    await start('ns1');
    for (const seat of seats.slice(1)) {
      await run(seat, `join ${(await run('ns1', 'invite overwatch')).trim()} --address ${addresses[seat]}`);
      await start(seat);
    }
    // The lookup of the name needs a thread of libuv that no call to the disk occupies.
    const url = receiver.url.replace('127.0.0.1', 'localhost');
    writeFileSync(hosts.at('ns1', 'names.yaml'), JSON.stringify(configuration(port, fleetPort, servers, url)), { mode: 0o600 });
    await run('ns1', 'apply names.yaml --webhooks --wait');
    await allAnswer(steady, drained, dying);
    const seconds: Record<string, number> = { usual: await secondsToLeave(steady, drained) };

    for (const seat of ['ns1', 'ns2']) fillPipe(hosts.at(seat, 'output'));
    seconds.pipes = await secondsToLeave(steady, drained);
    await run('ns1', `records set before.${zone} A 127.0.9.1`);

    disks[0].freeze();
    seconds.oneDisk = await secondsToLeave(steady, drained);
    await run('ns2', `drain ${drained} --reason repair`);
    await allAnswer(steady, dying);
    assert.match((await attempt('ns1', `records set rejected.${zone} A 127.0.9.2`)).stderr, /the disk does not respond/);
    assert.match((await attempt('ns1', 'status')).stdout, /critical .*the disk of .* does not respond/);

    for (const disk of disks.slice(1)) disk.freeze();
    seconds.allDisks = await secondsToLeave(steady);
    await Promise.all(seats.map(reportsDisk));
    const memory = [nodes.map(memoryMiB)];
    while (memory.length <= minutes) memory.push(await sleep(60_000).then(() => nodes.map(memoryMiB)));
    if (minutes > 0) seconds.atTheEnd = await secondsToLeave(steady);

    for (const disk of disks) disk.thaw();
    for (const seat of seats) await until(async () => (await attempt(seat, `records set after-${seat}.${zone} A 127.0.9.3`)).code === 0);
    await killNodes();
    for (const seat of seats) await run(seat, 'log verify data');
    await hosts.start('ns1');
    const stored = await Promise.all(['before', 'rejected', 'after-ns1', 'app'].map((label) => hosts.ask('ns1', `${label}.${zone}`)));
    assert.deepEqual(stored, ['127.0.9.1', 'NXDOMAIN', '127.0.9.3', `${steady} ${dying}`]);
    return { seconds, memoryMiB: memory };
  } finally {
    await Promise.all([killNodes(), hosts.kill('ns1'), ...disks.map((disk) => disk.close())]);
    await Promise.all([hosts.end(), ...web.map((server) => server.close()), ...closers.map((close) => close())]);
  }
}
