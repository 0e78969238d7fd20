/** The two hosts of the README with a zone that stays at its provider, and with the checks of `add`. */
import assert from 'node:assert/strict';
import { startInstallation } from '../../src/simulation/installation.ts';
import { isCritical } from '../../src/simulation/judge/lights.ts';
import { createParties } from '../../src/simulation/parties.ts';
import { simulatedEndpointsOf } from '../../src/simulation/scenario-servers.ts';
import { startWebhookReceiver } from '../../src/simulation/scenario-truth.ts';
import { type SimulationReport, simulate } from '../../src/simulation/simulation.ts';
import { watchStatus } from './observations.ts';
import { optionsOf, service } from './shared-hosts.ts';
import { createTestWorld } from './test-world.ts';

const domain = { health_check: { interval: '5s', timeout: '4s', path: '/health' } };

export const trialOf = (duration: string, steps: readonly object[], more: object = {}) => ({
  ...optionsOf({ scenario: { duration, steps, zone_at_provider: true, delegation: undefined }, domain }),
  ...more,
});

export async function judged(trial, guarantees: readonly string[]): Promise<SimulationReport> {
  const report = await simulate(trial);
  assert.deepEqual(report.violations, []);
  for (const guarantee of guarantees) assert(report.reached.has(guarantee), `${guarantee} has applied`);
  return report;
}

/** At that second, `status` on each overwatch has a critical problem, and claims no failover. */
export async function judgedAsUnwritten(trial, atSeconds: number): Promise<SimulationReport> {
  const status = watchStatus([atSeconds]);
  const report = await judged({ ...trial, onSecond: status.onSecond }, []);
  for (const problems of ['ow-1', 'ow-2'].map(status.problems))
    assert(problems.some(isCritical) && !problems.some(({ text }) => text.includes(`${service} now goes to`)), JSON.stringify(problems));
  return report;
}

/** The changes of the name at the provider, each with the seconds since the beginning. */
export function changesIn({ timeline, from }: SimulationReport): readonly { readonly seconds: number; readonly to: string }[] {
  const lines = timeline.flatMap((entry) => ('step' in entry && entry.step.startsWith(`the provider serves ${service}`) ? entry : []));
  return lines.slice(1).map(({ at, step }) => ({ seconds: (at - from) / 1_000, to: step.split(': ')[1].split(' ').sort().join(' ') }));
}
export const recordsIn = (report: SimulationReport): readonly string[] => changesIn(report).map(({ to }) => to);

/** The judge and the clients would take most of the time. `bodies` has what the webhook has received. */
export async function startUnjudged({ scenario, configuration, seed, commandLine, dnsProvider }) {
  const world = createTestWorld({ seed, commandLine });
  const endpoints = simulatedEndpointsOf(configuration, scenario);
  for (const endpoint of endpoints) world.servers.add(endpoint);
  const parties = createParties(scenario, endpoints);
  const bodies: string[] = [];
  startWebhookReceiver(world, parties, (body) => bodies.push(body));
  const api = dnsProvider?.(world.now);
  const { provider, overwatches } = await startInstallation(world, { scenario, configuration, parties }, () => {}, api);
  await world.pass(30_000);
  return { world, provider, overwatches, api, bodies };
}
