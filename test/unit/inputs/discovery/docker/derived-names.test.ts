import assert from 'node:assert/strict';
import { test } from 'node:test';
import { derivedNames } from '../../../../../src/inputs/discovery/docker/derived-names.ts';

const composed = (project: string, service: string) => ({
  name: `${project}-${service}-1`,
  labels: { 'com.docker.compose.project': project, 'com.docker.compose.service': service },
});
const alone = (name: string, labels: Record<string, string> = {}) => ({ name, labels });

/** A star: with a reason. */
function names(all: readonly ReturnType<typeof alone>[], contested = new Set<string>()): string {
  const derived = derivedNames(all, { domain: 'test', isListed: (name) => name === 'as_listed.test', contested });
  return [...derived.values()].map(({ name, problem }) => `${name}${problem === undefined ? '' : '*'}`).join(' ');
}

test('replicas share the name of their service, and other containers have their own', () => {
  const all = [composed('blog', 'web'), composed('blog', 'web'), alone('db'), alone('shop-new', { 'opengslb-deployment-service': 'shop' })];
  assert.equal(names(all), 'web.test web.test db.test shop.test');
});

test('services of two projects get different names, and keep them when one stops', () => {
  const contested = new Set<string>();
  assert.equal(
    names([composed('blog', 'web'), composed('wiki', 'web'), alone('web')], contested),
    'web-blog.test* web-wiki.test* web.test',
  );
  assert.equal(names([composed('wiki', 'web')], contested), 'web-wiki.test*');
});

test('a name becomes a host name, unless it is listed or another container has the result', () => {
  assert.equal(names([alone('My_App_'), alone('as_listed'), alone('a.b')]), 'my-app.test as_listed.test a.b.test');
  assert.equal(names([alone('my_app'), alone('my-app')]), 'undefined* my-app.test');
});
