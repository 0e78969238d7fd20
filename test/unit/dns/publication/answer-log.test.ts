/** The log entry for a changed answer: one for changes that are published together, and none without a visible difference. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { shownAnswerText } from '../../../../src/cli/terminal/answer-text.ts';
import { isRejection } from '../../../../src/commands/command.ts';
import { answerLog } from '../../../../src/dns/publication/answer-log.ts';
import { createEngine } from '../../../../src/engine/engine.ts';
import { openMemoryLog } from '../../../../src/engine/log/memory-log.ts';
import { virtualClock } from '../../../../src/platform/clock.ts';
import { machine } from '../../../../src/platform/host/machine.ts';
import type { ShownAnswer } from '../../../../src/projections/explain/timeline.ts';
import { answersOf } from '../../../support/answers-of.ts';
import { a, a6, app, applying, b, c, configurationOf, oneDomain, order, unchecked } from '../../../support/given.ts';

interface Line {
  readonly service: string;
  readonly answer: { readonly A?: { readonly addresses: readonly { readonly address: string }[] } } | null;
  readonly inactiveRegions?: readonly string[];
  readonly cause: unknown;
}

const unsigned = { signingOf: () => undefined, signatures: { signaturesOver: () => [] } };

function running() {
  const lines: Line[] = [];
  const log = (servedAnswer: Parameters<typeof answerLog>[1]) =>
    answerLog({ info: (line: Line) => lines.push(line) } as never, servedAnswer);
  const listeners = [log(() => undefined)];
  const world = { clock: virtualClock(1_000), random: () => 0, log: openMemoryLog({ node: 'test' }) };
  const engine = createEngine(machine.time, world, listeners, (error) => assert.fail(String(error)));
  engine.start();
  const apply = async (of: ReturnType<typeof oneDomain>) => {
    const outcome = await engine.execute(order(applying(of, { force: true })));
    assert(!isRejection(outcome), `rejected: ${isRejection(outcome) && outcome.error}`);
  };
  /** Simulates a restart: a new log with a table that contains the previous answers. */
  const restart = () => {
    listeners.splice(0, 1, log(answersOf(machine.network, engine.state, unsigned).answerOf));
    lines.length = 0;
  };
  return { lines, apply, restart };
}

const addressesIn = ({ answer }: Line) => answer?.A?.addresses.map(({ address }) => address);

describe('the log of answers', () => {
  it('records changes that are applied together once, with the final answer and the first cause', async () => {
    const { lines, apply } = running();
    await apply(oneDomain([a, b, c], {}, unchecked));
    assert.deepEqual(lines.map(addressesIn), [[a, b, c]]);
    assert.deepEqual(lines[0]?.cause, { position: 1, type: 'configuration.applied' });
    assert.equal(lines[0]?.service, app);
  });

  it('has one line for a deadline that affects many services', async () => {
    const lines: object[] = [];
    const listener = answerLog({ info: (line: object) => lines.push(line) } as never, () => assert.fail('no answer is compared'));
    const services = Array.from({ length: 1_001 }, (_, index) => `s${index}.example.com`);
    listener({ cause: { deadline: { kind: 'drain-step' } }, services } as never, undefined as never);
    await Promise.resolve();
    assert.deepEqual(lines, [{ services: 1_001, cause: { deadline: 'drain-step' } }]);
  });

  it('records nothing when clients see no difference', async () => {
    const { lines, apply } = running();
    await apply(oneDomain([a, b], {}, unchecked));
    await apply(oneDomain([a, b], {}, { ...unchecked, dns: { zones: ['example.com'] } }));
    assert.equal(lines.length, 1);
  });

  it('compares the first change after a start with the served answer', async () => {
    const { lines, apply, restart } = running();
    await apply(oneDomain([a, b, a6], {}, unchecked));
    restart();
    await apply(oneDomain([a, b, a6], {}, { ...unchecked, dns: { zones: ['example.com'] } }));
    assert.deepEqual(lines, []);
    restart();
    await apply(oneDomain([a, a6], {}, unchecked));
    assert.deepEqual(lines.map(addressesIn), [[a]]);
  });

  it('records separate changes separately, and the removal of a service', async () => {
    const { lines, apply } = running();
    await apply(oneDomain([a], {}, unchecked));
    await apply(oneDomain([a, b], {}, unchecked));
    await apply(configurationOf({ ...unchecked, regions: [{ name: 'eu' }], domains: [{ name: 'other.example.com', regions: ['eu'] }] }));
    assert.deepEqual(lines.slice(0, 2).map(addressesIn), [[a], [a, b]]);
    assert.equal(lines.find(({ service, answer }) => service === app && answer === null)?.service, app);
  });

  it('records a change for clients of one region', async () => {
    const { lines, apply } = running();
    const { overwatch } = unchecked;
    const regional = { overwatch: { ...overwatch, geolocation: { default_region: 'eu' } } };
    const ap = { address: b, region: 'ap' };
    for (const servers of [
      [a, ap, { address: c, region: 'ap' }],
      [a, ap],
      [a, { ...ap, weight: 0 }],
    ])
      await apply(oneDomain(servers, { routing_algorithm: 'geolocation' }, regional));
    const texts = lines.map(({ answer }) => shownAnswerText(answer as ShownAnswer));
    assert.deepEqual(texts, [`default ${a}; ap ${b} ${c}`, `default ${a}; ap ${b}`, a]);
    assert.deepEqual(
      lines.map(({ inactiveRegions }) => inactiveRegions),
      [undefined, undefined, ['ap']],
    );
  });
});
