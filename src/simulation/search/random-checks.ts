/** Names with a health check of their own, checks by ping or DNS, and checks that change. The choices have their own random sequence, which leaves the rest of a seed as it is. */

import { overwatchNames, type Step } from '../scenario.ts';
import { simulatedEndpointsOf } from '../scenario-servers.ts';
import { mistypedPath, statusPort } from '../world/servers.ts';
import { isCalm } from './calm-scenario.ts';
import { choicesOf } from './choices.ts';
import type { RandomInstallation, Trial } from './scene.ts';
import { configurationOf, second } from './scene.ts';

/** The seeds below 100 are those of tests, and keep their installations. */
export function withRandomChecks(seed: number, selected: RandomInstallation): RandomInstallation {
  const { chance, perhaps, oneOf } = choicesOf(seed, 'checks of names');
  if (seed < 100 || !chance(0.25)) return selected;
  const checks = [
    { interval: '2s', timeout: '1s' },
    { interval: '8s' },
    { failure_threshold: 2 },
    { failure_threshold: 4, success_threshold: 3 },
  ];
  const domains = (selected.configuration.domains as readonly object[]).map((each) => ({
    ...each,
    ...perhaps(0.7, { health_check: oneOf(checks) }),
  }));
  return { ...selected, configuration: { ...selected.configuration, domains } };
}

const datagramChecks = [{ type: 'icmp' }, { type: 'dns', query_name: 'example.net' }];
/** Earlier seeds keep their checks, so that a failure which was found with one can still be repeated. */
const firstDatagramSeed = 39_001;

/** One seed in eight checks all its regions by ping or by DNS, unless it needs HTTP: for a mistyped path, or for the routes of a cluster. */
export function withDatagramChecks(trial: Trial): Trial {
  const { seed, scenario: drawn } = trial;
  const { chance, oneOf } = choicesOf(seed, 'datagram checks');
  const needsHttp = drawn.clusters.length > 0 || drawn.steps.some(({ run }) => run?.command.includes(mistypedPath));
  if (seed < firstDatagramSeed || needsHttp || !chance(1 / 8)) return trial;
  const check = oneOf(datagramChecks);
  const written: { readonly regions: readonly { readonly health_check?: object }[] } = Object(drawn.configuration);
  const regions = written.regions.map((region) => ({ ...region, health_check: { ...region.health_check, ...check } }));
  const scenario = { ...drawn, configuration: { ...written, regions } };
  return { seed, scenario, configuration: configurationOf(scenario.configuration) };
}

const routes = [{ path: '/shop' }, { host: 'shop.example.net' }, { port: statusPort }] as const;
const changedCheckMs = { proof: 70 * second, failure: 60 * second, rest: 10 * second } as const;

/**
 * A name gets another check, and then the pages of its first server fail so that only this check sees it. The steps follow the end of the
 * drawn scenario, so a seed keeps all that happens before them.
 */
export function withChangedCheck(trial: Trial): Trial {
  const { seed, scenario, configuration } = trial;
  const { chance, oneOf } = choicesOf(seed, 'changed check');
  if (seed < 100 || isCalm(seed) || !chance(1 / 3)) return trial;
  const { name, regions } = oneOf(configuration.domains);
  const server = simulatedEndpointsOf(configuration, scenario).find(({ service }) => service === name);
  if (server === undefined || configuration.regions.some(({ health_check: { type } }) => type === 'icmp' || type === 'dns')) return trial;
  const isReloaded = scenario.installation === 'file' && chance(0.5);
  // Only a part of a check has a port, and no word of a command line sets a part.
  const route = oneOf(isReloaded && server.port === 80 ? routes : routes.slice(0, 2));
  const subject = oneOf([`names set ${name}`, `names set ${name}`, `regions set ${regions[0]}`]);
  const command = `${subject} health_check.${Object.entries(route).flat().join('=')}`;
  const change = isReloaded
    ? { reload: { name, health_check: 'port' in route ? { all: [route] } : route } }
    : { run: { on: oneOf(overwatchNames(scenario)), command } };
  const { proof, failure, rest } = changedCheckMs;
  const steps: readonly Step[] = [
    { at: scenario.duration, ...change },
    { at: scenario.duration + proof, for: failure, pages_fail: { server: server.address, share: 1, seen_by: route } },
  ];
  return {
    ...trial,
    scenario: { ...scenario, duration: scenario.duration + proof + failure + rest, steps: [...scenario.steps, ...steps] },
  };
}
