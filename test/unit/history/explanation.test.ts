/** Explanations show the records as clients receive them, under the name of the query. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { createGeography } from '../../../src/dns/geography/geography.ts';
import { explainService } from '../../../src/history/explanation.ts';
import { answerOf } from '../../../src/projections/answers/answers.ts';
import { answerProblems } from '../../../src/projections/problems/service-problems.ts';
import { a, at, b, configurationOf, configured, stateOf } from '../../support/given.ts';

const [wildcard, proxied, alias] = ['*.apps.example.com', 'shop.apps.example.com', 'apps.example.com'] as const;
const region = {
  name: 'eu',
  servers: [
    { service: wildcard, address: a },
    { service: proxied, address: b },
  ],
};
const domains = [
  { name: wildcard, aliases: [alias], regions: ['eu'], ttl: 7 },
  { name: proxied, behind: wildcard, regions: ['eu'] },
];
const state = stateOf(
  at(1_000, ...configured(configurationOf({ overwatch: { validation: { enabled: false } }, regions: [region], domains }))),
);

describe('records of an explanation', () => {
  for (const [what, name] of [
    ['a service', wildcard],
    ['an alias', alias],
    ['a name behind a wildcard', proxied],
  ] as const) {
    it(`have the name of ${what}`, () => {
      const explanation = explainService({ state, geography: createGeography(state) }, name, { network: '10.0.0.1/32' });
      const expected = [`${name}. 7 IN A ${a}`];
      assert.deepEqual([explanation?.records, explanation?.client?.families.A?.records], [expected, expected]);
    });
  }
});

it('does not say that clients lack an address if they receive that of a proxy', () => {
  const empty = stateOf(at(1_000, ...configured(configurationOf({ regions: [{ ...region, servers: [region.servers[0]] }], domains }))));
  assert.equal(answerProblems(empty, answerOf(empty, proxied))[0].text, 'its proxies have no server to send requests to');
});
