/** A name whose servers get one result a second, for tests of the outlier detection. */
import type { NewEvent } from '../../src/events/event.ts';
import { answerOf } from '../../src/projections/answers/answers.ts';
import { advance, evolve } from '../../src/projections/evolve.ts';
import { isSelected } from '../../src/projections/explain/candidates.ts';
import { serversOf } from '../../src/projections/servers/registry.ts';
import { initialState } from '../../src/projections/state.ts';
import { app, checked, configured, oneDomain } from './given.ts';

const timeout = { status: null, error: 'no answer within 4s (waiting for the answer)', firstByteUs: 4_000_000, totalUs: 4_000_000 };

/** `.` passes, `x` fails, `s` takes 3 s, `m` takes 0.7 s, `l` passes only after the timeout, `t` times out. */
export function resultOf(address: string, sign: string, isLook: boolean, words = {}): NewEvent {
  const totalUs = { s: 3_000_000, m: 700_000, l: 6_000_000 }[sign] ?? 1_100;
  const timesOut = sign === 't' || (sign === 'l' && !isLook);
  const event = checked(address, sign === 'x' || timesOut ? 'failed' : 'ok', { totalUs, ...(timesOut && timeout), ...words });
  return isLook ? { type: 'look.recorded', data: { ...event.data, late: sign === 'l', usualUs: 1_100 } } : event;
}

export const detecting = (validation = {}) => ({
  overwatch: { validation: { check_interval: '5s', outlier_detection: true, ...validation } },
});

export function illName(servers, domain = {}, rest = detecting()) {
  return illInstallation(oneDomain(servers, { answers: 'all', ...domain }, rest));
}

export function illInstallation(configuration) {
  const state = initialState();
  let second = 0;
  const record = (...facts) => {
    for (const fact of facts) evolve(state, { position: state.position + 1, at: state.at, node: 'test', v: 1, ...fact });
  };
  advance(state, 1_000_000);
  record(...configured(configuration));
  record(...Array.from(serversOf(state.registry, app), ({ address }) => checked(address, 'ok')));

  /** Each address repeats its signs, and the others pass. Every `every`th result is that of a scheduled check. */
  function play(seconds: number, signs = {}, every = 5): void {
    for (let step = 0; step < seconds; step += 1, second += 1) {
      for (const { address } of serversOf(state.registry, app)) {
        const own = signs[address] ?? '.';
        record(resultOf(address, own[step % own.length], second % every !== 0));
      }
      advance(state, state.at + 1_000);
    }
  }

  function answered(): string[] {
    const answer = answerOf(state, app);
    return answer.candidates.filter((candidate) => isSelected(candidate, answer)).map(({ address }) => address);
  }

  const comparison = () => state.comparisons.get(app);
  const held = () => comparison()?.outliers.map(({ address }) => address) ?? [];
  const reasons = () => comparison()?.views[0]?.staying.map(({ reason }) => reason) ?? [];
  return { state, record, play, answered, comparison, held, reasons, pass: (ms: number) => advance(state, state.at + ms) };
}
