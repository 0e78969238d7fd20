import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { canonicalMoment, type Edge, fixedMoment, parseMoment, restorePlus } from '../../../../src/history/moments/parse-moment.ts';

/** A Friday. */
const now = Date.parse('2026-12-25T20:30:00Z');

/** The time in RFC 3339, the position, or the problem. */
function read(text: string, { at = now, position = 5_000, edge = 'start' as Edge } = {}): string | number {
  const moment = parseMoment(text, { at, position }, edge);
  if ('at' in moment) return new Date(moment.at).toISOString();
  return 'position' in moment ? moment.position : moment.problem;
}

const spellings: Readonly<Record<string, readonly string[]>> = {
  '2026-12-25T19:00:03.000Z': [
    // date
    'Fri Dec 25 19:00:03 UTC 2026',
    'Fri Dec 25 20:00:03 CET 2026',
    'Fri Dec 25 16:00:03 -03 2026',
    'Sat Dec 26 00:45:03 +0545 2026',
    'Fri Dec 25 02:00:03 PM EST 2026',
    'Fri 25 Dec 2026 11:00:03 AM PST',
    'Fri 25 Dec 19:00:03 GMT 2026',
    'Fri, 25 Dec 2026 20:00:03 +0100',
    '2026-12-26T00:30:03+05:30',
    // systemd, syslog, git, HTTP
    'Fri 2026-12-25 19:00:03 UTC',
    '2026-12-25T20:00:03+0100',
    'Dec 25 19:00:03',
    'Fri Dec 25 11:00:03 2026 -0800',
    'Fri, 25 Dec 2026 19:00:03 GMT',
    'Friday, 25-Dec-26 19:00:03 GMT',
    'Fri Dec 25 19:00:03 2026',
    // nginx and Apache
    '[25/Dec/2026:20:00:03 +0100]',
    '2026/12/25 19:00:03',
    // JavaScript
    'Fri Dec 25 2026 20:00:03 GMT+0100 (Central European Standard Time)',
    '12/25/2026, 7:00:03\u202fPM',
    '25/12/2026, 19:00:03',
    '25.12.2026, 19:00:03',
    'December 26, 2026 at 12:45:03 AM GMT+5:45',
    // ISO 8601, Unix time, and the dashboard
    '20261225T190003Z',
    '20261225190003',
    '"2026-12-25t19:00:03z"',
    '2026-12-25T20:00:03+01:00[Europe/Berlin]',
    '2026-12-26 04:00:03 Asia/Tokyo',
    '2026-12-25 19:00:03 UTC',
    '@1798225203',
    '1798225203',
    '25 Dec 19:00:03',
  ],
  '2026-12-25T19:00:03.123Z': [
    '2026-12-25 19:00:03.123Z',
    '2026-12-25T19:00:03.123956789Z',
    '2026-12-25T20:00:03,123956789+01:00',
    '2026-12-25 19:00:03,123',
    '2026-12-25 19:00:03.123956+00',
    '2026-12-25 19:00:03.123956789 +0000 UTC m=+0.000041518',
    '2026-12-26 03:00:03.123956789 +0800 CST',
    '2026-12-25 16:00:03.123956789 -0300 -03',
    '2026-12-26 00:45:03.123956789 +0545 +0545',
    '[Fri Dec 25 19:00:03.123956 2026]',
    '25-Dec-2026 19:00:03.123',
    'I1225 19:00:03.123956',
    '19:00:03.123Z',
    '@1798225203.123',
    '@1798225203123',
    '1798225203.123956789',
    '1798225203123',
    '1798225203123956',
    '1798225203123956789',
  ],
  '2026-12-25T19:00:00.000Z': [
    '25 Dec 2026 19:00',
    '25.12.2026 19:00',
    'Dec 25th, 2026 7pm',
    '2026-12-25T20+01:00',
    '7 p.m.',
    '20:00 CET',
    '4:00 JST',
    '4am JST Sat 26 Dec',
    '-1h30m',
    '1h30m ago',
    '1h 30m ago',
    '1.5h',
    '90 min ago',
    '1 hour, 30 minutes ago',
    'Last 90 minutes',
    'now-90m',
    'now - 90 minutes',
    'now-1h/h',
    'now/d+19h',
  ],
  '2026-12-25T03:12:00.000Z': ['03:12', '3:12', '3:12 am', 'today 3:12'],
  '2026-12-25T15:12:00.000Z': ['3:12 pm', '3:12PM'],
  '2026-12-25T12:00:00.000Z': ['12pm'],
  '2026-12-25T00:00:00.000Z': ['12am', 'today', '2026-12-25', '2026-12-24T24:00', 'now/d'],
  '2026-12-24T03:12:00.000Z': ['yesterday 03:12', 'Yesterday at 3:12am', '3:12 yesterday'],
  '2026-12-24T00:00:00.000Z': ['yesterday', 'now-1d/d'],
  // In Tokyo it is already the 26th.
  '2026-12-24T18:12:00.000Z': ['yesterday 03:12 Asia/Tokyo'],
  '2026-12-25T21:30:00.000Z': ['21:30'],
  '2026-12-24T21:31:00.000Z': ['21:31'],
  '2026-12-25T19:30:00.000Z': ['an hour ago'],
  '2026-12-19T15:00:00.000Z': ['3pm Sat 19 Dec'],
  '2026-12-05T19:00:03.000Z': ['Dec  5 19:00:03', 'Sat Dec  5 19:00:03 UTC 2026'],
  '2026-11-25T20:30:00.000Z': ['now-1M', '1 month ago'],
  '2026-11-01T00:00:00.000Z': ['now-1M/M'],
  '2026-07-01T10:00:00.000Z': ['2026-07-01 12:00 Europe/Berlin', '2026-07-01 12:00 CEST', '2026-07-01 06:00 America/New_York'],
  '2026-10-25T02:00:00.000Z': ['2026-10-25 03:00 Europe/Berlin'],
  '2026-02-02T00:00:00.000Z': ['02/02/2026'],
  '2026-02-01T00:00:00.000Z': ['01.02.2026'],
  '0001-01-01T00:00:00.000Z': ['0001-01-01T00:00:00Z'],
};
const cases = Object.entries(spellings).flatMap(([expected, texts]) => texts.map((text) => [text, expected] as const));

