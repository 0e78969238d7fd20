/** Inconsistent settings of monitors: each problem names its place. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { configurationProblems } from '../../../../src/commands/settings/validate.ts';
import { a, configurationOf, oneDomain } from '../../../support/given.ts';
import { monitor } from '../../../support/given-monitors.ts';

type Input = Parameters<typeof configurationOf>[0];

function problemsOf(input: Input): readonly string[] {
  const configuration = configurationOf({ mode: 'monitor', ...input });
  return configurationProblems(configuration).map(({ severity, path, message }) => `${severity} ${path.join('.')}: ${message}`);
}

const postgres = { url: 'postgres://db/x' };
const { regions, domains } = oneDomain([a]);
const one = (words: Parameters<typeof monitor>[0]) => ({ monitor: { monitors: [monitor(words)] } });
const push = (words: Parameters<typeof monitor>[0]) => ({
  api: { enabled: true },
  ...one({ url: 'push:', token: 'x'.repeat(16), interval: '1h', ...words }),
});

describe('problems of monitors', () => {
  const table: readonly (readonly [name: string, input: Input, problem: string | undefined])[] = [
    ['a monitor', one({}), undefined],
    ['retries that are turned off', one({ interval: '1h', retry_interval: '1h' }), undefined],
    ['a database', { monitor: { datacenter: '1', from_database: true }, postgres }, undefined],
    ['none', {}, 'monitor.monitors: at least one monitor is required'],
    ['no database', { monitor: { datacenter: '1', from_database: true } }, 'monitor.from_database: there is no database'],
    [
      'a name instead of an id',
      { monitor: { datacenter: 'va', from_database: true }, postgres },
      'monitor.datacenter: expected the id of a row of the table datacenters',
    ],
    [
      'a page with rows of no database',
      { monitor: { monitors: [monitor()], status_page: { address: ':8082', database_monitors: [1] } } },
      'monitor.status_page.database_monitors: no monitors are loaded from a database',
    ],
    ['no etcd', { monitor: { monitors: [monitor()], lease: { store: 'etcd' } } }, 'monitor.lease.store: there is no section etcd'],
    ['equal ids', { monitor: { monitors: [monitor(), monitor()] } }, 'monitor.monitors.1.id: there are two monitors with the id shop'],
    [
      'interval and cron',
      one({ interval: '5s', cron: '* * * * *' }),
      'monitor.monitors.0.cron: a monitor has either an interval or a cron expression',
    ],
    [
      'a retry that never fits',
      one({ interval: '10s', retry_interval: '1s' }),
      'monitor.monitors.0.retry_interval: has no effect: a retry after 1s with a timeout of 10s would not end before the next check',
    ],
    ['a push monitor', push({ grace: '1m', failure_threshold: 1, warning: { total: '5m' } }), undefined],
    ['push without the API', { ...push({}), api: {} }, 'api.enabled: jobs call push monitors through the API'],
    ['push without a token', push({ token: undefined }), 'monitor.monitors.0.token: a push monitor requires a token'],
    [
      'push without a schedule',
      push({ interval: undefined }),
      'monitor.monitors.0.interval: a push monitor requires the schedule of its job',
    ],
    ['push with a threshold', push({ failure_threshold: 2 }), 'monitor.monitors.0.failure_threshold: has no effect for push'],
    ['push with a phase', push({ critical: { dns: '1s' } }), 'monitor.monitors.0.critical.dns: has no effect for push'],
    ['grace without push', one({ grace: '1m' }), 'monitor.monitors.0.grace: applies only to push monitors'],
    ['a zone without cron', one({ time_zone: 'UTC' }), 'monitor.monitors.0.time_zone: applies only to cron'],
    ['an unknown zone', one({ cron: '* * * * *', time_zone: 'Mars/X' }), 'monitor.monitors.0.time_zone: there is no time zone Mars/X'],
    [
      'an unknown date of maintenance',
      one({ maintenance: [{ cron: '0 0 30 2 *', duration: '1h' }] }),
      'monitor.monitors.0.maintenance.0.cron: this date does not exist',
    ],
    ['a body for TCP', one({ url: 'tcp://192.0.2.7:80', body: 'x' }), 'monitor.monitors.0.body: has no effect for tcp'],
    [
      'TLS settings for HTTP',
      one({ url: 'http://192.0.2.7/', certificate_expiry: '7d' }),
      'monitor.monitors.0.certificate_expiry: has no effect for http',
    ],
    [
      'equal names of webhooks',
      { ...one({}), webhooks: [1, 2].map((key) => ({ name: 'chat', url: `https://chat.example.com/${key}` })) },
      'webhooks.1.name: there are two webhooks named chat',
    ],
    [
      'a link to a monitor on an overwatch',
      {
        mode: 'overwatch',
        regions,
        domains,
        webhooks: [{ name: 'chat', url: 'https://chat.example.com/', link: 'https://example.com/{monitor}' }],
      },
      'webhooks.0.link: messages of an overwatch are about no monitor',
    ],
    [
      'another API of Alertmanager',
      { ...one({}), webhooks: [{ name: 'alerts', template: 'alertmanager', url: 'https://alerts.example.com/api/v1/alerts' }] },
      'webhooks.0.url: this is not the API v2 of Alertmanager',
    ],
  ];
  for (const [name, input, problem] of table) {
    it(name, () => assert.deepEqual(problemsOf(input), problem === undefined ? [] : [`error ${problem}`]));
  }
  it('warns of a public monitor without a page, and of a page without one', () => {
    assert.deepEqual(problemsOf(one({ public: true })), ['warning monitor.monitors.0.public: has no effect without a status page']);
    const monitors = [monitor()];
    assert.deepEqual(problemsOf({ monitor: { monitors, status_page: { address: ':8082' } } }), [
      'warning monitor.status_page: shows no monitor',
    ]);
  });
});
