/** How servers are named: one row for each row of the table in `dns-names.ts`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { dnsNameProblems } from '../../../../src/commands/settings/dns-names.ts';
import type { HealthCheck } from '../../../../src/events/settings/health-check.ts';
import { app, configurationOf } from '../../../support/given.ts';

const dns = {
  zones: [
    {
      name: 'example.com',
      records: [
        { name: 'www', type: 'CNAME', target: app },
        { name: 'alias', type: 'CNAME', target: 'www.example.com' },
        { name: 'circle', type: 'CNAME', target: 'circle.example.com' },
        { name: 'cdn', type: 'CNAME', target: 'balancer.example.net' },
        { name: 'origin', type: 'A', address: '192.0.2.1' },
        { name: 'origin.shops', type: 'A', address: '192.0.2.1' },
      ],
    },
  ],
} as const;
const domains = [app, '*.shops.example.com'].map((name) => ({ name, regions: ['eu'] }));
const problemsOf = (server: { readonly address?: string; readonly dns_name?: string }) => {
  const regions = [{ name: 'eu', servers: [{ service: app, ...server }] }];
  const { zones } = structuredClone(dns) as never as { zones: [] };
  return [...dnsNameProblems(configurationOf({ regions, domains, dns: { zones } }))].map(({ message }) => message);
};

const loop = (name: string, domain: string) =>
  `this node answers ${name} with the servers of ${domain}, so its own answers would be servers`;
for (const [what, server, expected] of [
  ['an address', { address: '192.0.2.1' }, []],
  ['a name elsewhere', { dns_name: 'balancer.example.net' }, []],
  ['neither', {}, ['the server has neither address nor dns_name']],
  ['both', { address: '192.0.2.1', dns_name: 'balancer.example.net' }, ['the server also has an address']],
  ['a domain of this node', { dns_name: 'APP.example.com.' }, [loop(app, app)]],
  ['a name below a wildcard domain', { dns_name: 'a.b.shops.example.com' }, [loop('a.b.shops.example.com', '*.shops.example.com')]],
  ['a CNAME to a domain', { dns_name: 'alias.example.com' }, [loop('alias.example.com', app)]],
  ['a CNAME to itself', { dns_name: 'circle.example.com' }, []],
  ['a CNAME to a name elsewhere', { dns_name: 'cdn.example.com' }, []],
  ['a static record of this node', { dns_name: 'origin.example.com' }, []],
  ['a static record below a wildcard domain', { dns_name: 'origin.shops.example.com' }, []],
] as const) {
  test(`a server with ${what} has ${expected.length === 0 ? 'no problem' : 'a problem'}`, () =>
    assert.deepEqual(problemsOf(server), expected));
}

test('warns once for each region that withholds the secrets of health checks', () => {
  const servers = ['one.example.net', 'two.example.net'].map((dns_name) => ({ service: app, dns_name }));
  const pathsWith = (health_check: HealthCheck) => {
    const regions = [{ name: 'eu', servers, health_check: { headers: { Authorization: 'x' }, ...health_check } }];
    return [...dnsNameProblems(configurationOf({ regions, domains }))].map(({ path }) => path.join('.'));
  };
  assert.deepEqual(pathsWith({}), ['regions.0.servers.0.dns_name']);
  assert.deepEqual(pathsWith({ type: 'https' }), []);
});
