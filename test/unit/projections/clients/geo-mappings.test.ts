/** Networks and their regions: precedence, lookup by address, and changed answers. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { NewEvent } from '../../../../src/events/event.ts';
import { answersDigest, answerText } from '../../../../src/projections/answers/answer-text.ts';
import { answerOf, type ServiceAnswer } from '../../../../src/projections/answers/answers.ts';
import { variantsOf } from '../../../../src/projections/answers/client-answers.ts';
import { activeMappings, mappingFor } from '../../../../src/projections/clients/geo-mappings.ts';
import { evolve } from '../../../../src/projections/evolve.ts';
import { a, app, at, b, c, configured, events, mapped, oneDomain, overridden, stateOf, unmapped } from '../../../support/given.ts';
import { regionAnswersText } from '../answers/geo-words.ts';

const servers = [
  { address: a, region: 'eu' },
  { address: b, region: 'us' },
  { address: c, region: 'us' },
];
const custom_mappings = [
  { cidr: '10.0.0.0/8', region: 'eu' },
  { cidr: '10.1.2.3/16', region: 'us', comment: 'from the file' },
];
const geolocation = { custom_mappings };
const configuration = (more: object = {}) =>
  oneDomain(
    servers,
    { routing_algorithm: 'geolocation' },
    {
      overwatch: { validation: { enabled: false }, geolocation: { ...geolocation, ...more } },
    },
  );

const given = (...facts: readonly NewEvent[]) => stateOf(at(1_000, ...configured(configuration())), at(2_000, ...facts));
const listed = (...facts: readonly NewEvent[]) =>
  activeMappings(given(...facts)).map(({ cidr, region, source }) => `${cidr} ${region} ${source}`);

describe('region of a network', () => {
  it('is that of the configuration, with the canonical network', () => {
    assert.deepEqual(listed(), ['10.0.0.0/8 eu config', '10.1.0.0/16 us config']);
  });
  it('is that set by the API, which hides the configuration', () => {
    const set = [mapped('10.0.0.0/8', 'us'), mapped('2001:db8::/32', 'eu')];
    assert.deepEqual(listed(...set), ['10.0.0.0/8 us api', '10.1.0.0/16 us config', '2001:db8::/32 eu api']);
  });
  it('is the last one set, and that of the configuration after its removal', () => {
    assert.deepEqual(listed(mapped('10.0.0.0/8', 'us'), mapped('10.0.0.0/8', 'ap')), ['10.0.0.0/8 ap api', '10.1.0.0/16 us config']);
    assert.deepEqual(listed(mapped('10.0.0.0/8', 'us'), unmapped('10.0.0.0/8')), listed());
  });
});

describe('network of an address', () => {
  const state = given(mapped('10.1.1.0/24', 'eu'), mapped('::/0', 'us'), mapped('2001:db8::1/128', 'eu'));
  for (const [address, cidr] of [
    ['10.255.255.255', '10.0.0.0/8'],
    ['10.1.255.0', '10.1.0.0/16'],
    ['10.1.1.255', '10.1.1.0/24'],
    ['11.0.0.0', undefined],
    ['2001:db8::1', '2001:db8::1/128'],
    ['2001:db8::2', '::/0'],
  ] as const) {
    it(`${address}: ${cidr ?? 'none'}`, () => assert.equal(mappingFor(activeMappings(state), address)?.cidr, cidr));
  }
});

const answer = (state = given()) => answerOf(state, app) as ServiceAnswer;

describe('answer by client region', () => {
  it('has an answer set for each region, and the networks', () => {
    assert.equal(regionAnswersText(answer()), `all ${a} ${b} ${c}; eu ${a}; us ${b} ${c}`);
    assert.deepEqual(
      answer().clientRegions?.networks.map(({ cidr }) => cidr),
      ['10.0.0.0/8', '10.1.0.0/16'],
    );
    assert.equal(answer().clientRegions?.usesSubnet, true);
  });
  it('has the answer of the default region for other clients', () => {
    const state = stateOf(at(1_000, ...configured(configuration({ default_region: 'us', ecs_enabled: false }))));
    assert.equal(regionAnswersText(answer(state)), `all ${b} ${c}; eu ${a}`);
    assert.equal(answer(state).clientRegions?.usesSubnet, false);
  });
  it('uses the same tier in all regions (I5)', () => {
    assert.equal(regionAnswersText(answer(given(overridden(a, 'drain')))), `all ${b} ${c}`);
    assert.equal(answer(given(overridden(a, 'drain'))).clientRegions, undefined);
  });
  it('changes when a network changes', () => {
    const [before, after] = [given(), given(mapped('10.0.0.0/8', 'us'))];
    assert.notEqual(answerText(answer(before)), answerText(answer(after)));
    assert.notEqual(answersDigest(before), answersDigest(after));
    assert.equal(
      answerText(answer(given(mapped('10.0.0.0/8', 'eu')))),
      answerText(answer(before)),
      'the source of a mapping has no effect',
    );
  });
  it('is reported as changed after a mapping, but only for services with geolocation', () => {
    const state = given();
    const changed = (fact: NewEvent) =>
      evolve(state, { ...(events(at(3_000, fact))[0] as ReturnType<typeof events>[0]), position: state.position + 1 });
    assert.deepEqual(changed(mapped('10.9.0.0/16', 'us')), [app]);
    assert.deepEqual(changed(unmapped('10.9.0.0/16')), [app]);
    const others = stateOf(at(1_000, ...configured(oneDomain(servers))));
    assert.deepEqual(
      evolve(others, { ...(events(at(3_000, mapped('10.9.0.0/16', 'us')))[0] as ReturnType<typeof events>[0]), position: 99 }),
      [],
    );
  });
  it('includes all regions in its variants', () => {
    assert.equal(variantsOf(answer().families.A as NonNullable<ServiceAnswer['families']['A']>).length, 6);
  });
});
