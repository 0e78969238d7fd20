/** Where the clients of a fuzzer's world are: their addresses, random location databases, the places of regions, and latencies. */
import { addressBits } from '../../../src/base/network-bits.ts';
import { mmdbFile } from '../../../src/demo/mmdb-file.ts';
import { readCountryDatabase } from '../../../src/dns/geography/country-database.ts';
import type { Databases } from '../../../src/dns/geography/databases.ts';
import type { NewEventOf } from '../../../src/events/event.ts';
import { machine } from '../../../src/platform/host/machine.ts';
import { clientNetworkOf } from '../../../src/projections/clients/latencies.ts';
import type { Draws } from '../chance.ts';

export const regionNames = ['eu', 'us', 'ap'];

/** Senders and client subnets: public and private ones, the ends of both families, and IPv6 addresses that contain one of IPv4. */
export const clientAddresses = [
  ...['10.1.1.1', '10.1.2.3', '10.200.0.1', '192.0.2.200', '192.0.2.1', '198.51.100.7', '255.255.255.255', '0.0.0.0', '127.0.0.1'],
  ...['128.0.0.0', '2001:db8:1::1', '2001:db8:1::8000:0:1', '2001:db8:2:ffff:ffff:ffff:ffff:ffff', '::1', 'ffff::1', '7fff:ffff::', '::'],
  ...['64:ff9b::c000:2c8', '2002:c633:6407::1', '2001::3fff:fdfe', 'fd00::1'],
];

/** A longer prefix comes after the one that contains it. */
const locatedNetworks = [
  ...['128.0.0.0/2', '192.0.2.0/24', '192.0.2.192/26', '198.51.100.0/22', '198.51.100.4/30', '10.1.0.0/16'],
  ...['2001:db8::/32', '2001:db8:1::/48', '2001:db8:2:8000::/49', '7fff::/16'],
];
const records = [
  { country_code: 'DE', latitude: 52, longitude: 13, autonomous_system_number: 64_496 },
  { country_code: 'US', state1: 'Texas', latitude: 31, longitude: -99, autonomous_system_number: 64_497 },
  { country_code: 'US', state1: 'Hawaii', autonomous_system_number: 64_496 },
  { country_code: 'JP', latitude: 36, longitude: 140, autonomous_system_number: 64_498 },
  { country_code: 'BR', autonomous_system_number: 64_499 },
];
const placesOfRegions: Readonly<Record<string, readonly object[]>> = {
  eu: [{ countries: ['DE'] }, { continents: ['EU', 'SA'] }, { asns: [64_499] }],
  us: [{ countries: ['US'] }, { continents: ['NA'] }, { subdivisions: ['US-Texas'] }],
  ap: [{ countries: ['JP'] }, { subdivisions: ['US-Hawaii'], continents: ['AS'] }, { asns: [64_496] }],
};

/** Settings of the region that assign clients to it. */
export const draftPlaces = (region: string, { pick, happens }: Draws): object => (happens(0.8) ? pick(placesOfRegions[region] ?? []) : {});

/** Settings of `overwatch.geolocation`. No file is read. */
export function draftFiles({ happens }: Draws): object {
  if (happens(0.25)) return {};
  return {
    database_path: 'places.mmdb',
    ...(happens(0.3) && { ipv6_database_path: 'places-ipv6.mmdb' }),
    ...(happens(0.3) && { asn_database_path: 'asns.mmdb' }),
  };
}

/** Each is sometimes missing, as one that could not be loaded. */
export function draftDatabases({ pick, happens }: Draws): Databases {
  const settings = (['database_path', 'ipv6_database_path', 'asn_database_path'] as const).filter(() => happens(0.9));
  const file = () => {
    const networks = locatedNetworks.filter((network) => network === '2001:db8::/32' || happens(0.7));
    return mmdbFile(Object.fromEntries(networks.map((network) => [network, pick(records)])));
  };
  return Object.fromEntries(settings.map((setting) => [setting, readCountryDatabase(machine, setting, setting, file())]));
}

const clientNetworks = clientAddresses.map((address) => clientNetworkOf(addressBits(address)));

/** Latencies of some client networks are entered or cleared. `others`: the number of further networks, which fill the table. */
export function latencyEvents({ pick, whole, happens }: Draws, others = 0): NewEventOf<'latency.entered' | 'latency.cleared'>[] {
  const first = whole(60_000);
  const networks = [
    ...Array.from({ length: 6 }, () => pick(clientNetworks)),
    ...Array.from({ length: others }, (_, index) => `100.${(first + index) >> 8}.${(first + index) & 255}.0/24`),
  ];
  return networks.flatMap((network) =>
    regionNames.map((region) =>
      happens(0.2)
        ? { type: 'latency.cleared', data: { network, region } }
        : { type: 'latency.entered', data: { network, region, rttUs: whole(200_000), samples: 1 } },
    ),
  );
}
