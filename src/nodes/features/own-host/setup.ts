/** Makes up for what the check of a server on the own host does not see: reports of peers, witnesses of packet loss, and NAT. */
import { memoize } from '../../../base/memoize.ts';
import { createHostReports } from '../../../cluster/health/host-reports.ts';
import { createInsideReports } from '../../../cluster/health/inside-reports.ts';
import { withInsideTrials } from '../../../cluster/health/inside-trials.ts';
import { type OutsideResults, shareOutsideResults } from '../../../cluster/health/outside-results.ts';
import { serveOutliers } from '../../../cluster/health/peer-outliers.ts';
import { exchangeLimits } from '../../../cluster/peers/intent-protocol.ts';
import type { Peer } from '../../../cluster/peers/operation.ts';
import type { DelegationChecker } from '../../../dns/delegation/checker.ts';
import { dnsPort, systemResolver } from '../../../dns/dnssec/keys/parent-check.ts';
import type { Configuration } from '../../../events/settings/configuration.ts';
import type { CheckingParts } from '../../../inputs/health/servers/checking.ts';
import {
  type CheckBehindNat,
  checkBehindNat,
  type LocalReason,
  natOf,
  ownAddressesOf,
} from '../../../inputs/health/servers/own-address.ts';
import { providerWitnesses } from '../../../inputs/health/servers/provider-witnesses.ts';
import { createWitnesses, type Witness } from '../../../inputs/health/servers/witnesses.ts';
import type { ProviderView } from '../../../outputs/publishers/writer/provider-publisher.ts';
import { parseListenAddress } from '../../../platform/listen.ts';
import { providerZoneOf } from '../../../projections/configuration/provider-zone.ts';
import type { BackendHealth } from '../../../projections/health/health.ts';
import { forEachChecked } from '../../../projections/health/outside-checks.ts';
import { membersOf } from '../../../projections/intent/peers.ts';
import type { FactSources } from '../../fact-sources.ts';
import type { Node } from '../../node.ts';
import type { NodePeers } from '../peers/setup.ts';

export interface OwnHost {
  readonly behindNat: NonNullable<CheckingParts['behindNat']>;
  readonly ownAddresses: () => ReadonlySet<string>;
  readonly facts: FactSources<'unreachedBehindNat'>;
  /** `source` returns the zones at the provider, whose nameservers are the witnesses. */
  followProviders(source: () => readonly ProviderView[]): void;
  /** Call it before DNS opens, or clients would receive servers that have failed since the stop. */
  takeReports(): Promise<void>;
}

/** A floating address can come and go. */
const addressesMsMax = 5_000;
const publishStepMs = 20;

