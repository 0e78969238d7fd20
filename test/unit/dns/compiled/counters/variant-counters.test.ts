import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { createVariantCounters, type Decisions } from '../../../../../src/dns/compiled/counters/variant-counters.ts';
import { initialSizes } from '../../../../../src/dns/compiled/table-memory.ts';
import type { Decision } from '../../../../../src/dns/protocol/reply.ts';

const decision = (service: string, address: string) => ({ service, algorithm: 'round-robin', addresses: [address] }) as Decision;
/** The state of the writer: the current answer of each service, and its number. */
function counting(readers: number, onGrown: () => number) {
  const services: string[] = [];
  const current = new Map<string, Decisions>();
  const counters = createVariantCounters({
    readers,
    expected: 0,
    sizes: initialSizes,
    onGrown,
    numberOf: (service) => (services.includes(service) ? services.indexOf(service) : services.push(service) - 1),
    serviceOf: (number) => services[number] ?? '',
    decisionsOf: (service) => current.get(service) ?? new Map(),
  });
  const replace = (service: string, addresses: readonly string[], epoch: number) => {
    const was = current.get(service) ?? new Map();
    current.set(service, new Map([['A', addresses.map((address) => decision(service, address))]]));
    counters.reassign(service, was, epoch);
  };
  return { counters, replace };
}
const collected = (counters: ReturnType<typeof createVariantCounters>) => {
  const lines: string[] = [];
  counters.collect(({ service, addresses }, count) => lines.push(`${service} ${addresses} ${count}`));
  return lines.sort();
};

describe('variant counters', () => {
  it('are summed over readers, and each query is reported once', () => {
    const { counters, replace } = counting(2, () => 1);
    replace('app', ['192.0.2.1', '192.0.2.2'], 1);
    const second = counters.counterOf({ service: 'app', family: 'A' }, 1);
    const words = new Int32Array(counters.buffer);
    words[second]! += 3;
    words[words.length / 2 + second]! += 4;
    assert.deepEqual(collected(counters), ['app 192.0.2.2 7']);
    assert.deepEqual(collected(counters), []);
    words[second]! += 1;
    assert.deepEqual(collected(counters), ['app 192.0.2.2 1']);
  });

  it('are gathered without a report while their answer is current, and add up beyond 32 bits', () => {
    const { counters, replace } = counting(1, () => 1);
    replace('app', ['192.0.2.1'], 1);
    for (let round = 0; round < 3; round += 1) {
      new Int32Array(counters.buffer)[counters.counterOf({ service: 'app', family: 'A' }, 0)]! += 2 ** 31;
      counters.gather(() => assert.fail('no answer was replaced'));
    }
    assert.deepEqual(collected(counters), [`app 192.0.2.1 ${3 * 2 ** 31}`]);
  });

  it('keep the periods of a tally apart, also for a number that is reused', () => {
    const { counters, replace } = counting(1, () => 1);
    const tally = counters.openTally(2);
    const lines: string[] = [];
    const count = (service: string, times: number) => {
      new Int32Array(counters.buffer)[counters.counterOf({ service, family: 'A' }, 0)]! += times;
      tally.gather(({ service }, sum, period) => lines.push(`${service} ${sum} in ${period}`));
    };
    replace('app', ['192.0.2.1'], 1);
    count('app', 2);
    tally.begin(1);
    count('app', 3);
    replace('app', [], 1);
    counters.reclaim(() => true);
    replace('other', ['192.0.2.7'], 2);
    count('other', 4);
    tally.begin(0);
    count('other', 5);
    tally.read(({ service }, sum) => lines.push(`${service} ${sum}`));
    tally.begin(1);
    tally.read(({ service }, sum) => lines.push(`${service} ${sum}`));
    assert.deepEqual(lines, ['app 2 in 0', 'app 3 in 1', 'other 9', 'other 5']);
  });

  it('of a replaced answer are reported completely before their numbers are reused', () => {
    const { counters, replace } = counting(1, () => 1);
    replace('app', ['192.0.2.1'], 1);
    const before = counters.counterOf({ service: 'app', family: 'A' }, 0);
    replace('app', ['192.0.2.9'], 2);
    assert.notEqual(counters.counterOf({ service: 'app', family: 'A' }, 0), before);
    new Int32Array(counters.buffer)[before]! += 5;
    counters.reclaim((epoch) => epoch < 2);
    replace('other', ['192.0.2.7'], 2);
    assert.notEqual(counters.counterOf({ service: 'other', family: 'A' }, 0), before, 'another thread may still use the number');
    counters.reclaim((epoch) => epoch < 3);
    replace('third', ['192.0.2.8'], 3);
    assert.equal(counters.counterOf({ service: 'third', family: 'A' }, 0), before);
    assert.deepEqual(collected(counters), ['app 192.0.2.1 5']);
  });

  it('start at zero when a number is reused, for all readers', () => {
    const { counters, replace } = counting(3, () => 1);
    replace('app', ['192.0.2.1'], 1);
    const number = counters.counterOf({ service: 'app', family: 'A' }, 0);
    const words = new Int32Array(counters.buffer);
    for (const reader of [0, 1, 2]) words[(reader * words.length) / 3 + number]! += 1 + reader;
    replace('app', [], 2);
    counters.reclaim((epoch) => epoch < 3);
    replace('other', ['192.0.2.7'], 3);
    assert.equal(counters.counterOf({ service: 'other', family: 'A' }, 0), number);
    assert.deepEqual(collected(counters), ['app 192.0.2.1 6']);
  });

  it('are not lost in a replaced buffer, also if another thread increases them later', () => {
    let grown = 0;
    const { counters, replace } = counting(1, () => {
      grown += 1;
      return 5;
    });
    replace('app', ['192.0.2.1'], 1);
    const number = counters.counterOf({ service: 'app', family: 'A' }, 0);
    const old = new Int32Array(counters.buffer);
    old[number]! += 1;
    replace(
      'wide',
      Array.from({ length: 2000 }, (_, index) => `${index}`),
      2,
    );
    assert.equal(grown, 1);
    assert.notEqual(counters.buffer, old.buffer);
    new Int32Array(counters.buffer)[number]! += 10;
    assert.deepEqual(collected(counters), ['app 192.0.2.1 11']);
    old[number]! += 2;
    counters.reclaim((epoch) => epoch < 6);
    assert.deepEqual(collected(counters), ['app 192.0.2.1 2']);
  });

  it('of a replaced answer in a replaced buffer are reported before their numbers are reused', () => {
    const { counters, replace } = counting(1, () => 5);
    replace('app', ['192.0.2.1'], 1);
    const number = counters.counterOf({ service: 'app', family: 'A' }, 0);
    const old = new Int32Array(counters.buffer);
    replace(
      'wide',
      Array.from({ length: 2000 }, (_, index) => `${index}`),
      2,
    );
    old[number]! += 3;
    replace('app', ['192.0.2.2'], 3);
    counters.reclaim((epoch) => epoch < 4);
    replace('other', ['192.0.2.7'], 4);
    assert.equal(counters.counterOf({ service: 'other', family: 'A' }, 0), number);
    old[number]! += 2;
    counters.reclaim((epoch) => epoch < 6);
    assert.deepEqual(collected(counters), ['app 192.0.2.1 3', 'other 192.0.2.7 2']);
  });
});
