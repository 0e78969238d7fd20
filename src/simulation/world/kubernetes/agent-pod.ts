/** Runs `opengslb agent kubernetes` on one node of a simulated cluster, as the kubelet runs a pod of the chart. */
import type { Machine } from '../machine.ts';
import type { SimulatedProcess } from '../process.ts';
import type { Scheduler } from '../scheduler.ts';

/** Of the Secret and the Lease. */
export const agentObject = { namespace: 'opengslb', name: 'opengslb-agent' } as const;

export interface PodTemplate {
  readonly env: NodeJS.ProcessEnv;
  /** The authority of the cluster, in PEM. */
  readonly ca: string;
}

export interface AgentPod {
  /** Starts the container, unless it runs, there is no pod, or the machine is off. */
  start(): void;
  /** Stops the container with SIGTERM. A pod with another name and an empty volume follows it. Undefined: none does. */
  replace(template: PodTemplate | undefined): void;
  /** Undefined: none runs. */
  container(): SimulatedProcess | undefined;
}

const accountFolder = '/var/run/secrets/kubernetes.io/serviceaccount';
const stateFolder = '/var/lib/opengslb';
/** The first delay of the kubelet's backoff, and the default `terminationGracePeriodSeconds`. */
const restartMs = 10_000;
const graceMs = 30_000;

export function createAgentPod(scheduler: Scheduler, machine: Machine): AgentPod {
  let template: PodTemplate | undefined;
  let container: SimulatedProcess | undefined;
  let [wantedPod, startedPod] = [0, 0];

  function start(): void {
    if (container !== undefined || template === undefined || !machine.isOn()) return;
    const { files } = machine.disk;
    if (startedPod !== wantedPod) files.rmSync(`${stateFolder}/agent`, { recursive: true, force: true });
    startedPod = wantedPod;
    files.mkdirSync(accountFolder, { recursive: true });
    const account = { token: 'token', namespace: agentObject.namespace, 'ca.crt': template.ca };
    for (const [name, content] of Object.entries(account)) files.writeFileSync(`${accountFolder}/${name}`, content);
    const env = { ...template.env, POD_NAME: `${machine.name}-${startedPod}` };
    container = machine.spawn(['agent', 'kubernetes', '--secret', agentObject.name, '--lease', agentObject.name], { env });
    container.lifetime.onEnd(() => {
      container = undefined;
      scheduler.schedule(scheduler.now() + (startedPod === wantedPod ? restartMs : 1), start);
    });
  }

  return {
    start,
    replace(next) {
      // A second signal would cut the stop short.
      if (container !== undefined && startedPod === wantedPod) {
        container.signal('SIGTERM');
        scheduler.schedule(scheduler.now() + graceMs, container.kill);
      }
      template = next;
      wantedPod += 1;
      start();
    },
    container: () => container,
  };
}
