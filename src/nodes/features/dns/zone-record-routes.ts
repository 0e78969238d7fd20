/** The records of a zone as DNS serves them, for `zones export` and `zones compare`. */
import { ApiError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { listZoneRecords } from '../../../api/operations/zones.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import type { AnswerSource } from '../../../dns/authority/records-at.ts';
import { ownZoneReader } from '../../../dns/delegation/own-zones.ts';
import { servedZoneOf } from '../../../dns/export/served-sets.ts';
import { type Name, wireNameOf } from '../../../dns/protocol/names.ts';
import type { Network } from '../../../platform/host/network.ts';
import { type ListenSetting, listenAddressesOf, listenSettings, parseListenAddress } from '../../../platform/listen.ts';
import { runInSlices } from '../../../platform/run-in-slices.ts';
import type { ActiveConfiguration } from '../../../projections/configuration/configuration.ts';
import { ownerName } from '../../../projections/configuration/record-sets.ts';

interface ServedDns {
  readonly source: () => AnswerSource;
  /** Whether the source has all changes so far. */
  readonly isCurrent: () => boolean;
  /** The port that a listen address with port 0 has got. */
  readonly port: number;
}

/** DNS needs seconds for a large `apply`, and an export directly after it must not lack these records. */
const publicationMsMax = 60_000;
const pollMs = 20;

export function zoneRecordsRoute(api: Api, { host, engine: { state }, generatedAt }: RouteContext, dns: ServedDns): void {
  serve(api, listZoneRecords, async ({ params: { zone: name }, socket }) => {
    for (let waitedMs = 0; !dns.isCurrent() && !socket.destroyed && waitedMs < publicationMsMax; waitedMs += pollMs)
      await host.time.sleep(pollMs);
    const [source, isCurrent] = [dns.source(), dns.isCurrent()];
    const zone = source.zones.zones.get(wireNameOf(name));
    if (zone === undefined) throw new ApiError('zone-not-served', `${name} is not a zone of this node`, 'see "opengslb zones list"');
    const { dns: settings } = (state.configuration as ActiveConfiguration).configuration;
    const aliases = new Map<Name, string>();
    for (const record of settings.zones.find((each) => each.name === name)?.records ?? [])
      if (record.type === 'ALIAS') aliases.set(wireNameOf(ownerName(record.name, name)), record.target === '@' ? name : record.target);
    const { nameservers } = ownZoneReader(host.network, state)(name);
    const addresses = nameservers.flatMap((nameserver) => nameserver.addresses);
    const { sets, isComplete } = await runInSlices(host.time, servedZoneOf(zone, source, aliases));
    return {
      zone: name,
      complete: isComplete && isCurrent,
      nameservers: nameservers.map((nameserver) => ({ name: nameserver.name, addresses: [...nameserver.addresses] })),
      port: portAt(host.network, addresses, settings.listen_address) || dns.port,
      record_sets: sets,
      generated_at: generatedAt(),
    };
  });
}

/** A node that listens on none of the addresses of its nameservers is behind a translation, which leads from port 53. */
function portAt(network: Network, addresses: readonly string[], setting: ListenSetting): number {
  const listeners = listenSettings(setting).flatMap((text) => parseListenAddress(text) ?? []);
  return listeners.find(({ host }) => listenAddressesOf(network, host).some((address) => addresses.includes(address)))?.port ?? 53;
}
