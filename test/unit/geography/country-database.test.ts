/** Country databases: every record size, IP version and record format, and files that are none. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { findRange } from '../../../src/geography/address-ranges.ts';
import {
  type CountryDatabase,
  CountryDatabaseError,
  checkCountryDatabase,
  fileBytesMax,
  readCountryDatabase,
} from '../../../src/geography/country-database.ts';
import { loadDatabase } from '../../../src/geography/load-database.ts';
import { addressBits } from '../../../src/projections/network-bits.ts';
import { mmdbFile } from '../../support/mmdb-file.ts';

const folder = mkdtempSync(join(tmpdir(), 'opengslb-countries-'));
after(() => rmSync(folder, { recursive: true }));

function read(bytes: Uint8Array): CountryDatabase {
  const path = join(folder, 'countries.mmdb');
  writeFileSync(path, bytes);
  return readCountryDatabase(path);
}

function countryOf({ countries, ranges }: CountryDatabase, address: string): string | undefined {
  const country = countries[findRange(ranges, addressBits(address)).number - 1];
  return country && `${country.code} ${country.continent}`;
}

const [germany, japan] = [
  { country: { iso_code: 'DE' }, continent: { code: 'EU' } },
  { country: { iso_code: 'JP' }, continent: { code: 'AS' } },
];

describe('readCountryDatabase', () => {
  for (const recordBits of [24, 28, 32] as const) {
    for (const ipVersion of [4, 6] as const) {
      it(`reads IPv${ipVersion} with records of ${recordBits} bits`, () => {
        const networks = { '192.0.2.0/24': germany, '192.0.2.128/25': japan, ...(ipVersion === 6 && { '2001:db8::/32': japan }) };
        const database = read(mmdbFile(networks, { ipVersion, recordBits, builtAt: 1_700_000_000 }));
        assert.deepEqual([database.type, database.builtAt], ['Test-Country', 1_700_000_000_000]);
        const expected = {
          '192.0.1.255': undefined,
          '192.0.2.0': 'DE EU',
          '192.0.2.127': 'DE EU',
          '192.0.2.128': 'JP AS',
          '192.0.3.0': undefined,
          '2001:db8::1': ipVersion === 6 ? 'JP AS' : undefined,
          '::c000:201': undefined,
        };
        for (const [address, country] of Object.entries(expected)) assert.equal(countryOf(database, address), country, address);
      });
    }
  }

  for (const [provider, record, expected] of [
    ['GeoLite2', { registered_country: { iso_code: 'US' }, ...germany }, 'DE EU'],
    ['ip-location-db', { country_code: 'BR' }, 'BR SA'],
    ['IPinfo Lite', { continent_code: 'SA', country: 'Brazil', country_code: 'BR' }, 'BR SA'],
    ['IPinfo', { continent: 'EU', continent_name: 'Europe', country: 'DE', country_name: 'Germany' }, 'DE EU'],
    ['an anonymous network', { registered_country: { iso_code: 'US' } }, undefined],
  ] as const) {
    it(`reads records of ${provider}`, () => {
      const database = read(mmdbFile({ '192.0.2.0/24': record, '198.51.100.0/24': germany }));
      assert.equal(countryOf(database, '192.0.2.1'), expected);
    });
  }

  it('ignores networks that embed IPv4 addresses, which refer to the same nodes', () => {
    const database = read(mmdbFile({ '192.0.2.0/24': germany, '2002::/16': japan } as Record<string, object>));
    assert.equal(countryOf(database, '::c000:201'), undefined);
  });

  const whole = mmdbFile({ '192.0.2.0/24': germany });
  const rows: readonly (readonly [what: string, bytes: Uint8Array, code: string])[] = [
    ['an empty file', Buffer.alloc(0), 'country-database-invalid'],
    ['a truncated file', whole.subarray(0, whole.length - 40), 'country-database-invalid'],
    ['the beginning of an archive', Buffer.from('1f8b0800', 'hex'), 'country-database-invalid'],
    ['a tree that refers to itself', damagedTree(whole), 'country-database-invalid'],
    [
      'a database without countries',
      mmdbFile({ '192.0.2.0/24': { autonomous_system_number: 64_496 } }),
      'country-database-without-countries',
    ],
  ];
  for (const [what, bytes, code] of rows) {
    it(`rejects ${what}`, () =>
      assert.throws(
        () => read(bytes),
        (error) => error instanceof CountryDatabaseError && error.code === code,
      ));
  }

  it('is checked without reading its records', () => {
    const path = join(folder, 'checked.mmdb');
    const check = (bytes: Uint8Array) => {
      writeFileSync(path, bytes);
      checkCountryDatabase(path);
    };
    check(whole);
    assert.throws(() => check(whole.subarray(0, whole.length - 40)), { code: 'country-database-invalid' });
    assert.throws(() => check(mmdbFile({ '192.0.2.0/24': germany }, { type: 'GeoLite2-ASN' })), {
      code: 'country-database-without-countries',
    });
  });

  it('rejects a missing file and a device, which could be endless', () => {
    for (const path of [join(folder, 'missing.mmdb'), '/dev/null']) {
      assert.throws(() => readCountryDatabase(path), { code: 'country-database-unreadable' });
    }
  });

  it('rejects a sparse file that would fill the memory', () => {
    const path = join(folder, 'sparse.mmdb');
    writeFileSync(path, whole);
    truncateSync(path, fileBytesMax + 1);
    assert.throws(() => readCountryDatabase(path), { code: 'country-database-unreadable', message: /larger than 512 MiB/ });
  });

  it('decodes nested references once', async () => {
    const path = join(folder, 'nested.mmdb');
    writeFileSync(path, nestedReferences(20));
    // In a thread, because it would never end.
    const { countries } = await loadDatabase(path, AbortSignal.timeout(20_000));
    assert.deepEqual(countries, [{ code: 'DE', continent: 'EU' }]);
  });
});

/** A record with a list of 16 references to a list of 16 references, and so on: 16 to the power of `levels` values. */
function nestedReferences(levels: number): Buffer {
  const database = mmdbFile({ '0.0.0.0/1': { country_code: 'DE', nested: 'x' } }, { ipVersion: 4 });
  const dataAt = 6 + 16;
  const metadataAt = database.indexOf('ABCDEF4D61784D696E642E636F6D', 'hex');
  const nested = database.subarray(metadataAt - 2, metadataAt);
  const record = database.subarray(dataAt, metadataAt - nested.length);
  const reference = (offset: number) => {
    const bytes = Buffer.from([0x38, 0, 0, 0, 0]);
    bytes.writeUInt32BE(offset, 1);
    return bytes;
  };
  const listBytes = 2 + 16 * 5;
  const firstList = record.length + 5;
  const lists = Array.from({ length: levels }, (_, level) => {
    const next = reference(firstList + (level + 1) * listBytes);
    return Buffer.concat([Buffer.from([16, 11 - 7]), ...Array.from({ length: 16 }, () => next)]);
  });
  return Buffer.concat([database.subarray(0, dataAt), record, reference(firstList), ...lists, nested, database.subarray(metadataAt)]);
}

/** The first node refers to itself on both sides. */
function damagedTree(whole: Buffer): Buffer {
  const damaged = Buffer.from(whole);
  damaged.fill(0, 0, 6);
  return damaged;
}
