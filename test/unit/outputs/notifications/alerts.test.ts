/** The rows of the table in `alerts.ts`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { alertsOf } from '../../../../src/outputs/notifications/alerts.ts';
import { sentOf, sentRecord } from '../../../support/situations.ts';

const common = { level: 1, graceMs: 0, names: ['www'], topics: ['a'] };
const cause = (more = {}) => ({
  ...common,
  key: 'cause',
  kind: 'host',
  event: 'failover',
  finding: { code: 'servers-failed', cause: {} },
  ...more,
});
const problem = (more = {}) => ({
  ...common,
  key: 'problem',
  kind: 'problem',
  event: 'problem',
  finding: { code: 'server-errors' },
  ...more,
});
const open = (more = {}) => sentRecord('open', { topics: ['a'], ...more });
const overload = open({ level: 2, topics: ['overload www'] });

function alertsWith(incidents, records, { minutes = 0, isMuted = false, lasting = {} } = {}) {
  const assignment = { sent: sentOf(...records), lasting: new Map(Object.entries(lasting)) };
  return alertsOf(incidents, { ...assignment, isMuted: () => isMuted, ageOf: () => minutes * 60_000 });
}

for (const [title, incidents, records, options, leads] of [
  ['an incident keeps its open alert, also within its grace period', [problem({ key: 'open', graceMs: 1 })], [open()], {}, 'open'],
  ['a muted incident has no alert', [cause()], [], { isMuted: true }, ''],
  ['a problem has none within its grace period', [problem({ graceMs: 120_000 })], [], { minutes: 1 }, ''],
  ['a problem has one after its grace period', [problem({ graceMs: 120_000 })], [], { minutes: 2 }, 'problem'],
  ['a critical cause has its own beside a critical alert', [cause({ level: 2 })], [open({ level: 2 })], {}, 'cause'],
  ['an open alert covers a further warning about its host', [cause()], [open()], { minutes: 14 }, ''],
  ['it covers none for longer than 15 minutes after its own end', [cause()], [open()], { minutes: 15 }, 'cause'],
  ['it covers one for as long as it lasts', [cause({ key: 'open' }), problem()], [open()], { minutes: 60 }, 'open'],
  ['it covers none that concerns another host too', [cause({ topics: ['a', 'b'] })], [open()], {}, 'cause'],
  ['it covers no critical problem', [problem({ level: 2 })], [open()], {}, 'problem'],
  ['a warning that becomes critical keeps its alert', [problem({ key: 'open', level: 2 })], [open()], {}, 'open'],
  [
    'a critical alert covers a warning of its host that becomes critical too',
    [problem({ key: 'open', level: 2 }), problem({ key: 'worse', level: 2 })],
    [open(), sentRecord('worse', { topics: ['a'], level: 2 })],
    {},
    'worse',
  ],
  ['a resolved alert covers nothing', [cause()], [open({ level: 0 })], {}, 'cause'],
  ['the summary of a missed outage covers nothing', [cause()], [open({ isMissed: true })], {}, 'cause'],
  ['the warning about a standby covers no failover', [cause()], [open({ event: 'no_standby' })], {}, 'cause'],
  ['an overload covers a failed server of its name', [cause()], [overload], {}, ''],
  ['it covers none that has another name too', [cause({ names: ['www', 'shop'] })], [overload], {}, 'cause'],
  ['it covers no dead host', [cause({ finding: { cause: { areHostsDead: true } } })], [overload], {}, 'cause'],
  ['a new alert covers a problem of its host', [problem(), cause()], [], {}, 'cause'],
  ['it covers no problem of another host', [problem({ topics: ['b'] }), cause()], [], {}, 'cause problem'],
  ['it covers no other cause', [cause(), cause({ key: 'second' })], [], {}, 'cause second'],
  ['no mute holds back that an alert is less severe', [cause({ key: 'open' })], [open({ level: 2 })], { isMuted: true }, 'open'],
])
  test(title, () =>
    assert.equal(
      alertsWith(incidents, records, options)
        .leads.map(({ key }) => key)
        .join(' '),
      leads,
    ),
  );

for (const [title, incidents, options, level] of [
  ['ends without an incident', [], {}, 0],
  ['ends beside an incident of another host', [problem({ topics: ['b'] })], {}, 0],
  ['stays open while it is muted', [cause({ key: 'open' })], { isMuted: true }, 1],
  ['stays open while another incident is about its host', [problem()], { minutes: 60 }, 1],
  ['stays open while its servers have not recovered', [], { lasting: { open: 1 } }, 1],
])
  test(`an alert ${title}`, () => assert.equal(alertsWith(incidents, [open()], options).levels.get('open'), level));

test('the names of a covered incident belong to the alert that covers it', () => {
  assert.equal(alertsWith([cause()], [open()]).byName.get('www').key, 'open');
});
