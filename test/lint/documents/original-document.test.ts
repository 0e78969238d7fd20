/**
 * The manual lists exactly those routes and metrics of the original OpenGSLB that are missing. Other tests compare the pinned routes and
 * docs/metrics.md with running nodes.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { readMetricDefinitions } from '../../../scripts/monitoring/metric-definitions.ts';

const read = (path: string) => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');
const original = read('test/fixtures/original-interface.txt').trimEnd().split('\n').slice(1);
const isRoute = (name: string) => name.includes(' ');

/** The names in one column of the table below the heading. */
function listed(heading: string, column: number): string[] {
  const section = read('docs/reference/original.md').split(`### ${heading}\n`)[1]!.split('\n#')[0]!;
  return section.split('\n').flatMap((row) => Array.from(row.split('|')[column]?.matchAll(/`(.*?)`/g) ?? [], ([, name]) => name!));
}

const withoutNames = (route: string) => route.replaceAll(/\{.*?\}/g, '{}');
const routes = Array.from(read('test/fixtures/pinned/overwatch.txt').matchAll(/^\/api\/v1(\S*) (\w+)/gm), ([, path, method]) =>
  withoutNames(`${method!.toUpperCase()} ${path}`),
);
const hasRoute = (route: string) => routes.includes(withoutNames(route));
const metrics = readMetricDefinitions();
const hasMetric = (name: string) => metrics.has(`opengslb_${name}`);

test('lists the missing routes, and replacements that exist', () => {
  assert.deepEqual(listed('Missing routes', 1).sort(), original.filter((name) => isRoute(name) && !hasRoute(name)).sort());
  assert.deepEqual(
    listed('Missing routes', 3).filter((name) => /^[A-Z]+ /.test(name) && !hasRoute(name)),
    [],
  );
});

test('lists the missing metrics, and replacements that exist', () => {
  assert.deepEqual(listed('Missing metrics', 1).sort(), original.filter((name) => !isRoute(name) && !hasMetric(name)).sort());
  assert.deepEqual(
    listed('Missing metrics', 3).filter((name) => !isRoute(name) && !hasMetric(name)),
    [],
  );
});