export function setupOwnHost(node: Node, { channel, exchange }: NodePeers, lastParent: DelegationChecker['lastParent']): OwnHost {
  const { engine, host } = node;
  const { state } = engine;
  const { clock } = node.world;
  let known = { until: 0, addresses: new Set<string>() as ReadonlySet<string> };

  function ownAddresses(): ReadonlySet<string> {
    if (clock.now() >= known.until)
      known = { until: clock.now() + addressesMsMax, addresses: ownAddressesOf(host.network, state.configuration?.configuration) };
    return known.addresses;
  }

  serveOutliers(state, clock, channel);
  const results = shareOutsideResults({ state, clock, channel, ownAddresses });
  const parts = { engine, clock, channel, exchange, ownAddresses };
  const reports = createHostReports({ ...parts, results });
  node.onChange(reports.listener);
  node.onStop(reports.stop);

  const insideReports = createInsideReports(parts);
  node.onChange(insideReports.listener);
  node.onStart(insideReports.start, insideReports.stop);
  node.extendTrials((tryHere) => withInsideTrials(tryHere, { ...parts, hostOf: reports.hostOf }));

  const ofProvider = providerWitnesses(clock, () => systemResolver(host.network));
  let providers = (): readonly ProviderView[] => [];

  function witnessesBeside(doubted: ReadonlySet<string>): readonly Witness[] {
    // The nameservers refuse the queries for a zone that is gone.
    const asked = providers().find(({ failure }) => failure?.request !== 'read' || !failure.isOfZone) ?? providers()[0];
    const atProvider = asked?.zone ?? providerZoneOf(state.configuration?.configuration);
    if (atProvider !== undefined) return ofProvider(atProvider, asked?.nameservers ?? []).filter(({ address }) => !doubted.has(address));
    const [zone = '.'] = state.configuration?.zones ?? [];
    const isApart = (peer: Peer): boolean => !reports.hostOf(peer).some((address) => doubted.has(address));
    const apart = exchange.views().flatMap(({ peer }) => (isApart(peer) ? peer.fingerprint : []));
    const ofPeers = membersOf(state).flatMap(({ fingerprint, address }) =>
      address !== undefined && apart.includes(fingerprint) ? { address, port: dnsPort, zone } : [],
    );
    const parent = lastParent();
    const listed = parent?.endpoints.flatMap((endpoint) => parseListenAddress(endpoint) ?? []) ?? [];
    const ofParent = listed.map(({ host: address, port }) => ({ address, port, zone: parent?.zone ?? zone }));
    return [...ofPeers, ...ofParent.filter(({ address }) => !doubted.has(address))];
  }

  const witnesses = createWitnesses(host, { engine, clock, ownAddresses, witnessesBeside });
  node.onChange(witnesses.listener);
  node.onStart(witnesses.start, witnesses.stop);

  async function untilPublished(): Promise<void> {
    const hasRecorded = await reports.start();
    for (let waitedMs = 0; hasRecorded && waitedMs < exchangeLimits.firstMergeMsMax && !exchange.isPublished(); waitedMs += publishStepMs)
      await host.time.sleep(publishStepMs);
  }

  const { behindNat, unreachedBehindNat } = followNat(node, results);
  return {
    behindNat,
    ownAddresses,
    followProviders: (source) => void (providers = source),
    facts: { unreachedBehindNat },
    takeReports: () => Promise.race([untilPublished(), host.time.sleep(exchangeLimits.firstMergeMsMax, { ref: false })]),
  };
}

function followNat(
  { engine: { state }, host }: Node,
  results: OutsideResults,
): Pick<OwnHost, 'behindNat'> & FactSources<'unreachedBehindNat'> {
  const natIn = memoize((configuration: Configuration) => ({ nat: natOf(host.network, configuration) }));
  const nat = () => state.configuration && natIn(state.configuration.configuration).nat;
  let checks: CheckBehindNat | undefined;

  function checkedWhere(isWanted: (health: BackendHealth) => boolean): readonly BackendHealth[] {
    const found: BackendHealth[] = [];
    forEachChecked(state, (health) => void (isWanted(health) && found.push(health)));
    return found;
  }

  const isPublic = ({ last }: BackendHealth): boolean => last.address === nat()?.publicAddress;
  const passesForPeer = ({ last }: BackendHealth, after = 0): boolean =>
    results.findingsOf(last).some(({ result, checkedAt }) => result === 'passing' && checkedAt > after);
  const failingOnlyHere = () =>
    checkedWhere((health) => health.status === 'unhealthy' && isPublic(health) && passesForPeer(health, health.since));

  /** While nothing else passes, as when the only peer is down, the local check can take no clients from a better server. */
  function reasonFor(port: number): LocalReason {
    const atPort = checkedWhere((health) => isPublic(health) && health.last.port === port);
    if (atPort.some((health) => passesForPeer(health))) return 'peer-reaches';
    // A firewall that admits only a CDN also stops the check of the public address, and then no peer has ever reached that address.
    const isAtProvider = providerZoneOf(state.configuration?.configuration) !== undefined;
    if (isAtProvider && atPort.every(({ last }) => results.findingsOf(last).length === 0)) return 'no-alternative';
    return checkedWhere((health) => !isPublic(health) && health.last.ok).length === 0 ? 'no-alternative' : undefined;
  }

  return {
    behindNat: {
      wrap(check) {
        checks = checkBehindNat(check, nat, reasonFor, (port) => failingOnlyHere().some(({ last }) => last.port === port));
        return checks.check;
      },
      publicAddress: () => nat()?.publicAddress,
    },
    unreachedBehindNat() {
      const addresses = nat();
      if (addresses === undefined) return [];
      return [...new Set(failingOnlyHere().map(({ last }) => last.port))].flatMap((port) =>
        checks?.isUnreached(port) ? { ...addresses, port } : [],
      );
    },
  };
}
