import assert from 'node:assert/strict';
import { test } from 'node:test';
import { uptimeText } from '../../../../../src/cli/commands/inspect/uptime.ts';

const time = (seconds: number) => new Date(1_000 * seconds).toISOString();

test('one outage of many names is one row, and a name whose errors lasted longer has its own', () => {
  const services = Array.from({ length: 20 }, (_, index) => {
    const [from, seconds] = [50.5 + index, index === 19 ? 120 : 19];
    const price = { error_seconds: seconds, uncertain_seconds: 0 };
    const incidents = [{ from: time(from), to: time(from + seconds), ...price }];
    return { service: `n${index}`, served_share: 0.9, known_seconds: 600, ...price, incidents };
  });
  const rows = uptimeText({ from: time(0), to: time(600), services }, 'continues').match(/.*Visitors had.*/g);
  assert.deepEqual(
    rows.map((row) => row.split(/ {2,}/)),
    [
      ['1970-01-01 00:00:50Z', '1970-01-01 00:01:09Z', 'n0, n1, 17 more', 'Visitors had errors for about 19 s'],
      ['1970-01-01 00:01:09Z', '1970-01-01 00:03:09Z', 'n19', 'Visitors had errors for about 2 min'],
    ],
  );
});
