/** Country databases: every record size, IP version and record format, and files that are none. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { addressBits } from '../../../../../src/base/network-bits.ts';
import { mmdbFile } from '../../../../../src/demo/mmdb-file.ts';
import {
  type CountryDatabase,
  CountryDatabaseError,
  fileBytesMax,
  readCountryDatabase,
} from '../../../../../src/dns/geography/country-database.ts';
import { placeOf } from '../../../../../src/dns/geography/databases.ts';
import { loadDatabase } from '../../../../../src/dns/geography/load-database.ts';
import { machine } from '../../../../../src/platform/host/machine.ts';

const folder = mkdtempSync(join(tmpdir(), 'opengslb-countries-'));
after(() => rmSync(folder, { recursive: true }));

function read(bytes: Uint8Array): CountryDatabase {
  const path = join(folder, 'countries.mmdb');
  writeFileSync(path, bytes);
  return readCountryDatabase(machine, path);
}

const placeIn = (database: CountryDatabase, address: string) =>
  placeOf({ database_path: database }, ['database_path'], addressBits(address));

function countryOf(database: CountryDatabase, address: string): string | undefined {
  const { country, continent } = placeIn(database, address);
  return continent && `${country} ${continent}`;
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
    ['a network that is only registered', { registered_country: { iso_code: 'FR' } }, 'FR EU'],
    ['a continent', { continent: { code: 'EU' } }, 'undefined EU'],
    ['a continent with a foreign owner', { continent: { code: 'EU' }, registered_country: { iso_code: 'US' } }, 'undefined EU'],
    ['a registry that writes EU', { country_code: 'EU' }, 'undefined EU'],
    ['a registry that writes uk', { country_code: 'uk' }, 'GB EU'],
    ['an unknown country', { country_code: 'ZZ' }, undefined],
  ] as const) {
    it(`reads records of ${provider}`, () => {
      const database = read(mmdbFile({ '192.0.2.0/24': record, '198.51.100.0/24': germany }));
      assert.equal(countryOf(database, '192.0.2.1'), expected);
    });
  }

  const level = (code: string, en: string) => ({ iso_code: code, names: { en } });
  const [latitude, longitude] = [34.0522, -118.2437];
  for (const [provider, record, subdivisions, asn] of [
    [
      'GeoIP2',
      {
        country: { iso_code: 'US' },
        subdivisions: [level('CA', 'California'), level('LA', 'County')],
        location: { latitude, longitude },
        traits: { autonomous_system_number: 64_496 },
      },
      ['US-LA', 'US-CA', 'US-California'],
      64_496,
    ],
    [
      'ip-location-db',
      { country_code: 'US', state1: 'California', state2: 'Washington', latitude, longitude },
      ['US-California'],
      undefined,
    ],
    [
      'IPinfo',
      { country: 'US', region: 'California', region_code: 'CA', lat: '34.0522', lng: '-118.2437', asn: 'AS4200000000' },
      ['US-CA', 'US-California'],
      4_200_000_000,
    ],
  ] as const) {
    it(`reads cities of ${provider}`, () => {
      const place = placeIn(read(mmdbFile({ '192.0.2.0/24': record })), '192.0.2.1');
      assert.deepEqual(place, { country: 'US', continent: 'NA', subdivisions, coordinates: [34.1, -118.2], asn });
    });
  }

  it('omits networks that embed IPv4 addresses, whether they refer to their nodes or have records', () => {
    const database = read(mmdbFile({ '192.0.2.0/24': germany, '2000::/3': japan }, { aliases: ['::ffff:0:0/96', '2001::/32'] }));
    for (const address of ['::c000:201', '::ffff:c000:201', '2001:0:c000:201::', '2002:c000:201::'])
      assert.equal(countryOf(database, address), undefined, address);
    assert.deepEqual([countryOf(database, '192.0.2.1'), countryOf(database, '2003::')], ['DE EU', 'JP AS']);
  });

  it('reads a tree with shared subtrees, which has more networks than nodes', () => {
    const networks = Array.from({ length: 4_096 }, (_, at) => [`81.${at >> 8}.${at & 255}.0/24`, at % 2 === 0 ? germany : japan] as const);
    const database = read(mmdbFile(Object.fromEntries(networks), { isShared: true }));
    for (const [cidr, { country }] of networks) assert.equal(placeIn(database, cidr.replace('0/24', '255')).country, country.iso_code);
    assert.equal(countryOf(database, '81.16.0.0'), undefined);
  });

  it('walks a shared subtree of one place once', () => assert.equal(countryOf(read(chain(germany)), '2a00::1'), 'DE EU'));

  it('rejects shared subtrees that describe endless networks', () =>
    assert.throws(() => read(chain(japan)), { code: 'country-database-invalid', message: /more than \d+ networks/ }));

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

  it('rejects a file that lacks what its setting is for', () => {
    const bytes = mmdbFile({ '192.0.2.0/24': germany });
    assert.throws(() => readCountryDatabase(machine, 'a.mmdb', 'asn_database_path', bytes), { code: 'country-database-without-asns' });
    assert.throws(() => readCountryDatabase(machine, 'a.mmdb', 'ipv6_database_path', bytes), { message: /no countries for IPv6/ });
  });

  it('rejects a missing file and a device, which could be endless', () => {
    for (const path of [join(folder, 'missing.mmdb'), '/dev/null']) {
      assert.throws(() => readCountryDatabase(machine, path), { code: 'country-database-unreadable' });
    }
  });

  it('rejects a sparse file that would fill the memory', () => {
    const path = join(folder, 'sparse.mmdb');
    writeFileSync(path, whole);
    truncateSync(path, fileBytesMax + 1);
    assert.throws(() => readCountryDatabase(machine, path), { code: 'country-database-unreadable', message: /larger than 512 MiB/ });
  });

  it('decodes nested references once', async () => {
    const path = join(folder, 'nested.mmdb');
    writeFileSync(path, nestedReferences(20));
    // In a thread, because it would never end.
    const { database } = await loadDatabase(machine, { path, setting: 'database_path' }, AbortSignal.timeout(20_000));
    assert.equal(countryOf(database, '1.2.3.4'), 'DE EU');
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

/** 128 nodes, each with the next one on both sides: even addresses are in Germany, odd ones have this record. */
function chain(odd: object): Buffer {
  const bytes = mmdbFile({ '::/128': germany, '::1/128': odd });
  for (let node = 0; node < 127; node += 1) bytes.copy(bytes, 6 * node + 3, 6 * node, 6 * node + 3);
  return bytes;
}

/** The first node refers to itself on both sides. */
function damagedTree(whole: Buffer): Buffer {
  const damaged = Buffer.from(whole);
  damaged.fill(0, 0, 6);
  return damaged;
}
