/**
 * The demo of three sites, each with an overwatch, a web server and its agent. A region is lost, another one is drained, and an operator
 * uses the real command line, on a different overwatch each time. It prints nothing; the caller receives all progress through callbacks.
 */

import { formatTime } from '../../base/format-time.ts';
import { shellLine } from '../../base/shell-command.ts';
import { type DemoOptions, withEnvironment } from '../demo.ts';
import type { DemoMachines, Machine } from '../machines.ts';
import { service } from '../machines.ts';
import { freePorts } from '../ports.ts';
import { childFailed } from '../processes.ts';
import { runDemoSteps } from '../run-steps.ts';
import { type Step, served } from '../scenario.ts';
import { type ClientSummary, summarizeClient } from '../summary.ts';

const site = (region: string, number: number): { readonly overwatch: Machine; readonly web: Machine } => ({
  overwatch: { name: `ns-${region}`, address: `127.21.${number}.53`, within: [], region },
  web: { name: `web-${region}`, address: `127.21.${number}.80`, within: [], region },
});
const [fra, iad, sin] = [site('fra', 1), site('iad', 2), site('sin', 3)];

/** `sin` has too little capacity for its half of a lost region. */
export const siteMachines: DemoMachines = {
  overwatches: [fra.overwatch, iad.overwatch, sin.overwatch],
  webs: [fra.web, iad.web, sin.web],
  otherServices: ['api.demo.local', 'pay.demo.local'],
  regions: [
    { name: 'fra', capacity: '200%' },
    { name: 'iad', capacity: '200%' },
    { name: 'sin', capacity: '120%' },
  ],
};

export interface ShownCommand {
  /** The overwatch that it was sent to. */
  readonly overwatch: string;
  readonly args: readonly string[];
  readonly code: number;
  readonly output: string;
}

export interface SitesOptions extends DemoOptions {
  readonly onCommand: (command: ShownCommand) => void;
  /** Called when all nodes run, with the URL of a dashboard. */
  readonly onReady: (dashboard: string) => void;
  /** Whether the nodes keep running after the steps, until the signal. */
  readonly onKept?: ((dashboard: string) => void) | undefined;
}

export interface SitesSummary extends ClientSummary {
  /** All steps completed, and no request failed after the drain began. */
  readonly ok: boolean;
  readonly commands: readonly ShownCommand[];
}

type RunCommand = (overwatch: Machine, args: readonly string[], codes?: readonly number[]) => Promise<void>;

function stepsOf(run: RunCommand, now: () => number): readonly Step[] {
  const all = siteMachines.webs;
  let outage = '';
  return [
    served(all, { name: 'warm-up', action: 'start the client', run: async ({ client }) => client.start() }),
    served([fra.web, iad.web], { name: 'loss', action: 'lose the region sin', run: ({ killWeb }) => killWeb(sin.web) }),
    served(all, {
      name: 'return',
      action: 'ask for the cause, then restore sin',
      async run({ startWeb }) {
        outage = formatTime(now());
        await run(fra.overwatch, ['status'], [0, 1]);
        await startWeb(sin.web);
      },
    }),
    served([iad.web, sin.web], {
      name: 'drain',
      action: 'drain fra, and stop it when it is idle',
      async run({ killWeb }) {
        // Only agents on Linux count connections.
        const wait = process.platform === 'linux' ? ['--idle', '--quiet-time', '2s'] : ['--wait'];
        await run(iad.overwatch, ['regions', 'drain', 'fra', '--reason', 'maintenance', ...wait]);
        await killWeb(fra.web);
      },
    }),
    served(all, {
      name: 'review',
      action: 'restore fra, and look back and ahead',
      async run({ startWeb }) {
        await startWeb(fra.web);
        await run(fra.overwatch, ['explain', service, '--at', outage]);
        await run(sin.overwatch, ['regions', 'undrain', 'fra']);
        await run(sin.overwatch, ['readiness'], [0, 4, 6]);
      },
    }),
  ];
}

/** Rejects with a `DemoError` if it cannot run. Removes all processes and files in any case. */
export async function runSitesDemo(options: SitesOptions): Promise<SitesSummary> {
  const { clock, signal, onCommand, onReady, onKept } = options;
  const addresses = [...siteMachines.overwatches, ...siteMachines.webs].map(({ address }) => address);
  const ports = await freePorts(['web', 'dns', 'api', 'gossip', 'peers'], addresses);
  return withEnvironment({ ...options, machines: siteMachines, ports, keepAlive: false }, async (environment, run) => {
    const commands: ShownCommand[] = [];
    const runCommand: RunCommand = async (overwatch, args, codes = [0]) => {
      const child = environment.startCommand(overwatch, args);
      const { code } = await child.ended;
      if (code === null || !codes.includes(code)) throw childFailed(shellLine(['opengslb', ...args]), child);
      const command = { overwatch: overwatch.name, args, code, output: child.output() };
      commands.push(command);
      onCommand(command);
    };
    onReady(environment.api.dashboard);
    const outcomes = await runDemoSteps(stepsOf(runCommand, clock.now), run);
    const summary = summarizeClient(environment.log.entries, outcomes);
    const isHarmless = summary.steps.slice(3).every(({ failedRequests }) => failedRequests === 0);
    const ok = outcomes.every((outcome) => outcome.ok) && isHarmless;
    if (ok && onKept !== undefined && !signal.aborted) {
      onKept(environment.api.dashboard);
      await new Promise((resolve) => signal.addEventListener('abort', resolve));
    }
    return { ok, ...summary, commands };
  });
}
