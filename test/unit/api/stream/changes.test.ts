/** The cache of recent changes starts with the first consumer, and has no cost before. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { createRecentChanges } from '../../../../src/api/stream/changes.ts';
import { machine } from '../../../../src/platform/host/machine.ts';
import { evolve } from '../../../../src/projections/evolve.ts';
import { a, app, at, b, checked, configured, events, oneDomain, stateOf } from '../../../support/given.ts';

function known(bytesMax?: number) {
  const state = stateOf(at(0, ...configured(oneDomain([a, b]))));
  const recent = createRecentChanges(machine.time, state, { bytesMax });
  /** The first check of the server, which sets its status. */
  const check = (address: string, afterMs = 1) => {
    for (const event of events(at(state.at + afterMs, checked(address, 'ok')))) {
      const placed = { ...event, position: state.position + 1 };
      recent.listener({ cause: { event: placed }, at: placed.at, services: evolve(state, placed) }, state);
    }
  };
  return { state, recent, check };
}

describe('the cache of recent changes', () => {
  it('stores nothing before the first consumer', () => {
    const { recent, check } = known();
    check(a);
    assert.equal(recent.end, 0);
  });

  it('starts at the position of the first consumer; earlier changes are replayed from the log', () => {
    const { state, recent, check } = known();
    check(a);
    assert.equal(recent.indexAfter(state.position - 1), undefined);
    const place = recent.indexAfter(state.position) ?? assert.fail('no index after the newest event');
    check(b);
    assert.equal(recent.at(place)?.position, state.position);
    assert.match(recent.at(place)?.text ?? '', /"address":"192\.0\.2\.2"/);
  });

  it('keeps changes for later consumers', () => {
    const { state, recent, check } = known();
    const began = state.position;
    recent.indexAfter(began);
    check(a);
    check(b);
    const place = recent.indexAfter(began) ?? assert.fail('the cache does not reach back to its start');
    assert.equal(recent.at(place)?.position, began + 1);
  });

  for (const isSent of [true, false]) {
    it(isSent ? 'deletes changes after ten minutes' : 'keeps an old change that a stream has yet to send', () => {
      const { state, recent, check } = known();
      const began = state.position;
      let needed = recent.indexAfter(began);
      recent.subscribe(
        () => {},
        () => needed,
      );
      check(a);
      if (isSent) needed = recent.end;
      check(b, 700_000);
      assert.deepEqual([recent.oldest, recent.indexAfter(began)], [needed, isSent ? undefined : 0]);
    });
  }

  it('does not reach back to an event whose deadline changes were evicted', () => {
    const { state, recent } = known(1);
    assert.equal(recent.indexAfter(state.position), 0);
    const [checks] = events(at(state.at, checked(a, 'ok')));
    const services = evolve(state, { ...(checks ?? assert.fail()), position: state.position + 1 });
    recent.listener({ cause: { deadline: { kind: 'answer-due', key: app, at: state.at } }, at: state.at, services }, state);
    assert.equal(recent.oldest, recent.end, 'all changes were evicted');
    assert.deepEqual([recent.indexAfter(state.position), recent.indexAfter(state.position + 1)], [undefined, recent.end]);
  });
});
