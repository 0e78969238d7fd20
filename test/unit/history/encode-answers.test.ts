import assert from 'node:assert/strict';
import { it } from 'node:test';
import { encodeFamilies } from '../../../src/history/encode-answers.ts';
import { answerOf } from '../../../src/projections/answers/answers.ts';
import { app, at, configured, oneDomain, stateOf, unchecked } from '../../support/given.ts';

it('reports the number of addresses per answer for each family separately', () => {
  const shown = (ipv4: number, ipv6: number) => {
    const servers = [
      ...Array.from({ length: ipv4 }, (_, index) => `10.0.0.${index}`),
      ...Array.from({ length: ipv6 }, (_, index) => `2001:db8::${(index + 1).toString(16)}`),
    ];
    const answer = answerOf(stateOf(at(0, ...configured(oneDomain(servers, { answers: 'all' }, unchecked)))), app);
    assert(answer !== undefined);
    const { A, AAAA } = encodeFamilies(answer);
    return [A?.subset_of, AAAA?.subset_of];
  };
  assert.deepEqual(
    [shown(1, 65), shown(70, 64), shown(66, 67)],
    [
      [undefined, 65],
      [70, undefined],
      [66, 67],
    ],
  );
});
