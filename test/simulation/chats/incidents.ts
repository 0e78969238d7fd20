/** Incidents with two faults each, on the two hosts of the README. `ow-1` has the primary, and `ow-2` the standby. */
import { primary, standby } from '../shared-hosts.ts';

export const [www, blog] = ['www.example.com', 'blog.example.com'];
export const ports = { [www]: 80, [blog]: 81 };

export interface Incident {
  readonly story: string;
  /** The hosts that still have a fault at the end. */
  readonly broken: readonly string[];
  /** What else must be repaired. */
  readonly also?: string;
  readonly steps: readonly object[];
  /** Default: 7m. */
  readonly duration?: string;
  readonly hasLogs?: true;
  readonly hasBlog?: true;
  readonly isAtProvider?: true;
  readonly isSpread?: true;
}

const [first, second, both] = [['ow-1'], ['ow-2'], ['ow-1', 'ow-2']];
const pagesFail = (server: string, share = '100%') => ({ pages_fail: { server, share } });
const run = (command: string) => ({ run: { on: 'ow-1', command } });

export const incidents: readonly Incident[] = [
  {
    story: 'the site of the primary fails, and then that of the standby',
    broken: both,
    steps: [
      { at: '100s', down: primary },
      { at: '220s', down: standby },
    ],
  },
  {
    story: 'both sites fail in turn, and only the primary is repaired',
    broken: second,
    steps: [
      { at: '100s', for: '200s', down: primary },
      { at: '200s', down: standby },
    ],
  },
  {
    story: 'the blog fails on the primary, and then the pages of its other site',
    hasBlog: true,
    hasLogs: true,
    broken: first,
    steps: [
      { at: '100s', down: `${primary}:81` },
      { at: '200s', ...pagesFail(`${primary}:80`) },
    ],
  },
  {
    story: 'visitors leave a primary with some errors, and find more on the standby',
    hasLogs: true,
    broken: both,
    steps: [
      { at: '130s', ...pagesFail(primary, '25%') },
      { at: '130s', ...pagesFail(standby) },
    ],
  },
  {
    story: 'the standby fails for a while, and then a full disk breaks the pages and the log of the primary',
    hasLogs: true,
    broken: first,
    steps: [
      { at: '100s', for: '90s', down: standby },
      { at: '210s', disk_full: 'ow-1' },
      { at: '210s', access_log_lost: primary },
      { at: '210s', ...pagesFail(primary) },
    ],
  },
  {
    story: 'the hosts are cut off from each other, and then the site of the primary fails',
    broken: first,
    also: 'the network between the hosts',
    steps: [
      { at: '100s', partition: both },
      { at: '220s', down: primary },
    ],
  },
  {
    story: 'the provider rejects requests, and then the site of the primary fails',
    isAtProvider: true,
    broken: first,
    also: 'the access to the provider',
    steps: [
      { at: '100s', provider_fails: 'errors' },
      { at: '220s', down: primary },
    ],
  },
  {
    story: 'a nameserver of the provider stops following, and then the primary loses power',
    isAtProvider: true,
    broken: first,
    also: 'the nameserver provider-2',
    steps: [
      { at: '100s', lagging: 'provider-2' },
      { at: '160s', power_cut: 'ow-1' },
    ],
  },
  {
    story: 'the primary fails during a mute, and after the mute the standby fails for a minute',
    broken: first,
    steps: [
      { at: '80s', ...run(`mute ${www} --for 2m`) },
      { at: '100s', down: primary },
      { at: '240s', for: '60s', down: standby },
    ],
  },
  {
    story: 'the primary is held for failures that have ended, and then the standby loses power',
    broken: second,
    steps: [
      { at: '100s', for: '90s', failing: { server: primary, share: '50%' } },
      { at: '220s', power_cut: 'ow-2' },
    ],
  },
  {
    story: 'the primary loses power, and then the pages of the standby fail',
    hasLogs: true,
    broken: both,
    steps: [
      { at: '100s', power_cut: 'ow-1' },
      { at: '220s', ...pagesFail(standby) },
    ],
  },
  {
    story: 'one site fails on one host, and the other site on the other host',
    hasBlog: true,
    isSpread: true,
    broken: both,
    steps: [
      { at: '100s', down: `${primary}:80` },
      { at: '220s', down: `${standby}:81` },
    ],
  },
  {
    story: 'a partition ends, and then the standby loses power',
    isAtProvider: true,
    broken: second,
    steps: [
      { at: '100s', for: '120s', partition: both },
      { at: '260s', power_cut: 'ow-2' },
    ],
  },
  {
    story: 'the standby fails before a freeze and is repaired in it, while the site of the primary fails',
    broken: first,
    steps: [
      { at: '80s', for: '150s', down: standby },
      { at: '140s', ...run('freeze --for 1h --reason work') },
      { at: '180s', down: primary },
    ],
  },
  {
    story: 'a firewall closes the primary, and the standby fails for a while',
    broken: first,
    steps: [
      { at: '100s', block: { from: `${primary}:80` } },
      { at: '200s', for: '90s', down: standby },
    ],
  },
  {
    story: 'the pages of the primary fail for a while, and then those of the standby',
    hasLogs: true,
    broken: second,
    duration: '9m',
    steps: [
      { at: '130s', for: '100s', ...pagesFail(primary) },
      { at: '250s', ...pagesFail(standby) },
    ],
  },
  {
    story: 'the primary loses power, and returns without its blog',
    isAtProvider: true,
    hasBlog: true,
    broken: first,
    steps: [
      { at: '100s', for: '150s', power_cut: 'ow-1' },
      { at: '200s', down: `${primary}:81` },
    ],
  },
  {
    story: 'the standby is down, and then half of the pages of the primary fail',
    hasLogs: true,
    isAtProvider: true,
    broken: both,
    steps: [
      { at: '100s', down: standby },
      { at: '220s', ...pagesFail(primary, '50%') },
    ],
  },
  {
    story: 'the uplink of the primary loses packets, and the disk of the standby is full for a while',
    broken: first,
    steps: [
      { at: '100s', lossy_link: { from: 'ow-1', share: '30%' } },
      { at: '180s', for: '100s', disk_full: 'ow-2' },
    ],
  },
  {
    story: 'both sites fail, and are repaired in turn',
    isAtProvider: true,
    hasBlog: true,
    broken: [],
    duration: '8m',
    steps: [
      { at: '100s', for: '240s', down: primary },
      { at: '160s', for: '100s', down: standby },
    ],
  },
];
