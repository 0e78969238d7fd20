/** The sample of a change with more new checks than a trial runs, and the findings about the others. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { trialOf, trialSample } from '../../../../src/commands/trial/trial.ts';

/** `groups`: of its servers. */
function name(service, groups, { isEndangered = true, before = 'healthy' } = {}) {
  const server = { service, region: 'eu', address: '192.0.2.1', port: 80 };
  return { service, isEndangered, checks: groups.map((group, index) => ({ server, group, before, request: `${service} ${index}` })) };
}
const many = (count, make) => Array.from({ length: count }, (_, index) => make(`n${index}`));
const sampled = (names) => trialSample({ names }).map(({ server }) => server.service);

/** The finding about the last check. */
function lastFinding(names, errorOf) {
  const { findingOf } = trialOf({ names }, new Map(trialSample({ names }).map((check) => [check.request, errorOf(check)])));
  return findingOf(names.at(-1).checks.at(-1));
}

it('samples whole names: first one for each check, then the endangered ones', () => {
  const safe = many(600, (service) => name(service, ['a', 'a'], { isEndangered: false }));
  const endangered = many(20, (service) => name(`e${service}`, ['a', 'a']));
  const sample = sampled([...safe, ...endangered, name('rare', ['a', 'b'], { isEndangered: false })]);
  assert.equal(sample.length, 1_000);
  assert.deepEqual(sample.slice(0, 6), ['en0', 'en0', 'rare', 'rare', 'en1', 'en1']);
  assert.equal(sample.indexOf('n0'), 42);
});

it('takes 8 servers of a large name, from all its checks, before those of the next name', () => {
  const sample = trialSample({ names: [name('large', [...many(2_000, () => 'a'), 'b']), name('next', ['a'])] });
  assert.deepEqual([sample[1].group, sample[8].server.service, sample.length], ['b', 'next', 1_000]);
});

it('lets the untried servers of a name fail if all others did', () => {
  const names = [
    name(
      'large',
      many(1_010, () => 'a'),
      { before: 'other' },
    ),
  ];
  assert.equal(
    lastFinding(names, () => 'status 404'),
    'fails',
  );
  assert.equal(
    lastFinding(names, ({ request }) => (request === 'large 5' ? null : 'status 404')),
    'untried',
  );
});

it('lets an untried name fail if its check failed on all healthy servers that were tried', () => {
  const names = (before) => many(1_010, (service) => name(service, ['a'], { before }));
  assert.equal(
    lastFinding(names('healthy'), () => 'status 404'),
    'fails',
  );
  assert.equal(
    lastFinding(names('healthy'), ({ request }) => (request === 'n5 0' ? null : 'status 404')),
    'untried',
  );
  assert.equal(
    lastFinding(names('new'), () => 'connection refused'),
    'untried',
  );
});

it('reports the servers that were not tried', () => {
  const { report } = trialOf({ names: [name('app', ['a', 'a', 'a'])] }, new Map([['app 0', null]]));
  assert.equal(report[0].summary, 'eu: 1 of 1 server passes the new check; not tried because this overwatch was too busy: 2 servers');
});
