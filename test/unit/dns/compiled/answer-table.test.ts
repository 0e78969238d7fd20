/** One row for each difference that clients or counters can observe. Equal answers are not published again. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { isSameAnswer, packAnswer, unpackAnswer } from '../../../../src/dns/compiled/answer-table.ts';
import { nodataAnswer, type ServiceAnswer } from '../../../../src/projections/answers/answers.ts';
import type { AnswerSet } from '../../../../src/projections/routing/answer-variants.ts';
import { clientRegions } from '../authority/demo.ts';

const variant = (weight: number, ...addresses: string[]) => ({ weight, addresses });
const answerSet = (...variants: AnswerSet['variants']): AnswerSet => ({ selection: 'sequence', variants });
const four = answerSet(variant(1, '192.0.2.1', '192.0.2.2'), variant(1, '192.0.2.3', '192.0.2.4'));
const six = answerSet(variant(1, '2001:db8::1'), variant(1, '2001:db8::2'));
const places = [
  { region: 'eu', answerSet: four },
  { region: 'us', answerSet: four },
];

const substitutes = [{ region: 'ap', by: 'eu' }];
const view = { clients: ['eu'], allowed: ['eu'], answer: { tier: 'healthy' as const, answerSet: four } };

/** An answer with all fields, new in every call. */
function answer(changed: Partial<ServiceAnswer> = {}, A: object = {}, AAAA: object = {}): ServiceAnswer {
  const families = {
    A: { tier: 'healthy', answerSet: four, regionAnswerSets: places, substitutes, views: [view], ...A },
    AAAA: { tier: 'healthy', answerSet: six, ...AAAA },
  } as const;
  return structuredCloneBut({ service: 'app', ttlSeconds: 20, algorithm: 'geolocation', candidates: [], families, ...changed });
}
const structuredCloneBut = (of: ServiceAnswer): ServiceAnswer => ({
  ...structuredClone(of),
  clientRegions: of.clientRegions ?? clientRegions(),
});

describe('isSameAnswer returns false', () => {
  const last = (changed: AnswerSet['variants'][number]) => ({ answerSet: { ...six, variants: [six.variants[0], changed] } });
  const unavailable = { ...six, variants: [] };
  const rows: readonly (readonly [what: string, other: ServiceAnswer, from?: ServiceAnswer])[] = [
    ['TTL', answer({ ttlSeconds: 21 })],
    ['algorithm', answer({ algorithm: 'weighted' })],
    ['cause of SERVFAIL', answer({ isIncomplete: true })],
    [
      'response without servers',
      answer({}, {}, { answerSet: { ...unavailable, isNodata: true } }),
      answer({}, {}, { answerSet: unavailable }),
    ],
    ['use of client subnets', answer({ clientRegions: clientRegions(false) })],
    ['share of explorations', answer({ clientRegions: { ...clientRegions(), explorations: 200 } })],
    ['selection', answer({}, {}, { answerSet: { ...six, selection: 'random' } })],
    ['number of variants', answer({}, {}, { answerSet: answerSet(...six.variants, ...six.variants) })],
    ['weight of the second variant', answer({}, {}, last(variant(2, '2001:db8::2')))],
    ['address of the second variant', answer({}, {}, last(variant(1, '2001:db8::3')))],
    ['number of addresses', answer({}, {}, last(variant(1, '2001:db8::2', '2001:db8::3')))],
    [
      'order of addresses',
      answer({}, { answerSet: answerSet(variant(1, '192.0.2.2', '192.0.2.1'), variant(1, '192.0.2.3', '192.0.2.4')) }),
    ],
    ['second region', answer({}, { regionAnswerSets: [places[0], { region: 'ap', answerSet: four }] })],
    ['answer of the second region', answer({}, { regionAnswerSets: [places[0], { region: 'us', answerSet: six }] })],
    ['number of regions', answer({}, { regionAnswerSets: places.slice(0, 1) })],
    ['substitute', answer({}, { substitutes: [{ region: 'ap', by: 'us' }] })],
    ['number of views', answer({}, { views: [view, { ...view, clients: ['us'] }] })],
    ['region with a view', answer({}, { views: [{ ...view, clients: ['us'] }] })],
    ['answer of a view', answer({}, { views: [{ ...view, answer: { ...view.answer, answerSet: six } }] })],
    ['second family', answer({ families: { A: answer().families.A, AAAA: undefined } })],
  ];
  for (const [what, other, from = answer()] of rows) {
    it(`for another ${what}`, () => {
      assert.equal(isSameAnswer(from, other), false);
      assert.equal(isSameAnswer(other, from), false);
    });
  }

  it('but true if only the tier differs', () => {
    assert.equal(isSameAnswer(answer(), answer({}, { tier: 'draining' })), true);
  });
});

const setOf = (...variants: readonly (readonly [weight: number, ...addresses: string[]])[]) => ({
  selection: 'sequence' as const,
  variants: variants.map(([weight, ...addresses]) => ({ weight, addresses })),
});
const answerWith = (families: Partial<ServiceAnswer['families']>, more: Partial<ServiceAnswer> = {}): ServiceAnswer => {
  const none = { A: undefined, AAAA: undefined };
  return { service: 'app', ttlSeconds: 60, algorithm: 'round-robin', families: { ...none, ...families }, candidates: [], ...more };
};
const plain = setOf([1, '192.0.2.1'], [1, '192.0.2.2']);
const one = answerWith({ A: { tier: 'healthy', answerSet: plain } });

const rows: readonly (readonly [what: string, answerWith: ServiceAnswer, isText: boolean])[] = [
  ['one address per variant', one, true],
  [
    'weights',
    answerWith({ A: { tier: 'healthy', answerSet: { ...setOf([3, '192.0.2.1'], [1, '192.0.2.2']), selection: 'random' } } }),
    true,
  ],
  ['several addresses per variant', answerWith({ AAAA: { tier: 'draining', answerSet: setOf([1, '2001:db8::1', '2001:db8::2']) } }), true],
  ['a withheld family', answerWith({ A: nodataAnswer, AAAA: { tier: 'healthy', answerSet: plain } }), true],
  ['a missing family', answerWith({ AAAA: { tier: 'healthy', answerSet: plain } }), true],
  ['no available servers', answerWith({ A: { tier: undefined, answerSet: setOf() }, AAAA: { tier: undefined, answerSet: setOf() } }), true],
  ['unknown servers', answerWith({ A: { tier: undefined, answerSet: setOf() } }, { isIncomplete: true }), true],
  [
    'many variants',
    answerWith({ A: { tier: 'healthy', answerSet: setOf(...Array.from({ length: 300 }, (_, last) => [1, `${last}`] as const)) } }),
    false,
  ],
  [
    'client regions',
    answerWith(
      { A: { tier: 'healthy', answerSet: plain, regionAnswerSets: [{ region: 'eu', answerSet: plain }] } },
      { clientRegions: clientRegions() },
    ),
    false,
  ],
];

describe('packAnswer', () => {
  for (const [what, whole, isText] of rows) {
    it(`restores an answer with ${what}, packed as ${isText ? 'text' : 'object'}`, () => {
      const packed = packAnswer(whole);
      assert.equal(typeof packed === 'string', isText);
      assert.deepEqual(unpackAnswer('app', packed), whole);
    });
  }
});
