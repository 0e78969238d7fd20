/** The addresses of a name while overwatches are cut off from each other. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { NewEvent } from '../../../../../src/events/event.ts';
import { desiredRecords } from '../../../../../src/outputs/publishers/records/desired-records.ts';
import { decodeNote, encodeNote } from '../../../../../src/outputs/publishers/writer/peer-note.ts';
import { addressResults, sharedAddresses, unmovedAddresses } from '../../../../../src/outputs/publishers/writer/shared-addresses.ts';
import { answerOf } from '../../../../../src/projections/answers/answers.ts';
import { createKeptViews } from '../../../../../src/projections/kept-views.ts';
import { a, a6, app, at, b, c, checked, configured, failing, oneDomain, overridden, stateOf, times } from '../../../../support/given.ts';

const passing = (...addresses: readonly string[]) => addresses.flatMap((address) => times(3, checked(address, 'ok')));
const failover = (servers: Parameters<typeof oneDomain>[0] = [a, b], failback: 'auto' | 'manual' = 'auto') =>
  configured(oneDomain(servers, { routing_algorithm: 'failover', failback, when_all_unhealthy: 'last_healthy' }));

function noteAfter(events: readonly NewEvent[], held: readonly string[] = []) {
  const state = stateOf(at(1_000, ...events));
  const results = addressResults(createKeptViews(state));
  return decodeNote(['key'], encodeNote('key', { run: 'a', count: 1, fitness: 'ready', hasUnion: true, held, results }))!;
}

function published(events: readonly NewEvent[], sharing: Partial<Parameters<typeof sharedAddresses>[1]>): string {
  const state = stateOf(at(1_000, ...events));
  const answers = (name: string) => answerOf(state, name);
  const choose = sharedAddresses(createKeptViews(state), { hasUnion: true, notes: [], held: [], ...sharing });
  const records = desiredRecords(state, { zone: 'example.com', host_names: false }, answers, choose);
  return records!.sets.flatMap(({ values }) => values).join(' ');
}

describe('the union', () => {
  const onlyA = [...failover(), ...passing(a), ...failing(b)];
  const notes = [noteAfter([...failover(), ...failing(a), ...passing(b)])];

  it('has the addresses that work for any overwatch, and only while it applies', () => {
    assert.deepEqual([published(onlyA, { notes }), published(onlyA, { notes, hasUnion: false })], [`${a} ${b}`, a]);
  });

  it('is the same while the link works', () => {
    const both = [...failover(), ...passing(a, b)];
    assert.equal(published(both, { notes: [noteAfter(both)] }), `${a} ${b}`);
  });

  it('lacks an address that works nowhere, also in another family', () => {
    assert.equal(published([...failover([a, a6, b]), ...passing(a, a6), ...failing(a), ...failing(a6), ...failing(b)], { notes }), b);
  });

  it('is the own answer if nothing works', () => {
    const none = [...onlyA, ...failing(a)];
    assert.equal(published(none, { notes: [noteAfter(none)] }), a);
  });

  it('lacks an address that is drained, set down, of weight 0 or unknown here', () => {
    for (const action of ['drain', 'down'] as const) assert.equal(published([...onlyA, overridden(b, action)], { notes }), a);
    assert.equal(published([...failover([a, { address: b, weight: 0 }]), ...passing(a), ...failing(b)], { notes }), a);
    assert.equal(published([...failover([a]), ...passing(a)], { notes }), a);
  });

  it('gives a name with a manual primary no second one', () => {
    assert.equal(published([...failover([a, b], 'manual'), ...passing(a, b)], { notes }), a);
  });
});

describe('a held address', () => {
  const all = [...failover([a, b, c]), ...passing(a, b, c)];

  it('leaves its place to the next one, also if a peer holds it', () => {
    assert.equal(published(all, { hasUnion: false, held: [a] }), b);
    assert.equal(published(all, { hasUnion: false, notes: [noteAfter(all, [a])] }), b);
    assert.equal(published(all, { held: [a] }), `${b} ${c}`);
  });

  it('leaves its place to only one standby if its host has taken the outage for a partition', () => {
    const returned = [...failover([a, b, c]), ...passing(a), ...failing(b), ...failing(c)];
    assert.equal(published(returned, { isUnionOfHold: true, notes: [noteAfter(all, [a])] }), b);
  });

  it('is published if no other one works', () => {
    assert.equal(published([...all, ...failing(b), overridden(c, 'drain')], { hasUnion: false, held: [a] }), a);
  });
});

describe('after a short silence', () => {
  const delayed = configured(oneDomain([a, b, c], { routing_algorithm: 'failover', failback: 'delay', failback_delay: '1m' }));
  const failedOver = [at(1_000, ...delayed, ...passing(a, b, c)), at(90_000, ...failing(a)), at(95_000, ...passing(b, c))];

  function chosen(values: readonly string[], ...events: readonly NewEvent[]): string {
    const state = stateOf(...failedOver, at(100_000, ...events));
    const choose = unmovedAddresses(state, { sets: [{ name: app, type: 'A', values }] });
    const records = desiredRecords(state, { zone: 'example.com', host_names: false }, (name) => answerOf(state, name), choose);
    return records!.sets.flatMap((set) => set.values).join(' ');
  }

  it('the published primary stays if only the delay of its failback keeps it out', () => {
    assert.equal(chosen([a], ...passing(a)), a);
  });

  it('the standby replaces a primary that fails or is drained, and a later standby', () => {
    assert.deepEqual([chosen([a], ...failing(a)), chosen([a], ...passing(a), overridden(a, 'drain'))], [b, b]);
    assert.deepEqual([chosen([b], ...passing(a)), chosen([c], ...passing(a))], [b, b]);
  });
});
