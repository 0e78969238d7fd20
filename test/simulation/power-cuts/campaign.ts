/**
 * Cuts the power of machines while operators change things, and sometimes again while the machines start. Every node must start again. A node
 * must have each change that it has acknowledged before it reaches a peer, and all overwatches must have it in the end.
 *
 *     the power fails       which finds
 *     at a random time      work in the background, such as an exchange with a peer
 *     before a system call  every step of a sequence of writes
 *     as the command ends   an acknowledgement before its sync
 */
import assert from 'node:assert/strict';
import { drawsFrom } from '../../torture/chance.ts';
import { createInstallation, type HostName, type Installation, zone } from '../installation.ts';
import { type Subject, subjects } from './subjects.ts';

const units = { ns1: 'opengslb-overwatch', ns2: 'opengslb-overwatch', web1: 'opengslb-agent', ns3: 'opengslb-monitor' } as const;
type NodeName = keyof typeof units;
const nodes = Object.keys(units) as NodeName[];

const monitorFile = `mode: monitor
monitor: { datacenter: va, data_dir: /var/lib/opengslb-monitor, monitors: [{ id: shop, url: "http://192.0.2.11/", interval: 10s }] }
api: { enabled: true, address: "127.0.0.1:8080" }
`;

export interface PowerCutOptions {
  readonly seed: number;
  /** Each machine that loses its power counts once. */
  readonly losses: number;
  /** Plants a fault. */
  readonly prepare?: (installation: Installation) => void;
  readonly onStep?: (sentence: string) => void;
}

export async function playPowerCuts({ seed, losses: wanted, prepare, onStep }: PowerCutOptions) {
  const installation = createInstallation(seed);
  const { world, hosts, eventually } = installation;
  const draws = drawsFrom(seed);
  const figures = { losses: 0, beforeSystemCall: 0, duringStart: 0, acknowledged: 0, interrupted: 0 };
  let count = 0;
  await installation.setUp(2);
  hosts.ns3.disk.files.mkdirSync('/etc/opengslb');
  installation.write('ns3', '/etc/opengslb/monitor.yaml', monitorFile);
  await installation.systemctl('ns3', `systemctl enable --now ${units.ns3}`);
  prepare?.(installation);

  async function valueOn(host: HostName, { command, valueIn }: Subject) {
    return valueIn((await installation.json(host, command)) as never);
  }

  function cut(victims: readonly NodeName[]): void {
    for (const name of victims.filter((each) => hosts[each].isOn())) {
      hosts[name].cutPower();
      figures.losses += 1;
    }
  }

  /** Returns a function that cancels the cut. */
  function cutBeforeCall(victims: readonly NodeName[], callsMax: number, figure: 'beforeSystemCall' | 'duringStart'): () => void {
    let left = draws.whole(callsMax);
    const stop = hosts[victims[0] as NodeName].disk.onOperation(() => {
      if (left-- > 0) return;
      stop();
      figures[figure] += 1;
      cut(victims);
    });
    return stop;
  }

  /** Resolves to whether the command has ended with success. */
  async function interrupt(host: HostName, line: string, victims: readonly NodeName[]): Promise<boolean> {
    const command = hosts[host].spawn(line.split(' '));
    const moment = draws.pick(['time', 'call', 'call', 'end'] as const);
    const cancel = moment === 'call' ? cutBeforeCall(victims, 8, 'beforeSystemCall') : () => {};
    if (moment === 'end') await world.until(command.lifetime.isEnded, 60_000);
    else await world.pass(moment === 'time' ? draws.whole(60) : 200);
    cancel();
    cut(victims);
    await world.until(command.lifetime.isEnded, 600_000);
    return command.exitCode === 0;
  }

  async function startAgain(name: NodeName): Promise<void> {
    if (draws.happens(0.2)) {
      const cancel = cutBeforeCall([name], 24, 'duringStart');
      hosts[name].boot();
      await world.pass(1_000);
      cancel();
    }
    if (!hosts[name].isOn()) hosts[name].boot();
    const first = hosts[name].systemd.processOf(units[name]);
    const problem = await hosts[name].call((io) => io.systemd.systemctl(['start', units[name]]));
    assert.deepEqual([problem, first?.exitCode], [undefined, undefined], `${name} starts again:\n${first?.stdout}${first?.stderr}`);
  }

  const values = new Map<Subject, unknown>();
  for (const subject of subjects) values.set(subject, await valueOn(subject.hosts[0] as HostName, subject));

  async function round(): Promise<void> {
    // Now and then the nodes have a snapshot, stored changes and much that is not synced.
    await world.pass(draws.happens(0.01) ? 360_000 : draws.whole(3_000));
    const subject = draws.pick(subjects);
    const host = draws.pick(subject.hosts) as NodeName;
    if (draws.happens(0.05)) await installation.systemctl(host, `systemctl restart ${units[host]}`);
    if (subject.reset !== undefined) await reset(subject);
    const before = values.get(subject);
    const [line, after] = subject.change(++count, before);
    const others = nodes.filter((name) => name !== host && draws.happens(0.4));
    const victims = others.length > 0 && draws.happens(0.2) ? others : [host, ...others];
    const isAcknowledged = await interrupt(host, line, victims);
    figures[isAcknowledged ? 'acknowledged' : 'interrupted'] += 1;

    const heal = world.network.cut({ from: 'ns1', to: 'ns2' });
    for (const name of victims) await startAgain(name);
    const story = `--seed ${seed}, change ${count}: "${line}" on ${host}, and no power on ${victims}`;
    const possible = isAcknowledged ? [after] : [before, after];
    assert(possible.includes(await valueOn(host, subject)), `${host} has ${subject.name} by itself; ${story}`);
    heal();

    await eventually(async () => {
      const [value, ...ofPeers] = await valuesOf(subject);
      assert(possible.includes(value) && ofPeers.every((each) => each === value), `${subject.name} is ${[value, ...ofPeers]}; ${story}`);
      values.set(subject, value);
    });
    const earlier = draws.pick(subjects);
    for (const value of await valuesOf(earlier)) assert.equal(value, values.get(earlier), `${earlier.name} stays; ${story}`);
    for (const name of ['ns1', 'ns2'] as const) {
      // An overwatch without the private key of the zone answers SERVFAIL.
      await eventually(async () =>
        assert.equal((await installation.ask(name, `ns1.${zone}`)).rcode, 'NOERROR', `${name} answers; ${story}`),
      );
    }
  }

  async function reset(subject: Subject): Promise<void> {
    const heal = world.network.cut({ from: 'ns1', to: 'ns2' });
    await world.pass(100);
    for (const host of ['ns1', 'ns2'] as const) await installation.attempt(host, subject.reset as string);
    heal();
    values.set(subject, await valueOn('ns1', subject));
  }

  async function valuesOf(subject: Subject): Promise<unknown[]> {
    const found: unknown[] = [];
    for (const host of subject.hosts) found.push(await valueOn(host, subject));
    return found;
  }

  while (figures.losses < wanted) {
    await round();
    if (count % 50 === 0) onStep?.(JSON.stringify(figures));
  }
  return figures;
}
