/** Geo mappings: one row for each row of the table in `geo-mappings.ts`. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { geoMappingsMax, removeGeoMapping, setGeoMapping } from '../../../../src/commands/clients/geo-mappings.ts';
import type { Decision } from '../../../../src/commands/command.ts';
import { isRejection } from '../../../../src/commands/command.ts';
import type { NewEvent } from '../../../../src/events/event.ts';
import { evolve } from '../../../../src/projections/evolve.ts';
import { a, at, configured, events, mapped, oneDomain, stateOf, unmapped } from '../../../support/given.ts';

const fromFile = { overwatch: { geolocation: { custom_mappings: [{ cidr: '10.0.0.0/8', region: 'eu' }] } } };
const given = (...facts: readonly NewEvent[]) => stateOf(at(1_000, ...configured(oneDomain([a], {}, fromFile))), at(2_000, ...facts));
const set = (cidr: string, region: string, comment: string | null = null) => ({ kind: 'setGeoMapping', cidr, region, comment }) as const;
const remove = (cidr: string) => ({ kind: 'removeGeoMapping', cidr }) as const;
const outcomeOf = (decision: Decision) =>
  isRejection(decision) ? `${decision.rejected}: ${decision.error}; ${decision.remedy}` : decision;

describe('setting a geo mapping', () => {
  it('records network, region and comment', () => {
    assert.deepEqual(setGeoMapping(set('10.1.0.0/16', 'eu', 'offices'), given()), [mapped('10.1.0.0/16', 'eu', 'offices')]);
  });
  it('may override a mapping of the configuration with the same region', () => {
    assert.deepEqual(setGeoMapping(set('10.0.0.0/8', 'eu'), given()), [mapped('10.0.0.0/8', 'eu')]);
  });
  it('records only differences', () => {
    const state = given(mapped('10.1.0.0/16', 'eu', 'offices'));
    assert.deepEqual(setGeoMapping(set('10.1.0.0/16', 'eu', 'offices'), state), []);
    assert.deepEqual(setGeoMapping(set('10.1.0.0/16', 'eu'), state), [mapped('10.1.0.0/16', 'eu')]);
  });
  it('is rejected for an unknown region', () => {
    const expected = 'unknown-region: there is no region named us; use one of eu';
    assert.equal(outcomeOf(setGeoMapping(set('10.1.0.0/16', 'us'), given())), expected);
  });
  it('is rejected at the limit, except for an existing network', () => {
    const many = Array.from({ length: geoMappingsMax }, (_, index) => mapped(`10.${index >> 8}.${index & 255}.0/24`, 'eu'));
    const state = given(...many.slice(1));
    assert.equal(isRejection(setGeoMapping(set('192.0.2.0/24', 'eu'), state)), false);
    for (const event of events(at(state.at, ...many.slice(0, 1)))) evolve(state, { ...event, position: state.position + 1 });
    const expected = outcomeOf(setGeoMapping(set('192.0.2.0/24', 'eu'), state));
    assert.match(String(expected), /^too-many-mappings: the limit of 2000 mappings is reached; remove/);
    assert.equal(isRejection(setGeoMapping(set('10.0.0.0/24', 'eu', 'again'), state)), false);
  });
});

describe('removing a geo mapping', () => {
  it('records the event that set it as the cause', () => {
    const state = given(mapped('10.1.0.0/16', 'eu'));
    assert.deepEqual(removeGeoMapping(remove('10.1.0.0/16'), state), [{ ...unmapped('10.1.0.0/16'), cause: state.position }]);
  });
  it('restores the mapping of the configuration that it overrides', () => {
    const state = given(mapped('10.0.0.0/8', 'eu'));
    assert.deepEqual(removeGeoMapping(remove('10.0.0.0/8'), state), [{ ...unmapped('10.0.0.0/8'), cause: state.position }]);
  });
  it('is rejected for a mapping of the configuration', () => {
    assert.match(
      String(outcomeOf(removeGeoMapping(remove('10.0.0.0/8'), given()))),
      /^static-mapping: the mapping of 10\.0\.0\.0\/8 is defined in the configuration; remove/,
    );
  });
  it('is rejected for an unknown mapping', () => {
    assert.match(
      String(outcomeOf(removeGeoMapping(remove('10.7.0.0/16'), given()))),
      /^unknown-mapping: there is no mapping for 10\.7\.0\.0\/16; GET/,
    );
  });
});
