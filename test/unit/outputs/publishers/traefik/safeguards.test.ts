import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withSafeguards } from '../../../../../src/outputs/publishers/traefik/safeguards.ts';

const router = { rule: 'Host(`app.example.com`)', service: 'app', middlewares: ['auth@file'] };
const document = { http: { routers: { app: router } }, tcp: { routers: { db: { service: 'db' } } } };

test('repeats requests after the other middlewares of each HTTP router', () => {
  assert.deepEqual(withSafeguards(document, {}), document);
  assert.deepEqual(withSafeguards({}, { attempts: 3 }), {});
  assert.deepEqual(withSafeguards(document, { attempts: 3 }), {
    ...document,
    http: {
      middlewares: { 'opengslb:retry': { retry: { attempts: 3 } } },
      routers: { app: { ...router, middlewares: ['auth@file', 'opengslb:retry'] } },
    },
  });
});

test('has the path for readiness also without services', () =>
  assert.deepEqual(withSafeguards({}, { ready_path: '/ready' }), {
    http: { routers: { 'opengslb:ready': { priority: 2_000_000_000, rule: 'Path(`/ready`)', service: 'ping@internal' } } },
  }));
