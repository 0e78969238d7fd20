/**
 * The agent of a cluster with many Ingresses, each with a Service and four endpoints, beside a real API server and one overwatch. It
 * measures the start, and single changes with 50 Ingresses and with all. `npm run bench -- kubernetes [INGRESSES]`, default 5000.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import {
  balancerAddress,
  ingressOf,
  type Pod,
  sliceOf,
  spareAddress,
  startFleet,
  untilAnswer,
  untilRemoved,
} from '../support/kubernetes/agent-fleet.ts';
import { kubernetesMissing } from '../support/kubernetes/control-plane.ts';
import { kubernetesPath } from '../support/kubernetes/programs.ts';
import { until } from '../support/until.ts';
import { costOf } from './load/child.ts';

if (kubernetesMissing) throw new Error(kubernetesMissing);
const total = Number(process.argv[2] ?? 5_000);
const [few, endpoints, changes] = [50, 4, 100];
const appAt = (index: number) => (index === 0 ? 'blog' : `app-${index}`);
const peakMiB = (pid: number) => Number(/^VmHWM:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024;

/** The peak is read while it runs, so it may miss the last 20 ms. */
async function measureKubectl(env: Readonly<Record<string, string>>): Promise<void> {
  const began = performance.now();
  const words = ['get', 'ingresses,services,endpointslices', '--all-namespaces', '--output', 'json'];
  const child = spawn('kubectl', words, { env: { ...env, PATH: kubernetesPath }, stdio: ['ignore', 'ignore', 'inherit'] });
  let peak = 0;
  for (; child.exitCode === null && child.signalCode === null; await setTimeout(20)) peak = peakMiB(child.pid!) || peak;
  assert.equal(child.exitCode, 0);
  console.log(`kubectl get of the same objects: ${((performance.now() - began) / 1_000).toFixed(1)} s, peak ${peak.toFixed(0)} MiB`);
}

interface Change {
  readonly write: () => Promise<unknown>;
  readonly app: string;
  readonly answer: string;
  /** False: it only undoes the change before, and counts for the CPU alone. */
  readonly isTimed: boolean;
}

const fleet = await startFleet('30s');
try {
  const { plane } = fleet;
  const overwatch = await fleet.startFirstOverwatch();
  const options = { account: await fleet.install('opengslb'), token: await overwatch.invite('eu') };

  /** Sixteen at a time. */
  async function forEach(from: number, to: number, action: (app: string) => Promise<unknown>): Promise<void> {
    let next = from;
    const work = async () => {
      while (next < to) await action(appAt(next++));
    };
    await Promise.all(Array.from({ length: 16 }, work));
  }

  /** Creates the objects while no agent runs, and returns the pod that has brought them into DNS. */
  async function measureStart(from: number, count: number): Promise<Pod> {
    await forEach(from, count, (app) => fleet.addApplication(app, endpoints));
    const began = performance.now();
    const pod = await fleet.startPod(`pod-${count}`, options);
    // One name is awaited first, so that queries take little from the two processes.
    await untilAnswer(
      overwatch,
      Array.from({ length: count }, (_, index) => appAt(index))
        .sort()
        .at(-2)!,
      balancerAddress,
    );
    await forEach(0, count, (app) => untilAnswer(overwatch, app, balancerAddress));
    const seconds = (performance.now() - began) / 1_000;
    console.log(
      `${count} Ingresses: all in DNS after ${seconds.toFixed(1)} s, with ${(costOf(pod.pid).cpuMs / 1_000).toFixed(1)} s of the agent's CPU`,
    );
    return pod;
  }

  /** `write` is timed from its request to the answer. The CPU that both processes use without changes is subtracted. */
  async function measureChanges(what: string, pod: Pod, change: (index: number) => Change) {
    const cpuMs = () => [pod.pid, overwatch.pid()].map((pid) => costOf(pid).cpuMs);
    const [began, before] = [performance.now(), cpuMs()];
    const latencies: number[] = [];
    for (let index = 0; index < changes; index += 1) {
      const { write, app, answer, isTimed } = change(index);
      const sentAt = performance.now();
      await write();
      await until(async () => (await overwatch.resolve(app)) === answer, { pause: 5 });
      if (isTimed) latencies.push(performance.now() - sentAt);
      await setTimeout(Math.max(0, sentAt + 300 - performance.now()));
    }
    const after = cpuMs();
    await setTimeout(performance.now() - began);
    const [agentMs, overwatchMs] = cpuMs().map((idle, at) => ((after[at]! - before[at]! - (idle - after[at]!)) / changes).toFixed(1));
    const [median, slowest] = [latencies.length / 2, latencies.length - 1].map((at) => latencies.sort((a, b) => a - b)[at]!.toFixed(0));
    console.log(`  ${what}: median ${median} ms, slowest ${slowest} ms; CPU for each: agent ${agentMs} ms, overwatch ${overwatchMs} ms`);
  }

  async function measureAll(pod: Pod, count: number): Promise<void> {
    // Each name has had its first check.
    await setTimeout(count > few ? 35_000 : 5_000);
    await measureChanges('last endpoint stops', pod, (index) => {
      const isServing = index % 2 === 1;
      return {
        write: () => plane.apply(sliceOf('blog', isServing, endpoints)),
        app: 'blog',
        answer: isServing ? balancerAddress : spareAddress,
        isTimed: !isServing,
      };
    });
    const label = (app: string, value: string | null) =>
      plane.patch(ingressOf(app), { metadata: { labels: { 'opengslb/enabled': value } } });
    const added = (index: number) => `new-${count}-${index}`;
    for (let index = 0; index < changes; index += 1) await fleet.addApplication(added(index), endpoints, false);
    await measureChanges('new name', pod, (index) => ({
      write: () => label(added(index), 'true'),
      app: added(index),
      answer: balancerAddress,
      isTimed: true,
    }));
    for (let index = 0; index < changes; index += 1) await plane.remove(ingressOf(added(index)));
    await untilRemoved(overwatch, added(changes - 1));
    console.log(`  agent: peak ${peakMiB(pod.pid).toFixed(0)} MiB, now ${costOf(pod.pid).rssMiB.toFixed(0)} MiB`);
    const warnings = pod.output().match(/^.*"level":"(warn|error)".*$/gm) ?? [];
    for (const warning of warnings.slice(0, 10)) console.log(`  ${warning}`);
    await pod.end('SIGTERM');
  }

  await measureAll(await measureStart(0, few), few);
  await measureAll(await measureStart(few, total), total);

  await measureKubectl(plane.clientVariables);
} finally {
  await fleet.close();
}
