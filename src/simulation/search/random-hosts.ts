/** Installations whose overwatches run on their servers, and the faults that an overwatch cannot see on its own host. */
import type { Configuration } from '../../events/settings/configuration.ts';
import { overwatchNames, type Scenario, type Step } from '../scenario.ts';
import type { Choices } from './choices.ts';
import { placed, scenesOf } from './random-steps.ts';
import { type GroupStep, later, type RandomInstallation, type RandomScene, second } from './scene.ts';

const witnesses = { provider_keys: 0, follows_cds: false, parent_ns_ttl: 30, ds_ttl: 30, provider_ns_ttl: 30, provider_dnskey_ttl: 30 };

/** After `init`, most get a parent zone, whose nameservers are the witnesses. */
export function withRandomHosts({ perhaps }: Choices, selected: RandomInstallation): RandomInstallation {
  return {
    ...(selected.installation === 'init' && perhaps(0.7, { delegation: witnesses })),
    ...selected,
    hosts: selected.hosts.map((host) => ({ ...host, ...perhaps(0.12, { nat: true }) })),
  };
}

interface Cast extends RandomScene {
  /** The overwatch to whose host the incident happens, its address, and its sites as `address:port`. */
  readonly own: string;
  readonly address: string;
  readonly sites: readonly string[];
  readonly peers: readonly string[];
}

const otherAddress = ({ scenario, address, oneOf }: Cast): string =>
  oneOf(scenario.hosts.filter((each) => each.address !== address)).address;
const firewall = ({ sites }: Cast): GroupStep[] => sites.map((from) => ({ block: { from } }));
const cutOff = ({ own, peers }: Cast): GroupStep => ({ block: { from: own, to: [...peers] } });
const lossy = ({ own, oneOf }: Cast): GroupStep => ({ lossy_link: { from: own, share: oneOf([0.3, 0.3, 0.3, 0.1, 0.6]) } });

const incidents: Readonly<Record<string, (cast: Cast) => readonly GroupStep[]>> = {
  'a firewall closes the site': firewall,
  'a firewall closes the site, and then another host fails': (cast) => [
    ...firewall(cast),
    later(cast, cast.oneOf([{ down: otherAddress(cast) }, { power_cut: cast.oneOf(cast.peers) }, { pause: cast.oneOf(cast.peers) }])),
  ],
  'a host bans one overwatch': ({ sites, peers, oneOf }) => [{ block: { from: oneOf(peers), to: [...sites] } }],
  'a host boots, and its site starts later': ({ own, address }) => [
    { power_cut: own, for: 60 * second },
    { down: address, for: 90 * second },
  ],
  'a host is muted, and loses power': ({ scenario, own, peers: [on] }) => [
    ...(scenario.installation === 'init' && on !== undefined ? [{ run: { on, command: `mute ${own} --for 2m` } }] : []),
    { at: 10 * second, power_cut: own },
  ],
  'a host is cut off, and then a site fails': (cast) => [
    cutOff(cast),
    later(cast, { down: cast.oneOf([cast.address, cast.address, otherAddress(cast)]) }),
  ],
  'an uplink loses packets': (cast) => [{ ...lossy(cast), for: 240 * second }],
  'an uplink loses packets, and then a site fails': (cast) => [lossy(cast), later(cast, { down: otherAddress(cast) })],
  'an overwatch restarts during a hold': (cast) => [
    { failing: { server: otherAddress(cast), share: 0.5 }, for: 60 * second },
    { at: 70 * second, for: 10 * second, ...cast.oneOf([{ crash: cast.own }, { power_cut: cast.own }]) },
  ],
};

/** Returns the steps of one incident. It begins when the installation has settled. */
export function hostIncident(choices: Choices, scenario: Scenario, configuration: Configuration): readonly Step[] {
  const span = { from: (40 + choices.upTo(20)) * second, forMs: choices.oneOf([60, 120]) * second };
  const scene = scenesOf(scenario, configuration, choices)?.(span.forMs);
  // The first host is the primary of most names.
  const index = choices.oneOf([0, ...scenario.hosts.keys()]);
  const [own, host] = [overwatchNames(scenario)[index], scenario.hosts[index]];
  if (scene === undefined || own === undefined || host === undefined) return [];
  const sites = [`${host.address}:80`, ...(host.ipv6 === undefined ? [] : [`[${host.ipv6}]:80`])];
  const cast = { ...scene, own, address: host.address, sites, peers: scene.overwatches.filter((name) => name !== own) };
  return placed(choices.oneOf(Object.values(incidents))(cast), span);
}
