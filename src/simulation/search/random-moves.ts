/** The zones that move in a search, and what happens during their moves. */
import { parentServers, providerServers } from '../parties.ts';
import { overwatchNames, type Scenario, type Step } from '../scenario.ts';
import type { Choices } from './choices.ts';
import { anyOverwatch, type RandomInstallation, type StepKind, second } from './scene.ts';

/** Each TTL is sometimes much longer than the others, so that no wait hides behind another. Both ways fit into most scenarios. */
export function withRandomDelegation({ oneOf, chance }: Choices, installation: RandomInstallation): RandomInstallation {
  const ttl = (): number => oneOf([3, 3, 10, 40]);
  const { dns, overwatch } = installation.configuration;
  const dnssec = { dnskey_ttl: `${ttl()}s`, key_sync: { poll_interval: '20s', timeout: '5s' } };
  const ttls = { parent_ns_ttl: ttl(), ds_ttl: ttl(), provider_ns_ttl: ttl(), provider_dnskey_ttl: ttl() };
  return {
    ...installation,
    configuration: { ...installation.configuration, dns: { ...Object(dns), apex_ttl: ttl() }, overwatch: { ...Object(overwatch), dnssec } },
    delegation: { provider_keys: oneOf([0, 1, 2, 2, 2]), follows_cds: chance(0.5), ...ttls },
  };
}

/** The operator sometimes continues on another overwatch, and sometimes turns back before the zone has arrived. */
export function randomMoves({ oneOf, upTo, chance, perhaps }: Choices, scenario: Scenario): readonly Step[] {
  const way = (from: number, to: 'overwatches' | 'provider'): readonly Step[] => {
    const unsigned = perhaps(0.2, { unsigned: true });
    const times = [from, ...(chance(0.4) ? [from + 5 + upTo(45)] : [])];
    return times.map((at) => ({ at: at * second, move: { on: oneOf(overwatchNames(scenario)), to, ...unsigned } }));
  };
  const begin = 10 + upTo(40);
  return [...way(begin, 'overwatches'), ...(chance(0.7) ? way(begin + oneOf([50, 120, 120, 180]), 'provider') : [])];
}

/** These break a moving zone against the manual: `undo` may remove the key of the provider, and `ds-seen` claims a DS record. */
export function withoutFalseCommands(steps: readonly Step[]): readonly Step[] {
  const isFalse = (command = ''): boolean => /^(undo|dnssec ds-seen) /.test(command);
  return steps
    .filter(({ run }) => !isFalse(run?.command))
    .map((step) => (step.run && isFalse(step.run.at_end) ? { at: step.at, run: { on: step.run.on, command: step.run.command } } : step));
}

const outsideServers = [...parentServers, ...providerServers];

/** Only for installations with a delegation. */
export const moveKinds = {
  'a nameserver is silent': (scene) => [
    {
      block: { from: scene.oneOf(['overwatches', anyOverwatch(scene)]), to: [scene.oneOf(outsideServers)] },
      for: Math.min(scene.forMs, 45 * second),
    },
  ],
  'a nameserver lags': ({ oneOf, forMs }) => [{ lagging: oneOf(outsideServers), for: Math.min(forMs, 90 * second) }],
  'a step is taken back': () => [{ step_back: true }],
  'TTLs are lowered': ({ oneOf, template, suspect: on }) => [
    oneOf([{ lower_ttls: 'parent' }, { lower_ttls: 'provider' }, { run: { on, command: `domains set ${template.name} ttl=1` } }] as const),
  ],
} satisfies Record<string, StepKind>;
