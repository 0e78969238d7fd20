/**
 * Checks whether UDP between this agent and its overwatches works. Heartbeats over UDP are not acknowledged, so a firewall that
 * blocks them would make the agent stale without an error. While UDP is blocked, all messages use TCP, also during a check after
 * claims were not acknowledged.
 *
 *     answers over UDP   over TCP   UDP so far   result
 *     yes                -          works        none
 *     yes                -          blocked      messages use UDP again, `udp-open`
 *     no                 no         works        none: the overwatch is stopped or unreachable
 *     no                 yes        works        `udp-blocked`, if a second check over UDP is not answered either
 *     no                 -          blocked      none
 *
 * A new enrollment shows whether the overwatch answers over TCP. It starts with a `hello` message over UDP, which the overwatch
 * answers on a new connection: that answer shows which direction is blocked. The second check excludes an overwatch that was
 * restarted meanwhile.
 */
import type { Address } from '../../../cluster/gossip/swim/address.ts';
import { endpointText } from '../../../projections/servers/endpoint.ts';
import type { Enroller } from './enrollment.ts';
import { isEnrolled, type Link, type LinkOptions, type UdpProblem } from './link.ts';

/** Half of the time after which an agent with default settings is stale. */
const intervalMs = 15_000;
/** The first check, soon after the first enrollment. */
const firstMs = 2_000;
/** How long the answer to the `hello` message may take. */
const answerMs = 1_000;

export interface UdpChecks {
  start(): void;
  /** Checks one link now, and uses TCP until it is answered. */
  check(link: Link): void;
  stop(): void;
}

export function createUdpChecks(
  links: readonly Link[],
  { clock, transport, reconnect, report }: LinkOptions,
  sendHello: Enroller['sendHello'],
): UdpChecks {
  let cancel = () => {};
  let isStopped = false;
  /** Links with a check in progress. */
  const checked = new Set<Link>();

  async function check(link: Link): Promise<void> {
    if (link.address === undefined || !isEnrolled(link, reconnect) || checked.has(link)) return;
    checked.add(link);
    await update(link, link.address);
    checked.delete(link);
  }

  async function update(link: Link, address: Address): Promise<void> {
    const { node } = link;
    const isAnswered = await answersUdp(link, address);
    if (isAnswered === undefined || isAnswered === (link.udpProblem === undefined)) return;
    if (isAnswered) {
      link.udpProblem = undefined;
      return report({ kind: 'udp-open', node });
    }
    sendHello(link);
    await new Promise<void>((resolve) => clock.schedule(clock.now() + answerMs, resolve));
    if (isStopped || link.isHelloAnswered !== true || (await answersUdp(link, address)) !== false) return;
    link.udpProblem = problemOf(link, address, transport.port());
    report({ kind: 'udp-blocked', node, ...link.udpProblem });
  }

  /** Undefined: the agent has stopped. */
  async function answersUdp(link: Link, address: Address): Promise<boolean | undefined> {
    // A closed gossip answers nothing.
    const isAnswered = await transport.answersUdp(address).catch(() => undefined);
    if (isStopped || isAnswered === undefined) return undefined;
    link.isUdpSuspect = !isAnswered;
    return isAnswered;
  }

  const checkAll = () => {
    for (const link of links) void check(link);
    cancel = clock.schedule(clock.now() + intervalMs, checkAll);
  };

  return {
    check(link) {
      link.isUdpSuspect = true;
      void check(link);
    },
    start() {
      cancel = clock.schedule(clock.now() + firstMs, checkAll);
    },
    stop() {
      isStopped = true;
      cancel();
    },
  };
}

function problemOf({ isUdpReceived }: Link, { address, port }: Address, ownPort: number): UdpProblem {
  const node = endpointText(address, port);
  return isUdpReceived
    ? { blocked: `from ${address} to port ${ownPort} of this host`, remedy: `allow UDP from ${address} to port ${ownPort} of this host` }
    : { blocked: `from this host to ${node}`, remedy: `allow UDP from this host to ${node}, and the answers` };
}

/** The warning about a link whose messages arrive over TCP only, for the status. */
export function udpProblemText(node: string, problem: UdpProblem): string {
  return `${node} is connected over TCP only, because UDP is blocked ${problem.blocked}: ${problem.remedy}`;
}
