/** How long caches may keep records: by the active configuration, and by earlier ones. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { NewEvent } from '../../../../src/events/event.ts';
import {
  answerKeptSeconds,
  dnskeyKeptSeconds,
  longestTtlSecondsOf,
  recordsKeptSeconds,
} from '../../../../src/projections/answers/record-ttls.ts';
import { checkpointOf } from '../../../../src/projections/checkpoint.ts';
import { decodeState, encodeState } from '../../../../src/projections/snapshot.ts';
import type { State } from '../../../../src/projections/state.ts';
import { a, app, at, configurationOf, configured, oneDomain, stateOf } from '../../../support/given.ts';

const nothing: NewEvent = { type: 'node.attested', data: { answers: '0'.repeat(64) } };
const under = (ttl: number, dnskeyTtl: string, apexTtl = 0) =>
  configured(oneDomain([a], { ttl }, { overwatch: { dnssec: { dnskey_ttl: dnskeyTtl } }, dns: { apex_ttl: apexTtl, default_ttl: 0 } }));
/** One minute is added for building the answers after a reload. */
const kept = (state: State) => [dnskeyKeptSeconds(state), recordsKeptSeconds(state, app)];

describe('caches may keep records', () => {
  it('for the TTL of DNSKEY, and for the longest TTL of any record', () => {
    assert.deepEqual(kept(stateOf(at(1_000, ...under(60, '20s')))), [20, 60]);
    assert.deepEqual(kept(stateOf(at(1_000, ...under(60, '20s', 90)))), [20, 90], 'the apex');
    assert.deepEqual(kept(stateOf(at(1_000, ...under(1, '20s')))), [20, 20], 'a DS record of an inner zone has the TTL of its keys');
    assert.deepEqual(kept(stateOf(at(1_000, ...under(1, '1500ms')))), [1, 1], 'whole seconds');
  });

  it('for their earlier TTL after a reload that lowered or removed it, and not longer', () => {
    const reloaded = [at(1_000, ...under(600, '1h')), at(10_000, ...under(5, '2s'))] as const;
    assert.deepEqual(kept(stateOf(...reloaded)), [3_660, 3_660]);
    assert.deepEqual(kept(stateOf(...reloaded, at(3_000_000, nothing))), [670, 670]);
    assert.deepEqual(kept(stateOf(...reloaded, at(4_000_000, nothing))), [2, 5]);
  });

  it('for their current TTL if a reload lowered nothing', () => {
    assert.deepEqual(kept(stateOf(at(1_000, ...under(5, '1s')), at(10_000, ...under(6, '2s')))), [2, 6]);
  });

  const record = { name: 'x', type: 'TXT', text: 'x' } as const;
  /** Two zones with two records each, and two domains. `changed` selects the one with another TTL. */
  const places = ['first record', 'second record', 'first zone', 'second zone', 'first domain', 'second domain'] as const;
  const configuredTtls = (changed?: (typeof places)[number], ttl: number | null = 500) => {
    const of = (place: (typeof places)[number]) => (place === changed ? ttl : 500);
    const zone = (name: string, ttls: readonly (number | null)[]) => ({
      name,
      records: ttls.flatMap((one, index) => (one === null ? [] : [{ ...record, name: `x${index}`, ttl: one }])),
    });
    const domains = (['first domain', 'second domain'] as const).flatMap((place) => {
      const one = of(place);
      return one === null ? [] : [{ name: `${place.split(' ')[0]}.example.com`, regions: ['eu'], ttl: one }];
    });
    return configured(
      configurationOf({
        overwatch: { dnssec: { dnskey_ttl: '1s' } },
        dns: {
          apex_ttl: 1,
          default_ttl: 1,
          zones: [
            zone('a.test', changed === 'second record' ? [1, of('second record')] : [of('first record'), 1]),
            zone('b.test', [of('first zone')]),
            zone('c.test', [of('second zone')]),
          ],
        },
        regions: [{ name: 'eu' }],
        domains: [...domains, { name: 'last.example.com', regions: ['eu'], ttl: 7 }],
      }),
    );
  };
  for (const place of places) {
    it(`for the earlier TTL if a single one is lowered or removed: ${place}`, () => {
      for (const ttl of [5, null]) {
        const before = place === 'second record' ? configuredTtls('second record') : configuredTtls();
        const state = stateOf(at(1_000, ...before), at(10_000, ...configuredTtls(place, ttl)));
        assert.equal(recordsKeptSeconds(state, 'd.test'), 560, String(ttl));
      }
    });
  }
  it('for the current TTL if a reload changes nothing', () => {
    assert.equal(recordsKeptSeconds(stateOf(at(1_000, ...configuredTtls()), at(10_000, ...configuredTtls())), 'd.test'), 1);
  });

  it('of an alias for the TTL of its domain, also after a reload that removed the alias', () => {
    const short = { overwatch: { dnssec: { dnskey_ttl: '1s' } }, dns: { apex_ttl: 1, default_ttl: 1 } };
    const withAlias = configured(oneDomain([a], { ttl: 600, aliases: ['shop.test'] }, short));
    const without = configured(oneDomain([a], { ttl: 600 }, short));
    assert.equal(recordsKeptSeconds(stateOf(at(1_000, ...withAlias)), 'shop.test'), 600);
    assert.equal(recordsKeptSeconds(stateOf(at(1_000, ...withAlias), at(10_000, ...without)), 'shop.test'), 660);
  });

  it('for the longest of several lowered TTLs', () => {
    const state = stateOf(at(1_000, ...under(5, '1h')), at(2_000, ...under(5, '1m')), at(3_000, ...under(5, '1s')));
    assert.deepEqual(kept(state), [3_659, 3_659]);
  });

  it('for the same time after a checkpoint or a snapshot', () => {
    const state = stateOf(at(1_000, ...under(5, '1h')), at(2_000, ...under(5, '1s')));
    assert.deepEqual(kept(decodeState(encodeState(state))), [3_660, 3_660]);
    const restated = stateOf(at(2_000, { type: 'log.checkpoint', data: checkpointOf(state) } as NewEvent));
    assert.deepEqual(kept(restated), [3_660, 3_660]);
  });
});

it('longestTtlSecondsOf returns the longest TTL of a zone, or of all zones without a zone name', () => {
  const record = { name: 'x', type: 'TXT', text: 'x' } as const;
  const configuration = configurationOf({
    overwatch: { dnssec: { dnskey_ttl: '1s' } },
    dns: {
      apex_ttl: 2,
      default_ttl: 3,
      zones: [
        {
          name: 'a.test',
          records: [
            { ...record, ttl: 40 },
            { ...record, name: 'y', ttl: 45 },
            { ...record, name: 'z', ttl: 41 },
          ],
        },
        { name: 'b.test', records: [{ ...record, ttl: 50 }] },
      ],
    },
    regions: [{ name: 'eu' }],
    domains: [
      { name: 'x.c.test', regions: ['eu'], ttl: 60 },
      { name: 'xa.test', regions: ['eu'], ttl: 70 },
    ],
  });
  assert.deepEqual(
    ['a.test', 'b.test', 'c.test', 'd.test', undefined].map((zone) => longestTtlSecondsOf(configuration, zone)),
    [45, 50, 60, 3, 70],
  );
});

it('caches may keep the answers of a service for its earlier TTL, and those of others for their own', () => {
  const state = stateOf(at(1_000, ...under(600, '1s')), at(2_000, ...under(5, '1s')), at(102_000, nothing));
  assert.deepEqual([answerKeptSeconds(state, app, 5), answerKeptSeconds(state, 'other.example.com', 5)], [500, 5]);
});
