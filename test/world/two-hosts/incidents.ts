/** What goes wrong on two hosts. An incident lasts until the end of its run, and a run measures only that time. */
import { setTimeout } from 'node:timers/promises';
import type { Machine } from '../../../src/demo/machines.ts';
import type { Programs } from '../programs.ts';
import { rootServer } from '../sites.ts';
import type { Contender } from './contenders.ts';
import { hosts, primary, provider, router, setFirewall, standby } from './network.ts';
import { editRecord } from './provider.ts';

/** What a site does with requests. By default it responds with 200. */
export interface Condition {
  readonly status?: number;
  /** The status of the path that is checked, if it differs from that of the pages. */
  readonly checkStatus?: number;
  /** This share of the requests gets no response. */
  readonly hangingShare?: number;
}

export interface Stage {
  readonly programs: Programs;
  readonly seconds: number;
  setCondition(host: Machine, condition: Condition): void;
  /** The share of the computed clients that use the host now. */
  shareOf(host: Machine): number;
  isOver(): boolean;
}

export interface Incident {
  /** How a check from outside fails, which decides the time of its detection. Omitted: the incident requires no failover. */
  readonly checksFailBy?: 'error' | 'timeout';
  /** This share of the requests fails with any answer. Default: 0. */
  readonly unavoidableShare?: number;
  /** The incident tests that a rule of the overwatch does no harm, so gdnsd does not play it. */
  readonly isAboutHarm?: boolean;
  /** Why the overwatches may state a range as the price. Omitted: they must state one figure. */
  readonly priceIsUncertain?: string;
  /** Only the contender `provider` plays the incident, or only the others do. */
  readonly needs?: 'provider' | 'own-nameservers';
  /** The provider may change its answer at most so many times. */
  readonly changesMax?: number;
  /** From 30 s on, the provider must answer with the standby: with it alone, or also with the primary. */
  readonly standbyIs?: 'alone' | 'included';
  /** Default: the overwatch of the primary writes to the provider. */
  readonly isStandbyWriter?: boolean;
  readonly hasNat?: boolean;
  /** The router has these rules from before the installation. */
  readonly standingRules?: readonly string[];
  /** This happens one TTL before the incident. */
  readonly before?: (stage: Stage) => unknown;
  readonly act: (stage: Stage) => unknown;
}

export function isPlayedBy({ isAboutHarm, needs }: Incident, contender: Contender): boolean {
  if (isAboutHarm && contender.startsWith('gdnsd')) return false;
  return needs === undefined || (needs === 'provider') === (contender === 'provider');
}

export const siteOf = ({ name }: Machine) => `site-of-${name}`;

const uplinkOf = ({ name }: Machine, verdict: string) => [`iifname ${name} ${verdict}`, `oifname ${name} ${verdict}`];
const betweenHosts = (verdict: string) => [`iifname web1 oifname web2 ${verdict}`, `iifname web2 oifname web1 ${verdict}`];
const lossyUplink = uplinkOf(primary, 'numgen random mod 100 < 30 drop');

const killSite = ({ programs }: Stage) => programs.end(siteOf(primary), 'SIGKILL');
const respondWith502 = ({ setCondition }: Stage) => setCondition(primary, { status: 502 });
const closeFirewall = () => setFirewall(primary, ['iifname eth0 tcp dport 80 drop']);

async function switchOff({ programs }: Stage, host: Machine): Promise<void> {
  await setFirewall(router, uplinkOf(host, 'drop'));
  await Promise.all([host.name, siteOf(host)].map((name) => programs.end(name, 'SIGKILL')));
}

/** The primary is off for a third of the time. Its site starts another third after its nameserver. */
async function boot(stage: Stage): Promise<void> {
  const thirdMs = (stage.seconds * 1_000) / 3;
  await switchOff(stage, primary);
  await setTimeout(thirdMs);
  await setFirewall(router, []);
  stage.programs.start(primary.name);
  await setTimeout(thirdMs);
  stage.programs.start(siteOf(primary));
}

/** Signals stand for a busy CPU, which would disturb the other runs. The processes of the primary run for 0.1 s after each pause of 1 to 3 s. */
async function starve({ programs, isOver }: Stage): Promise<void> {
  const signal = (name: NodeJS.Signals) => {
    for (const program of [primary.name, siteOf(primary)]) programs.signal(program, name);
  };
  while (!isOver()) {
    signal('SIGSTOP');
    await setTimeout(1_000 + 2_000 * Math.random());
    signal('SIGCONT');
    await setTimeout(100);
  }
}

/** The primary can serve 70 % of the clients, and the standby 10 %. Requests beyond that hang. */
async function overload({ setCondition, shareOf, isOver }: Stage): Promise<void> {
  while (!isOver()) {
    for (const host of hosts) setCondition(host, { hangingShare: Math.max(0, 1 - (host === primary ? 0.7 : 0.1) / shareOf(host)) });
    await setTimeout(1_000);
  }
}

