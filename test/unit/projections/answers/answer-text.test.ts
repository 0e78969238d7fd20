import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { isSameAnswer } from '../../../../src/dns/compiled/answer-table.ts';
import { answerText } from '../../../../src/projections/answers/answer-text.ts';
import type { ServiceAnswer } from '../../../../src/projections/answers/answers.ts';
import type { AnswerSet } from '../../../../src/projections/routing/answer-variants.ts';

const plain: AnswerSet = { selection: 'client', variants: [{ addresses: ['192.0.2.1'], weight: 2 }] };
const answerWith = (answerSet: AnswerSet): ServiceAnswer => ({
  service: 'app',
  ttlSeconds: 5,
  algorithm: 'sticky',
  families: { A: { tier: 'healthy', answerSet: plain, regionAnswerSets: [{ region: 'eu', answerSet }] }, AAAA: undefined },
  candidates: [],
});
const led = (address: string, weight: number, group: number): AnswerSet => ({
  selection: 'client',
  variants: [group, 1 - group].map((group, index) => ({ addresses: [`192.0.2.${index}`], weight: 1, group })),
  leaders: [{ address, weight, group: 0 }],
});

describe('answerText', () => {
  it('keeps the text that digests in existing logs contain', () => {
    assert.equal(answerText(answerWith(plain)), 'app 5 A client 192.0.2.1*2 @eu client 192.0.2.1*2 AAAA nodata');
  });

  it('differs for answers that clients can tell apart, as the comparison of the table does', () => {
    const sets: readonly AnswerSet[] = [
      plain,
      { selection: 'client', variants: [] },
      { selection: 'client', variants: [], isNodata: true },
      { selection: 'client', variants: [{ addresses: [], weight: 2 }] },
      led('192.0.2.1', 1, 0),
      led('192.0.2.2', 1, 0),
      led('192.0.2.1', 2, 0),
      led('192.0.2.1', 1, 1),
      ...[0.25, 0.5].map((shifted) => ({ ...led('192.0.2.1', 1, 0), shifted })),
      ...[0.25, 0.5].map((limit) => ({ ...led('192.0.2.1', 1, 0), detours: [{ from: 0, to: 1, limit }] })),
      ...['one.example.net', 'two.example.net'].map((cname) => ({ ...plain, variants: [{ addresses: ['192.0.2.1'], weight: 2, cname }] })),
    ];
    const answers = sets.map(answerWith);
    assert.equal(new Set(answers.map(answerText)).size, sets.length);
    for (const one of answers) for (const other of answers) assert.equal(isSameAnswer(one, structuredClone(other)), one === other);
  });
});
