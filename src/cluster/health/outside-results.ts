/** Asks peers for their checks of the own host (`projections/health/own-host.ts`), and keeps their last responses. */
import { z } from 'zod';
import type { Clock } from '../../platform/clock.ts';
import { backendKey } from '../../projections/agents/claims.ts';
import { families, familyOf } from '../../projections/answers/address-family.ts';
import { resultKinds } from '../../projections/health/check-results.ts';
import type { PeerFinding } from '../../projections/health/host-reports.ts';
import { outsideResultsOf } from '../../projections/health/own-host.ts';
import type { ServerKey } from '../../projections/outliers/server-records.ts';
import type { State } from '../../projections/state.ts';
import { isReached } from '../causes/reached-families.ts';
import { type Peer, type Peers, unanswered } from '../peers/operation.ts';
import type { PeerView } from '../peers/peer-links.ts';

const limits = { requestMsMax: 4_000, responseAgeMsMax: 10_000, addressesMax: 1_024 } as const;

const addresses = z.array(z.string().max(45)).max(limits.addressesMax);
const result = z.object({
  service: z.string(),
  address: z.string(),
  port: z.int(),
  result: z.enum(resultKinds),
  checkAgeMs: z.number(),
  passedAgeMs: z.number(),
  error: z.string().max(200).nullable(),
});

/** The response has the addresses of the peer's host, and the results of the families that it reaches. */
const outsideResults = {
  path: '/v1/outside-results',
  request: z.object({ addresses, withFailures: z.boolean() }),
  response: z.object({ addresses, results: z.array(result) }),
  requestBytesMax: 64 * limits.addressesMax,
  responseBytesMax: 32 * 1024 * 1024,
};

export interface OutsideResults {
  /** Resolves when the peer has responded or failed. It gets one request at a time. */
  ask(view: PeerView, addresses: readonly string[], withFailures: boolean): Promise<void>;
  /** Those of the peers that have responded lately. Empty for an address that the host of a peer has too, as with anycast. */
  findingsOf(server: ServerKey): readonly PeerFinding[];
  /** The addresses of the peer's host, by its last response of any age. */
  addressesOf(peer: Peer): readonly string[];
}

interface Response {
  readonly at: number;
  readonly returnedAt: number | undefined;
  readonly addresses: readonly string[];
  readonly findings: ReadonlyMap<string, PeerFinding>;
}

export interface OutsideParts {
  readonly state: State;
  readonly clock: Pick<Clock, 'now'>;
  readonly channel: Peers;
  readonly ownAddresses: () => ReadonlySet<string>;
}

/** Call it before the port of peers opens. */
export function shareOutsideResults({ state, clock, channel, ownAddresses }: OutsideParts): OutsideResults {
  const responses = new WeakMap<Peer, Response>();
  const asking = new Set<Peer>();

  channel.serve(outsideResults, (request) => {
    const reached = families.filter((family) => state.reach[family].services > 0 && isReached(state, family));
    const results = outsideResultsOf(state, new Set(request.addresses), request.withFailures, clock.now());
    return {
      addresses: [...ownAddresses()].slice(0, limits.addressesMax),
      results: results.filter(({ address }) => reached.includes(familyOf(address))),
    };
  });

  return {
    async ask({ peer, name }, asked, withFailures) {
      if (asking.has(peer)) return;
      asking.add(peer);
      // A response that was delayed must not make its checks look newer.
      const at = clock.now();
      const request = { addresses: asked.slice(0, limits.addressesMax), withFailures };
      const response = await peer.request(outsideResults, request, limits.requestMsMax).catch(unanswered);
      asking.delete(peer);
      if (response === undefined) return;
      const before = responses.get(peer);
      const wasSilent = before !== undefined && clock.now() - before.at > limits.responseAgeMsMax;
      const returnedAt = wasSilent ? clock.now() : before?.returnedAt;
      const findings = response.results.map(({ result, error, checkAgeMs, passedAgeMs, ...server }) => {
        const finding = { peer: name, result, error, checkedAt: at - checkAgeMs, passedAt: at - passedAgeMs, returnedAt };
        return [backendKey(server), finding] as const;
      });
      responses.set(peer, { at, returnedAt, addresses: response.addresses, findings: new Map(findings) });
    },
    findingsOf(server) {
      const all = channel.peers().flatMap((peer) => responses.get(peer) ?? []);
      const isShared = all.some((each) => each.addresses.includes(server.address)) && ownAddresses().has(server.address);
      const recent = isShared ? [] : all.filter(({ at }) => clock.now() - at <= limits.responseAgeMsMax);
      return recent.flatMap(({ findings }) => findings.get(backendKey(server)) ?? []);
    },
    addressesOf: (peer) => responses.get(peer)?.addresses ?? [],
  };
}
