import assert from 'node:assert/strict';
import { it } from 'node:test';
import { answerOf } from '../../../../src/projections/answers/answers.ts';
import { dnsAnswerOf } from '../../../../src/projections/answers/dns-answer.ts';
import { app, at, configurationOf, configured, stateOf } from '../../../support/given.ts';

it('gives the clients of a name behind reverse proxies the answer of their wildcard', () => {
  const wildcard = '*.example.com';
  const domains = [{ name: wildcard }, { name: app, behind: wildcard }].map((domain) => ({ ...domain, regions: ['eu'] }));
  const state = stateOf(at(1, ...configured(configurationOf({ regions: [{ name: 'eu' }], domains }))));
  assert.deepEqual(
    [app, wildcard].map((service) => dnsAnswerOf(state, answerOf(state, service)!).service),
    [wildcard, wildcard],
  );
});
