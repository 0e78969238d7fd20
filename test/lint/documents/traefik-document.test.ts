/** `docs/traefik.md`: its configurations are valid. Traefik's own configuration is tested with a real one. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { parse } from 'yaml';
import { configurationProblems } from '../../../src/commands/settings/validate.ts';
import { at, configurationOf, configured, stateOf } from '../../support/given.ts';
import { traefikDocument } from '../../support/traefik-document.ts';

const text = readFileSync('docs/traefik.md', 'utf8');
const [main, , services] = [...text.matchAll(/^```yaml\n(.*?)^```$/gms)].map(([, block]) => parse(block ?? ''));

test('the first configuration publishes the service behind the wildcard', () => {
  const configuration = configurationOf(main);
  assert.deepEqual(
    configurationProblems(configuration).filter(({ path }) => path[0] === 'publishers'),
    [],
  );
  const state = stateOf(at(0, ...configured(configuration)));
  const document = traefikDocument(state, configuration.publishers.traefik!);
  assert.deepEqual(Object.keys(document.http?.routers ?? {}), ['app.example.com']);
});

test('the settings of single services are valid with their domains', () => {
  const names = Object.keys(services.publishers.traefik.services);
  const configuration = configurationOf({ ...services, domains: names.map((name) => ({ name, regions: ['eu'] })) });
  assert.deepEqual(
    configurationProblems(configuration).filter(({ path }) => path[0] === 'publishers'),
    [],
  );
});