describe('a moment', () => {
  for (const zone of ['UTC', 'America/Los_Angeles', 'Asia/Kathmandu', 'Pacific/Auckland'])
    test(`is the same in every spelling, on a machine in ${zone}`, (context) => {
      const { TZ: before = 'UTC' } = process.env;
      context.after(() => Object.assign(process.env, { TZ: before }));
      process.env.TZ = zone;
      for (const [text, expected] of cases) assert.equal(read(text), expected, text);
    });

  test('is a position if it is a number that a log can reach', () => {
    for (const text of ['1200', ' 1200 ', '#1200', 'position 1200']) assert.equal(read(text), 1200);
    for (const position of [20261225, 1_000_000_000, 9_999_999_999, 999_999_999_999_999]) assert.equal(read(String(position)), position);
    assert.equal(read('1798225203', { position: 1_800_000_000 }), 1798225203);
  });

  test('without a year is near the end of the log', () => {
    assert.equal(read('Dec 31 23:59:00', { at: Date.UTC(2027, 0, 2) }), '2026-12-31T23:59:00.000Z');
    assert.equal(read('Jan 1 00:10 CET', { at: Date.UTC(2026, 11, 31, 23, 30) }), '2026-12-31T23:10:00.000Z');
    assert.equal(read('Feb 29 12:00', { at: Date.UTC(2028, 2, 1) }), '2028-02-29T12:00:00.000Z');
  });

  test('a month ago is in the month before', () => {
    assert.equal(read('now-1M', { at: Date.UTC(2026, 2, 31) }), '2026-02-28T00:00:00.000Z');
  });

  test('is rounded up at the end of a period, but not beyond now', () => {
    assert.equal(read('now-1d/d', { edge: 'end' }), '2026-12-24T23:59:59.999Z');
    assert.equal(read('now-1M/M', { edge: 'end' }), '2026-11-30T23:59:59.999Z');
    assert.equal(read('now/d', { edge: 'end' }), '2026-12-25T20:30:00.000Z');
  });

  test('is rejected with the cause if it is ambiguous or impossible', () => {
    const problems: readonly (readonly [string, string])[] = [
      ['01/02/2026', 'the day or the month can be first: write 2026-01-02 or 2026-02-01'],
      ['Fri Dec 25 13:00:03 CST 2026', 'several time zones are called CST: replace it with -06:00 or +08:00'],
      ['19:00 IST', 'several time zones are called IST: replace it with +01:00 or +02:00 or +05:30'],
      ['2026-10-25 02:30 Europe/Berlin', 'repeats this time: write 2026-10-25T02:30:00+02:00 or 2026-10-25T02:30:00+01:00'],
      ['2026-03-08 02:30 America/New_York', 'skips this time: write 2026-03-08T02:30:00-05:00 or 2026-03-08T02:30:00-04:00'],
      ['Thu, 25 Dec 2026 19:00:03 GMT', '2026-12-25 is a Friday, not Thu'],
      ['2026-12-25 19:00 +0100 UTC', 'UTC is not at +0100'],
      ['19:00 Europe/Atlantis', 'unknown time zone Europe/Atlantis'],
      ['19:00 PT', 'unknown time zone PT'],
      ['now/w', 'a week begins on Sunday or Monday'],
      ['5M ago', 'M can be minutes or months'],
      ['2026-02-30', 'February 2026 has no day 30'],
      ['Feb 29 12:00', 'February 2026 has no day 29'],
      ['31.4.2026', 'April 2026 has no day 31'],
      ['2026-12-00', 'December 2026 has no day 0'],
      ['2026-13-01', 'there is no month 13'],
      ['25:00', 'there is no time 25:00:00'],
      ['2026-12-24T24:00:01', 'there is no time 24:00:01'],
      ['19:60', 'there is no time 19:60:00'],
      ['23:59:60', 'there is no time 23:59:60'],
      ['13pm', 'there is no hour 13 with am or pm'],
      ['19:00+01:99', 'there is no offset +01:99'],
    ];
    for (const [text, problem] of problems) assert.ok(String(read(text)).includes(problem), `${text}: ${read(text)}`);
  });

  test('is not guessed from other text', () => {
    const texts = ['', '0', '-5', '1e9', 'soon', '03:00-04:00', '03:00 04:00', '2026-12-25-03', '25 Dec 1900', '12/25/26', '5 miles ago'];
    for (const text of [...texts, 'now-5', 'now-1h 30m', 'now-9999999y', '1.5 months ago', '2026-12-25 19:00:03 ERROR', '1'.repeat(9_999)])
      assert.match(String(read(text)), /^expected a time such as/, text);
  });
});

