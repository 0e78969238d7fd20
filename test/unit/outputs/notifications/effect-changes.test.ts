/** The rows of the table in `effect-changes.ts`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toldEffects, updatesOf } from '../../../../src/outputs/notifications/effect-changes.ts';
import { mergeSent, shifted } from '../../../../src/outputs/notifications/sent-causes.ts';
import { sentOf, sentRecord } from '../../../support/situations.ts';

const name = 'www';

/** The seconds after which a message is due, without the 5 s that each one waits. Undefined: never. */
function waitOf(
  stated: object,
  service: object,
  { peer = 'usual', isWithheld = false, flaps = 0, level = 1, key = 'open' } = {},
): number | undefined {
  const sent = sentOf(sentRecord(key, { effects: [{ name, ...stated }], flaps, level }));
  const alerts = { byName: new Map([[name, { key, incident: {} }]]) };
  const times = { now: 0, groupMs: 10_000, holdMs: 60_000, sinceOf: () => 0 };
  const seen = { serviceOf: () => service, seenByPeers: new Map([[name, peer]]), isWithheld: () => isWithheld };
  const [update] = updatesOf(sent, toldEffects(sent), alerts, { ...times, ...seen });
  return update && update.dueAt / 1_000 - 5;
}

const [usual, moved, harmed] = ['usual', 'moved', 'harmed'].map((effect) => ({ effect }));
const flapping = (now: string) => ({ effect: 'flapping', now });

for (const [title, stated, service, options, seconds] of [
  ['the same effect', moved, moved, {}, undefined],
  ['a milder effect while a peer sees a worse one', harmed, moved, { peer: 'harmed' }, undefined],
  ['a worse effect that is muted', moved, harmed, { isWithheld: true }, undefined],
  ['a worse effect whose alert is not open yet', usual, harmed, { level: 0 }, undefined],
  ['any effect of a name that flaps', flapping('moved'), usual, { flaps: 2 }, 600],
  ['the same effect of a name that flaps', flapping('moved'), moved, { flaps: 2 }, 600],
  ['the beginning of its harm', flapping('moved'), harmed, { flaps: 2 }, 120],
  ['the end of its harm', flapping('harmed'), moved, { flaps: 2 }, 120],
  ['the end of its harm after a further relapse', flapping('harmed'), moved, { flaps: 3 }, 240],
  ['a milder effect, also if it is muted', harmed, moved, { peer: 'moved', isWithheld: true }, 60],
  ['the end of errors, which an access log shows 20 s late', harmed, usual, { key: 'problem:server-errors:server a' }, 40],
  ['the removal of the name', harmed, undefined, {}, 60],
  ['a change that the provider lacks', moved, { ...harmed, reason: 'unwritten' }, {}, 45],
  ['a worse effect', moved, harmed, {}, 10],
])
  test(`${title} is ${seconds === undefined ? 'not told' : `told after ${seconds} s`}`, () => {
    assert.equal(waitOf(stated, service, options), seconds);
  });

test('after a partition, both sides know the last message, although the clock of its sender is behind', () => {
  const told = (key: string, effect: string, sentAt: number) => sentRecord(key, { effects: [{ name, effect }], sentAt, version: sentAt });
  const hourMs = 3_600_000;
  const [first, last] = [told('host:a', 'moved', hourMs), told('host:b', 'harmed', 30_000)];
  const [ahead, behind] = [sentOf(first), sentOf(last)];
  mergeSent(ahead, [shifted(last, hourMs)], hourMs + 60_000);
  mergeSent(behind, [shifted(first, -hourMs)], 60_000);
  assert.deepEqual(
    [ahead, behind].map((sent) => toldEffects(sent).get(name).effect),
    ['harmed', 'harmed'],
  );
});
