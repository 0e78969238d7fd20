/** The lines of `status`, from the list of a node. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runSteps } from '../../../../../../src/base/steps.ts';
import { countLines, isLine, problemFields, problemsOfNodes } from '../../../../../../src/cli/client/problems/problems.ts';
import { problemText } from '../../../../../../src/cli/commands/inspect/status-all.ts';
import { encodeProblems } from '../../../../../../src/history/problems/problem-shapes.ts';
import { problemsOf } from '../../../../../../src/projections/situation/problem-list.ts';
import { a, at, b, c, checked, configurationOf, configured, failing, overridden, stateOf } from '../../../../../support/given.ts';
import { regionDrained } from '../../../../../support/traffic-moves.ts';

const names = Array.from({ length: 50 }, (_, index) => `n${10 + index}.example.com`);
const [lone, drained] = ['z.example.com', 'drained.example.com'];
const eu = names.map((service) => ({ service, address: a, port: 80 }));
const us = [...names, lone, drained].flatMap((service) => [b, c].map((address) => ({ service, address, port: 80 })));
const configuration = configurationOf({
  regions: [
    { name: 'eu', servers: eu },
    { name: 'us', servers: us },
  ],
  domains: [...names, lone, drained].map((name) => ({ name, regions: ['eu', 'us'] })),
});
const state = stateOf(
  at(1_000, ...configured(configuration)),
  at(2_000, ...[...eu, ...us].map(({ service, address }) => checked(address, 'ok', { service }))),
  at(
    3_000,
    ...names.flatMap((service) => failing(a, { service })),
    ...failing(b, { service: lone }),
    overridden(b, 'drain', { service: drained }),
  ),
);

function shown(servicesMax: number, words: object = {}, given = state) {
  const { lines, unlisted } = linesFor(servicesMax, words, given);
  return [...lines.map(({ subject, text, cause }) => `${cause ? '' : subject}|${text}`), unlisted];
}

const linesFor = (servicesMax: number, words: object = {}, given = state) => rendered(listOf('one', given, words, servicesMax));

const listOf = (endpoint: string, given = state, facts = {}, limit = 200) => ({
  endpoint,
  ...encodeProblems(runSteps(problemsOf(given, facts, limit))),
});

function rendered(view: ReturnType<typeof listOf>) {
  const lines = problemsOfNodes([view], isLine);
  const { problems, problem_counts: counts } = problemFields(problemsOfNodes([view]), [view]);
  const unlisted = countLines([], [view], 'critical', 'warning', 'notice');
  return { lines, unlisted, warnings: countLines(lines, [view], 'warning'), problems, counts };
}

const region = `|region eu is down (HTTP 500). 50 names now go to ${b} and ${c}. Visitors are served there, after a short interruption. Repair ${a}. Details: 50 servers fail on ${a} with "status 500", for ${names.slice(0, 3).join(', ')} and 47 more.`;

test('shows a lost region as one line, beside the problems of single names', () => {
  assert.deepEqual(shown(200), [
    region,
    `${lone}|192.0.2.2:80 is unhealthy: status 500`,
    `${drained}|192.0.2.2:80 is draining: because`,
    0,
  ]);
});

test('shows the cause of a name that the node did not list', () => {
  const [first, second, ...others] = shown(20);
  assert.deepEqual([first, ...others], [region, `${drained}|192.0.2.2:80 is draining: because`, 0]);
  assert.ok(String(second).startsWith(`|${b} fails for ${lone} (HTTP 500). ${lone} now goes to ${c}.`), String(second));
});

test('shows a webhook that fails', () => {
  const webhooks = [{ name: 'chat', waiting: 1, error: 'connection refused' }];
  assert.ok(shown(200, { webhooks }).includes('webhook chat|fails: connection refused'));
});

test('neither shows nor counts names that only repeat the drain of a region', () => {
  const last = names.at(-1) as string;
  for (const overMs of [0, 600_000]) {
    const given = stateOf(
      at(1_000, ...configured(configuration)),
      at(2_000, ...[...eu, ...us].map(({ service, address }) => checked(address, 'ok', { service }))),
      at(3_000, regionDrained('eu', { overMs, startedAt: 3_000 }), overridden(b, 'drain', { service: last })),
    );
    for (const servicesMax of [200, 20]) {
      const [line, ...others] = shown(servicesMax, {}, given);
      assert.ok(String(line).startsWith(`${last}|192.0.2.2:80 is draining: because; `), String(line));
      assert.deepEqual(others, [0]);
    }
  }
});

test('counts a cause as one warning, however many of its names are listed', () => {
  assert.deepEqual([linesFor(200).warnings, linesFor(10).warnings], [2, 2]);
});

test('shows why the only servers of a name fail after their region was drained', () => {
  const given = stateOf(
    at(1_000, ...configured(configuration)),
    at(2_000, ...[...eu, ...us].map(({ service, address }) => checked(address, 'ok', { service }))),
    at(3_000, ...us.flatMap(({ service, address }) => (service === drained ? [] : failing(address, { service })))),
    at(9_000, regionDrained('us', { startedAt: 9_000 })),
  );
  const why = /^\|.* z\.example\.com has no working server left\. .*1 server fails on (\S+) with "status 500"\.$/;
  assert.deepEqual(
    shown(200, {}, given).flatMap((line) => why.exec(String(line))?.[1] ?? []),
    [b, c],
  );
});

test('counts all problems if the lists end before the services do', () => {
  const many = Array.from({ length: 450 }, (_, index) => `m${100 + index}.example.com`);
  const on = (address: string) => many.map((service) => ({ service, address, port: 80 }));
  const regions = [
    { name: 'eu', servers: on(a).slice(0, 230) },
    { name: 'us', servers: [...on(b), ...on(c)] },
  ];
  const given = stateOf(
    at(1_000, ...configured(configurationOf({ regions, domains: many.map((name) => ({ name, regions: ['eu', 'us'] })) }))),
    at(2_000, ...[...on(a).slice(0, 230), ...on(b), ...on(c)].map(({ service, address }) => checked(address, 'ok', { service }))),
    at(
      3_000,
      ...many.slice(0, 230).flatMap((service) => failing(a, { service })),
      ...many.slice(230).map((service) => overridden(c, 'drain', { service })),
    ),
  );
  const { problems, counts, unlisted } = linesFor(200, {}, given);
  assert.deepEqual([problems.length, counts, unlisted], [400, { critical: 0, warning: 230, notice: 220 }, 20]);
});

test('counts the problems that a node does not list', () => {
  const webhooks = Array.from({ length: 205 }, (_, index) => ({ name: `w${index}`, error: 'refused' }));
  const { counts, unlisted, warnings } = rendered(listOf('one', state, { webhooks }));
  assert.deepEqual([counts.warning, warnings, unlisted], [51 + 205, 2 + 205, 5]);
});

test('the lines of all nodes have the first ones of each, and name the nodes that share them', () => {
  const failing = (prefix: string) => Array.from({ length: 12 }, (_, index) => ({ name: `${prefix}${index}`, error: 'refused' }));
  const text = problemText([listOf('one', state, { webhooks: failing('a') }), listOf('two', state, { webhooks: failing('b') })], [], {});
  assert.match(
    text,
    /z\.example\.com: [^\n(]*\n.*webhook a7: [^\n]*\(reported only by one\).*webhook b7: [^\n]*\(reported only by two\).*\n9 more problems/s,
  );
  assert.doesNotMatch(text, /webhook a8/);
});

test('counts a critical cause once, as it is listed, and not each of its services', () => {
  const servers = names.map((service) => ({ service, address: a }));
  const file = configurationOf({ regions: [{ name: 'eu', servers }], domains: names.map((name) => ({ name, regions: ['eu'] })) });
  const view = listOf('one', stateOf(at(1_000, ...configured(file)), at(2_000, ...names.flatMap((service) => failing(a, { service })))));
  const { lines, counts } = rendered(view);
  assert.deepEqual([counts.critical, lines.length, countLines(lines, [view], 'critical')], [50, 1, 1]);
});
