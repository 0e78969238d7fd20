/** Planned work: how long a host may be absent without a message, and the problem of a drain that nobody has ended. */
import { shellCommand } from '../../base/shell-command.ts';
import { dayMs } from '../../base/values/duration.ts';
import { splitHostPort } from '../../base/values/host-port.ts';
import { announcedAddressesOf, membersOf, plannedAddressesOf } from '../intent/peers.ts';
import { effectiveStatusOf } from '../servers/effective-status.ts';
import { type Server, serversOf, servicesAt } from '../servers/registry.ts';
import type { State } from '../state.ts';
import type { PeerFacts } from './facts.ts';
import type { DrainedStandby } from './rankings.ts';
import type { Rule } from './rule.ts';
import { counted } from './words.ts';

/** Work that takes longer has probably been forgotten. */
const maintenanceMs = dayMs;
/** So many servers tell whether their host is in use. */
const judgedMax = 20;

export const maintenanceRules = {
  'server-still-drained': {
    meaning: 'A server has been drained or set down for more than a day, and leaves a name with a single healthy server',
    severities: ['notice'],
    graceMs: { notice: 0 },
    isCommon: true,
    remedy: 'If the work is over, end the drain with "opengslb undrain", or clear the override. Otherwise add another server.',
    runbook: 'runbooks/service-problems.md#server-still-drained',
    find({ state, impaired }) {
      const old = impaired.flatMap(({ drainedStandby: each }) => (each && state.at - each.since > maintenanceMs ? each : []));
      return Array.from(
        Map.groupBy(old, ({ address }) => address),
        ([address, all]) => {
          const { service, since } = all[0] as DrainedStandby;
          const names = all.length === 1 ? service : counted(all.length, 'name');
          return {
            subject: `server ${address}`,
            title: `${address} has been drained for over a day, which leaves no standby for ${names}`,
            text: `has been out of use for over a day, which leaves no standby for ${names}`,
            since,
            topic: address,
            command: shellCommand`opengslb explain ${service}`,
          } as const;
        },
      );
    },
  },
} satisfies Record<string, Rule>;

/**
 * The grace period of a silent overwatch or agent with these servers. If none of them is healthy, then either its host is drained, or
 * their failure has a message already. Undefined: the usual period.
 */
export function absenceGraceMs(state: State, servers: readonly Server[]): number | undefined {
  const isOut = (server: Server) => effectiveStatusOf(state, server).status !== 'healthy';
  return servers.length > 0 && servers.slice(0, judgedMax).every(isOut) ? maintenanceMs : undefined;
}

/** Some of the servers on the host of a peer: at its present addresses, at those to which it moves, and at that of its URL. */
export function serversOfPeer(state: State, { name, url }: PeerFacts): readonly Server[] {
  const { intent, registry } = state;
  const member = membersOf(state).find((each) => each.name === name);
  const addresses = member ? [...announcedAddressesOf(intent, member), ...(plannedAddressesOf(intent, member) ?? [])] : [];
  const ofUrl = url === undefined ? [] : [splitHostPort(new URL(url).host).host];
  return [...new Set([...addresses, ...ofUrl])].flatMap((address) =>
    servicesAt(registry, address)
      .slice(0, judgedMax)
      .flatMap((service) => [...serversOf(registry, service)].filter((server) => server.address === address)),
  );
}
