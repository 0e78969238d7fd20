/**
 * When TCP sends a lost packet again, with the timers of RFC 6298 and the limits of Linux. A handshake is repeated if either of its first
 * two packets is lost. A lost acknowledgement of data delays nothing, and there is no congestion control.
 */
import type { Links } from './links.ts';
import type { Place, Traffic } from './station.ts';

export type Phase = 'connect' | 'send';

/** The defaults of Linux: `tcp_syn_retries` and `tcp_retries2`. */
export const giveUpMs = { connect: 127_000, send: 924_000 } as const;
const timeoutsMs = { initial: 1_000, min: 200, max: 120_000 } as const;

export interface Transmission {
  readonly phase: Phase;
  readonly from: Place;
  readonly to: Place;
  readonly traffic: Traffic | undefined;
}

/** Makes one attempt after so many `losses` in a row. Returns the time until the next attempt; undefined: this one gets through. */
export function retransmitsAfterMs(links: Links, { phase, from, to, traffic }: Transmission, losses: number): number | undefined {
  const isLost = links.drops(from, to, traffic) || (phase === 'connect' && links.drops(to, from, traffic));
  if (!isLost) return undefined;
  const roundTripMs = links.latencyMs(from, to, traffic) + links.latencyMs(to, from, traffic);
  const firstMs = phase === 'connect' ? timeoutsMs.initial : timeoutsMs.min + roundTripMs;
  return Math.min(firstMs * 2 ** losses, timeoutsMs.max);
}

/** What lossy and slow links add to a handshake, and to one request with its response. */
export interface RequestDelays {
  readonly connectMs: number;
  readonly exchangeMs: number;
}

/** For a request without a socket. All its attempts meet the links as they are now. */
export function drawRequestDelays(links: Links, client: Place, server: Place, traffic: Traffic | undefined): RequestDelays {
  function lostMs(phase: Phase, from: Place, to: Place): number {
    let totalMs = 0;
    for (let losses = 0; totalMs < giveUpMs[phase]; losses += 1) {
      const waitMs = retransmitsAfterMs(links, { phase, from, to, traffic }, losses);
      if (waitMs === undefined) break;
      totalMs += waitMs;
    }
    return totalMs;
  }
  const { delayMs } = links.roundTripOf(client, server, traffic);
  return {
    connectMs: delayMs + lostMs('connect', client, server),
    exchangeMs: delayMs + lostMs('send', client, server) + lostMs('send', server, client),
  };
}
