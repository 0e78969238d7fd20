/**
 * Reads the configured databases as a node does, so that `config validate` reports a missing or damaged file, and settings that it cannot
 * serve, with their location. Starts and reloads do not: a damaged file of another party must not stop DNS.
 */
import { type ConfigurationProblem, error, warning } from '../../commands/settings/problem.ts';
import {
  type CountryDatabase,
  CountryDatabaseError,
  type CountryDatabaseErrorCode,
  readCountryDatabase,
} from '../../dns/geography/country-database.ts';
import { missingFamilies, unservedSettings } from '../../dns/geography/databases.ts';
import { builtinPackage, databaseFile } from '../../dns/geography/load-database.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { Host } from '../../platform/host/host.ts';
import { type DatabaseSetting, databaseSettingsOf } from '../../projections/clients/geo-mappings.ts';

const remedies: Readonly<Record<CountryDatabaseErrorCode, string>> = {
  'country-database-unreadable': 'correct the path, or grant this user read access to the file',
  'country-database-invalid': 'download it again, and unpack archives',
  'country-database-without-countries': 'use a country or city database, such as GeoLite2-Country.mmdb',
  'country-database-without-asns': 'use a database of autonomous systems, such as GeoLite2-ASN.mmdb',
};

export function countryDatabaseProblems(host: Host, configuration: Configuration): readonly ConfigurationProblem[] {
  if (configuration.mode !== 'overwatch') return [];
  const databases: Partial<Record<DatabaseSetting, CountryDatabase>> = {};
  const problems: ConfigurationProblem[] = [];
  for (const setting of databaseSettingsOf(configuration)) {
    const file = configuration.overwatch.geolocation[setting] as string;
    try {
      databases[setting] = readCountryDatabase(host, databaseFile(host.system, file), setting);
    } catch (thrown) {
      if (!(thrown instanceof CountryDatabaseError)) throw thrown;
      const remedy =
        file === 'builtin' && thrown.code === 'country-database-unreadable'
          ? `run npm install ${builtinPackage}, or name a file`
          : remedies[thrown.code];
      problems.push(error(['overwatch', 'geolocation', setting], thrown.message, remedy));
    }
  }
  const unserved = [...unservedSettings(configuration, databases), ...missingFamilies(configuration, databases)];
  return [...problems, ...unserved.map(({ path, message, remedy }) => warning(path, message, remedy))];
}