test('the canonical spelling has the same meaning', () => {
  const released = /^(?:now|\d{1,15}|-(?:\d+(?:ms|s|m|h|d))+|(?:\d{4}-\d\d-\d\dT)?\d\d:\d\d:\d\d\.\d{3}Z)$/;
  for (const [text, expected] of cases) {
    const canonical = String(canonicalMoment(text, now, 'start'));
    assert.match(canonical, released, text);
    assert.equal(read(canonical), expected, text);
  }
});

test('the canonical spelling leaves the current time to the node', () => {
  const texts = ['now', 'now/d', 'now-5m', '1h 30m ago', '4:12 CET'];
  assert.deepEqual(
    texts.map((text) => canonicalMoment(text, now, 'end')),
    ['now', 'now', '-5m', '-1h30m', '03:12:00.000Z'],
  );
});

test('only a moment that depends on nothing is fixed', () => {
  for (const text of ['now', '3:12', 'yesterday', 'now/y', 'Fri Dec 25 19:00', 'Feb 29', '1798225203'])
    assert.equal(fixedMoment(text), undefined, text);
  assert.deepEqual(['12', '1 Jan 1970'].map(fixedMoment), [{ position: 12 }, { at: 0 }]);
});

test('the plus of an offset is restored after a query string lost it', () => {
  const withOffset = cases.filter(([text]) => /\+\d/.test(text) && !/^now|GMT\+5/.test(text));
  assert.ok(withOffset.length > 10);
  for (const [text, expected] of withOffset) assert.equal(read(restorePlus(text.replaceAll('+', ' '))), expected, text);
  assert.equal(restorePlus('03:12 12 Dec'), '03:12 12 Dec');
});

test('reads a time before the year 1 as the beginning of that year', () => {
  for (const text of ['-1000000d', '9000 years ago', 'now-9000y'])
    assert.deepEqual(parseMoment(text, { at: 1e12, position: 0 }), { at: Date.parse('0001-01-01T00:00:00Z') });
});
