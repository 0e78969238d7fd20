/** The version in which the log stores an event. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { z } from 'zod';
import { runSteps } from '../../../src/base/steps.ts';
import { codec, createCodec } from '../../../src/engine/log/batch-codec.ts';
import { noHash } from '../../../src/engine/log/log.ts';
import { defineEvent } from '../../../src/events/define-event.ts';
import { a, app, at, b, configurationOf, configured, domainChanged, oneDomain, restated, stateOf } from '../../support/given.ts';

/** Both ways of encoding must agree, and readers must get the same data in the newest version. */
function storedVersion(event, log = codec) {
  const contents = { previousHash: noHash, at: 1, events: [event] };
  const bytes = log.encodeBatch(contents);
  assert.deepEqual(Buffer.from(runSteps(log.encodeLarge(contents, 1, 'ns1')).bytes), Buffer.from(bytes));
  assert.deepEqual(log.decodeBatch(bytes, 1, 'ns1').events[0].data, event.data);
  return log.decodeStored(bytes, 1, 'ns1').events[0].v;
}

const lookup = { name: 'lb.example.com', addresses: [a] };
const checkpoint = restated(stateOf(at(10, ...configured(oneDomain([a, b])))));
const withSections = (sections) => ({ ...checkpoint, data: { ...checkpoint.data, ...sections } });
const withSettings = (settings) => restated(stateOf(at(10, ...configured(configurationOf(settings)))));
const afterChange = (settings) =>
  restated(stateOf(at(10, ...configured(oneDomain([a])), domainChanged(app, { ...settings, regions: ['eu'] }))));
const target = { name: 'cdn.example.net', addresses: [a], position: 1 };
const targets = Array.from({ length: 2_000 }, () => target);

for (const [what, event, v] of [
  ['an event without later fields', { type: 'dns_name.resolved', data: lookup }, 1],
  ['an event with a later field', { type: 'dns_name.resolved', data: { ...lookup, peer: 'ns2' } }, 2],
  ['a checkpoint of plain names', checkpoint, 10],
  ['a checkpoint with a section of 0.4.0', withSections({ aliasTargets: [target] }), 11],
  ['a large checkpoint with a section of 0.4.0', withSections({ aliasTargets: targets }), 11],
  ['a checkpoint whose last element has a field of 0.5.0', withSections({ aliasTargets: [...targets, { ...target, peer: 'ns2' }] }), 12],
  ['a checkpoint with a setting of 0.4.0', withSettings({ dns: { nsid: true } }), 11],
  ['a checkpoint with a setting of 0.5.0', withSettings({ overwatch: { public_servers: true } }), 12],
  ['a checkpoint with a changed name', afterChange({ ttl: 5 }), 10],
  ['a checkpoint with a name of add', afterChange({ health_check: { path: '/up' } }), 12],
  ['a checkpoint whose parts may have any field', withSections({ parts: 1 }), 12],
])
  it(`stores ${what} in version ${v}`, () => assert.equal(storedVersion(event), v));

it('uses no version in which the same fields have another meaning', () => {
  const data = z.strictObject({ delay: z.int() });
  const older = [{ data, upcast: ({ delay }) => ({ delay: delay * 1_000 }) }];
  const ofTimers = createCodec([defineEvent({ type: 'timer.set', code: 900, meaning: 'A timer was set.', data, older })]);
  assert.equal(storedVersion({ type: 'timer.set', data: { delay: 5 } }, ofTimers), 2);
});
