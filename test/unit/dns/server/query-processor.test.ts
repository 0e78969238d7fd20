import assert from 'node:assert/strict';
import { it } from 'node:test';
import { decode } from 'dns-packet';
import { createAnswerTable } from '../../../../src/dns/compiled/answer-table.ts';
import { createTableReaders } from '../../../../src/dns/server/table-readers.ts';
import type { ServiceAnswer } from '../../../../src/projections/answers/answers.ts';
import { numbered, steady, zonesWith } from '../../../support/dns-stage.ts';
import { query } from '../authority/demo.ts';

/** An answer with random selection, so that the test can publish while it is read. */
function randomAnswer(number: number): ServiceAnswer {
  const answer = numbered(steady, number);
  const { A } = answer.families;
  assert(A !== undefined);
  return { ...answer, families: { A: { ...A, answerSet: { ...A.answerSet, selection: 'random' } }, AAAA: undefined } };
}

it('completes a response consistently while its name is published repeatedly, and then releases the blocks', () => {
  const readers = createTableReaders(createAnswerTable(zonesWith(0)), 0);
  const { writer } = readers;
  let number = 0;
  const publish = () => {
    number += 1;
    writer.publish([randomAnswer(number)], number, number);
  };
  publish();
  let retiredMeanwhile = 0;
  const chance = () => {
    for (let count = 0; count < 20; count += 1) publish();
    retiredMeanwhile = writer.size().retiredBlocks;
    return 0;
  };
  const answer = readers.answerTcp({ random: chance, sample: 0, onSample: () => {}, onError: (error) => assert.fail(String(error)) });
  const reply = answer(query(steady), { address: '192.0.2.200', port: 1024, transport: 'tcp' });
  assert(reply !== null);
  const addresses = (decode(reply).answers ?? []).map((record) => (record.type === 'A' ? record.data : record.type));
  assert.deepEqual(addresses, ['10.0.0.1', '11.0.0.1']);
  assert.ok(retiredMeanwhile >= 20, `${retiredMeanwhile} blocks wait for the reader`);
  publish();
  assert.ok(writer.size().retiredBlocks < 5, 'they have no readers');
});
