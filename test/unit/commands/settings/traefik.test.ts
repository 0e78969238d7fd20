/** Each row of the table of problems with settings for Traefik, and definitions that Traefik would reject. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { traefikProblems } from '../../../../src/commands/settings/traefik.ts';
import { configuration } from '../../../../src/events/settings/configuration.ts';
import { app, type configurationOf, oneDomain } from '../../../support/given.ts';

type Settings = NonNullable<NonNullable<Parameters<typeof configurationOf>[0]['publishers']>['traefik']>;
const other = 'other.example.com';
const tcp = { protocol: 'tcp' as const, entry_points: ['smtp'] };

const cases: readonly (readonly [string, Settings, readonly RegExp[]])[] = [
  ['valid settings', { services: { [app]: { middlewares: ['auth@file'] } } }, []],
  ['a missing middleware', { services: { [app]: { middlewares: ['auth'] } } }, [/^error: there is no middleware named auth$/]],
  [
    'a chain with a missing one',
    { services: { [app]: {} }, middlewares: { all: { chain: { middlewares: ['x'] } } } },
    [/^error: there is no middleware named x$/],
  ],
  ['TCP without entry points', { services: { [app]: { protocol: 'tcp' } } }, [/^error: required: a tcp service receives everything/]],
  [
    'TCP on a common entry point',
    { entry_points: ['smtp'], services: { [app]: tcp } },
    [/^error: smtp is also used by all other services$/],
  ],
  [
    'a reserved entry point in use',
    { reserved_entry_points: { smtp: other }, services: { [app]: tcp } },
    [/^error: smtp is also used by app/],
  ],
  ['a setting of another protocol', { services: { [app]: { ...tcp, scheme: 'https' } } }, [/^warning: ignored: its protocol is tcp$/]],
  ['an unknown domain', { services: { [app]: {}, [other]: {} } }, [/^warning: ignored: there is no name other\.example\.com$/]],
  ['no service at all', {}, [/^warning: no name is published for Traefik$/]],
];

describe('settings for Traefik', () => {
  for (const [what, traefik, expected] of cases) {
    test(`${what}: ${expected.length === 0 ? 'no problem' : 'reported'}`, () => {
      const problems = [...traefikProblems(oneDomain(['192.0.2.1'], {}, { publishers: { traefik } }))];
      assert.equal(problems.length, expected.length, JSON.stringify(problems));
      for (const [index, pattern] of expected.entries()) assert.match(`${problems[index]?.severity}: ${problems[index]?.message}`, pattern);
    });
  }

  for (const middleware of [
    {},
    { headers: {} },
    { headers: { customRequestHeaders: {} } },
    { unknown: { x: 1 } },
    { retry: { attempts: '3' } },
    { compress: {}, retry: { attempts: 3 } },
  ]) {
    test(`reject the middleware ${JSON.stringify(middleware)}, with which Traefik rejects the document`, () =>
      assert.equal(configuration.safeParse({ publishers: { traefik: { middlewares: { own: middleware } } } }).success, false));
  }
});