/** The provider still answers the resolvers, but neither host reaches it for a third of the time. */
async function failProvider(stage: Stage): Promise<void> {
  await setFirewall(router, [`ip daddr ${provider.address} drop`]);
  respondWith502(stage);
  await setTimeout((stage.seconds * 1_000) / 3);
  await setFirewall(router, []);
}

/** Each cut and each contact lasts 2 to 30 s, so some cuts are too short for a note, and some outlast the wait for one. */
async function flap({ isOver }: Stage): Promise<void> {
  for (let isCut = true; !isOver(); isCut = !isCut) {
    await setFirewall(router, isCut ? betweenHosts('drop') : []);
    await setTimeout(2_000 + 28_000 * Math.random());
  }
}

const leavePrimaryOnlyProvider = () =>
  setFirewall(router, [`ip daddr ${provider.address} accept`, `ip saddr ${provider.address} accept`, ...uplinkOf(primary, 'drop')]);

const tooSlow = 'requests take longer than the clients wait, but checks pass in time';
const onlyOnePeer = 'only the checks of the peer fail';

export const incidents: Readonly<Record<string, Incident>> = {
  'site-refuses': { checksFailBy: 'error', act: killSite },
  'site-responds-502': { checksFailBy: 'error', act: respondWith502 },
  'host-goes-dark': { checksFailBy: 'timeout', standbyIs: 'alone', act: (stage) => switchOff(stage, primary) },
  'closed-firewall': { priceIsUncertain: onlyOnePeer, checksFailBy: 'timeout', act: closeFirewall },
  'boot-before-site': { checksFailBy: 'timeout', act: boot },
  'partition-then-502': {
    priceIsUncertain: onlyOnePeer,
    checksFailBy: 'error',
    before: () => setFirewall(router, betweenHosts('drop')),
    act: respondWith502,
  },
  'lossy-uplink': { priceIsUncertain: tooSlow, checksFailBy: 'timeout', act: () => setFirewall(router, lossyUplink) },
  'nat-then-refusal': { checksFailBy: 'error', hasNat: true, act: killSite },
  'full-accept-queue': { checksFailBy: 'timeout', act: ({ programs }) => programs.signal(siteOf(primary), 'SIGSTOP') },
  'hanging-pages': { checksFailBy: 'timeout', act: ({ setCondition }) => setCondition(primary, { hangingShare: 1 }) },
  'no-spare-cpu': { priceIsUncertain: tooSlow, checksFailBy: 'timeout', act: starve },
  'ban-of-standby': {
    priceIsUncertain: onlyOnePeer,
    isAboutHarm: true,
    act: () => setFirewall(primary, [`ip saddr ${standby.address} tcp dport 80 reject with tcp reset`]),
  },
  'standing-rule': { priceIsUncertain: onlyOnePeer, isAboutHarm: true, standingRules: betweenHosts('tcp dport 80 drop'), act() {} },
  'blind-peer': { priceIsUncertain: onlyOnePeer, isAboutHarm: true, act: () => setFirewall(standby, ['tcp sport 80 drop']) },
  'stuck-peer-then-502': {
    isAboutHarm: true,
    checksFailBy: 'error',
    before: ({ programs }) => programs.signal(standby.name, 'SIGSTOP'),
    act: respondWith502,
  },
  'loss-without-witnesses': {
    priceIsUncertain: tooSlow,
    isAboutHarm: true,
    needs: 'own-nameservers',
    checksFailBy: 'timeout',
    act: () => setFirewall(router, [`ip daddr ${rootServer.address} drop`, ...lossyUplink]),
  },
  'overload-tiny-standby': {
    priceIsUncertain: 'a few checks sample the hanging requests',
    isAboutHarm: true,
    unavoidableShare: 0.2,
    act: overload,
  },
  'wrong-check-standby-off': {
    priceIsUncertain: 'the check fails while the pages work',
    isAboutHarm: true,
    before: (stage) => switchOff(stage, standby),
    act: ({ setCondition }) => setCondition(primary, { checkStatus: 404 }),
  },
  'dark-primary-standby-writes': {
    needs: 'provider',
    isStandbyWriter: true,
    checksFailBy: 'timeout',
    standbyIs: 'alone',
    act: (stage) => switchOff(stage, primary),
  },
  'dark-standby-that-writes': { needs: 'provider', isStandbyWriter: true, changesMax: 0, act: (stage) => switchOff(stage, standby) },
  'provider-fails-with-502': { needs: 'provider', checksFailBy: 'error', changesMax: 1, act: failProvider },
  'edited-record': {
    priceIsUncertain: 'no check covers the address of the edit',
    needs: 'provider',
    changesMax: 2,
    act: () => editRecord('10.20.9.99'),
  },
  partition: { priceIsUncertain: onlyOnePeer, needs: 'provider', changesMax: 3, act: () => setFirewall(router, betweenHosts('drop')) },
  'flapping-partition': { priceIsUncertain: onlyOnePeer, needs: 'provider', changesMax: 3, act: flap },
  'partition-from-clients': {
    priceIsUncertain: onlyOnePeer,
    needs: 'provider',
    checksFailBy: 'timeout',
    changesMax: 3,
    standbyIs: 'included',
    act: leavePrimaryOnlyProvider,
  },
};
