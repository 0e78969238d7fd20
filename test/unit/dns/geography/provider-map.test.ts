import assert from 'node:assert/strict';
import { test } from 'node:test';
import { networksOfSpan, spanOf } from '../../../../src/base/client-networks.ts';
import { runSteps } from '../../../../src/base/steps.ts';
import { mmdbFile } from '../../../../src/demo/mmdb-file.ts';
import { readCountryDatabase } from '../../../../src/dns/geography/country-database.ts';
import { providerMapOf } from '../../../../src/dns/geography/provider-map.ts';
import { machine } from '../../../../src/platform/host/machine.ts';

const as = (number: number) => ({ autonomous_system_number: number });
const country = (code: string) => ({ country: { iso_code: code } });
const database = (setting, networks) => readCountryDatabase(machine, 'test.mmdb', setting, mmdbFile(networks));
const databases = {
  database_path: database('database_path', { '5.0.0.0/8': country('MA'), '5.1.128.0/17': country('ES'), '2a00::/12': country('MA') }),
  asn_database_path: database('asn_database_path', {
    '5.1.0.0/16': as(1),
    '5.1.7.128/25': as(2),
    '5.9.0.0/24': as(1),
    '2a00:1::/32': as(1),
    '2a00:1:8000::1/128': as(2),
  }),
};
const providers = runSteps(providerMapOf(databases, ['database_path', 'asn_database_path']));
const moroccan = { asn: 1, country: 'MA' };

test('has the provider and country of each client network, unless its addresses differ', () => {
  const networks = ['5.1.6.0/24', '5.1.7.0/24', '5.1.128.0/24', '5.2.0.0/24', '6.0.0.0/24', '2a00:1:8000::/48', '2a00:1:8001::/48'];
  assert.deepEqual(
    networks.map((network) => providers.providerAt(spanOf(network)[0])),
    [moroccan, undefined, { asn: 1, country: 'ES' }, { asn: null, country: 'MA' }, { asn: null, country: null }, undefined, moroccan],
  );
  assert.deepEqual([providers.countriesOf(1), providers.countriesOf(9)], [['MA', 'ES'], undefined]);
});

test('lists the networks of a provider in one country, or its part of a prefix', () => {
  assert.deepEqual(providers.spansOf(moroccan, spanOf('5.1.0.0/20')).flatMap(networksOfSpan), [
    '5.1.0.0/22',
    '5.1.4.0/23',
    '5.1.6.0/24',
    '5.1.8.0/21',
  ]);
  const sizes = providers.spansOf(moroccan).map(([from, to]) => to - from);
  assert.deepEqual(sizes, [7, 120, 1, 2 ** 15, 2 ** 15 - 1]);
});

test('has whole prefixes without any database', () => {
  const none = runSteps(providerMapOf({}, []));
  assert.deepEqual(none.spansOf({ asn: null, country: null }, spanOf('2001:db8::/32')).flatMap(networksOfSpan), ['2001:db8::/32']);
});

test('takes providers from the database of places, if it has them', () => {
  const combined = { database_path: database('database_path', { '5.1.0.0/16': { country_code: 'MA', asn: 'AS1' } }) };
  assert.deepEqual(runSteps(providerMapOf(combined, ['database_path'])).providerAt(spanOf('5.1.2.0/24')[0]), moroccan);
});
