/** Rows of a UptimeOAgent database as monitors. A row that makes no sense has a reason. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type MonitorRow, monitorsOfRows } from '../../../../src/inputs/monitors/database-rows.ts';
import { monitor } from '../../../support/given-monitors.ts';

const row: MonitorRow = {
  id: 7,
  name: 'Shop',
  method: 'get',
  type: 'HTTPS',
  url: 'https://shop.example.com/health',
  headers: null,
  body: null,
  interval: 30,
  include_response_body: false,
  thresholds_warning: 500,
  thresholds_critical: 0,
};
const read = (words: Partial<MonitorRow>) => monitorsOfRows([{ ...row, ...words }], (id) => id === '9');

describe('rows of api_monitors', () => {
  it('have the settings of their schedule', () => {
    const expected = monitor({
      id: '7',
      name: 'Shop',
      interval: '30s',
      timeout: '30s',
      redirects: 10,
      include_headers: true,
      warning: { total: '500ms' },
    });
    assert.deepEqual(read({}), { monitors: [expected], problems: [] });
  });

  const accepted = [
    ['a type instead of a scheme', { type: 'TCP', url: '192.0.2.7:5432' }, { url: 'tcp://192.0.2.7:5432' }],
    ['TCP with the schedule of others', { url: 'tcp://192.0.2.7:80', include_response_body: true }, { include_response: false }],
    ['HTTP with its response', { include_response_body: true }, { include_response: true }],
    ['no type', { type: null, url: 'shop.example.com' }, { url: 'http://shop.example.com' }],
    ['a JSON body', { method: 'POST', body: { a: 1 } }, { body: '{"a":1}', headers: { 'Content-Type': 'application/json' } }],
    [
      'a JSON body with a type of its own',
      { method: 'POST', body: [1], headers: { 'content-type': 'text/a' } },
      { headers: { 'content-type': 'text/a' } },
    ],
    ['a text as body', { method: 'POST', body: 'a=1', headers: { 'X-Size': 1 } }, { body: 'a=1', headers: { 'X-Size': '1' } }],
    ['a critical limit', { thresholds_critical: 20_000 }, { timeout: '30s', critical: { total: '20000ms' } }],
    ['a long name', { name: 'x'.repeat(200) }, { name: 'x'.repeat(100) }],
  ] as const;
  for (const [name, words, expected] of accepted) {
    it(`accept ${name}`, () => {
      const [found] = read(words).monitors;
      assert.ok(found !== undefined, JSON.stringify(read(words)));
      for (const [setting, value] of Object.entries(expected)) assert.deepEqual(Reflect.get(found, setting), value);
    });
  }

  const skipped = [
    ['without a schedule', { interval: null }, 'it has no schedule'],
    ['with an interval of 0', { interval: 0 }, 'interval: expected at least 1s'],
    ['without a URL', { url: null, type: 'FTP' }, 'url: expected a URL such as https://shop.example.com/health or tcp://192.0.2.7:5432'],
    ['with an unknown method', { method: 'FETCH' }, /^method: /],
    ['with a list as headers', { headers: ['a'] }, 'headers: expected an object of texts'],
    ['with a header that is no text', { headers: { a: { b: 1 } } }, 'headers: expected an object of texts'],
    ['with a body for TCP', { url: 'tcp://192.0.2.7:80', body: 'x' }, 'body: has no effect for tcp'],
    ['that the configuration has', { id: 9 }, 'the configuration has a monitor with this id'],
  ] as const;
  for (const [name, words, reason] of skipped) {
    it(`are skipped ${name}`, () => {
      const { monitors, problems } = read(words);
      assert.equal(monitors.length, 0);
      assert.equal(problems[0]?.id, String('id' in words ? words.id : 7));
      if (typeof reason === 'string') assert.equal(problems[0]?.reason, reason);
      else assert.match(problems[0]?.reason ?? '', reason);
    });
  }

  it('do not affect each other', () => {
    const { monitors, problems } = monitorsOfRows(
      [
        { ...row, url: 'no URL' },
        { ...row, id: 8 },
      ],
      () => false,
    );
    assert.deepEqual([monitors.map(({ id }) => id), problems.map(({ id }) => id)], [['8'], ['7']]);
  });
});
