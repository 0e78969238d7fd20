/** The two location databases of the demo, with the country and the provider of each network of its places. */
import { mmdbFile } from '../mmdb-file.ts';
import { cidrsOf } from './delaying-router.ts';
import { type Place, places } from './places.ts';

/** By the setting that names the file. */
export const databaseNames = { database_path: 'countries.mmdb', asn_database_path: 'providers.mmdb' } as const;

export function locationDatabases(): Readonly<Record<keyof typeof databaseNames, Buffer>> {
  // An overwatch warns about an old database.
  const builtAt = Math.floor(Date.now() / 1_000);
  const fileOf = (type: string, recordOf: (place: Place) => object) => {
    const records = places.flatMap((place) => place.networks.flatMap(cidrsOf).map((cidr) => [cidr, recordOf(place)]));
    return mmdbFile(Object.fromEntries(records), { type, builtAt });
  };
  return {
    database_path: fileOf('Demo-Country', ({ country }) => ({ country: { iso_code: country } })),
    asn_database_path: fileOf('Demo-ASN', ({ asn }) => ({ autonomous_system_number: asn })),
  };
}
