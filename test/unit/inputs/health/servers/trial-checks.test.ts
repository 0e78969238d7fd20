/** The checks of a trial, as the check functions receive them. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { createTrialChecks } from '../../../../../src/inputs/health/servers/trial-checks.ts';
import { machine } from '../../../../../src/platform/host/machine.ts';
import { allServers } from '../../../../../src/projections/servers/registry.ts';
import { a, app, at, b, configurationOf, configured, registered, stateOf } from '../../../../support/given.ts';

const passed = { ok: true, error: null, status: 200, totalUs: 1 };
const failed = (error, more = {}) => ({ ok: false, error, status: null, totalUs: 1, ...more });
const digest = 'hmac-sha256:1';
const hanging = (_target, signal) => new Promise((resolve) => signal.addEventListener('abort', () => resolve(failed('cancelled'))));

/** Tries the listed server `a`, and these further ones. */
function trial(health_check, http, others = [], signal = new AbortController().signal) {
  const regions = [{ name: 'eu', health_check, servers: [{ service: app, address: a }] }];
  const state = stateOf(at(0, ...configured(configurationOf({ regions, domains: [{ name: app, regions: ['eu'] }] })), ...others));
  const sample = allServers(state.registry).map((server) => ({ server, request: `${server.address}:${server.port}` }));
  return createTrialChecks(machine, { current: new Map([[digest, 'secret']]) }, () => http)(state.configuration, sample, signal);
}

it('sends secrets to listed servers only', async () => {
  const sent = {};
  const check = async ({ address, headers }) => (sent[address] = headers) && passed;
  assert.deepEqual([...(await trial({ headers: { authorization: digest } }, check, [registered(b)])).values()], [null, null]);
  assert.deepEqual(sent, { [a]: { authorization: 'secret' }, [b]: {} });
});

it('names the path of a failure without its parameters and secrets', async () => {
  const results = await trial({ path: '/helth/6f1c09e2b7d4?key=1' }, async () => failed('status 404, expected 200-299', { status: 404 }));
  assert.deepEqual([...results.values()], ['status 404 for /helth/***, expected 200-299']);
});

it('shortens a long timeout, and says so', async () => {
  const results = await trial({ interval: '2h', timeout: '1h' }, async ({ timeoutMs }) =>
    failed(`no answer within ${timeoutMs / 1000}s (connect)`),
  );
  assert.deepEqual([...results.values()], ['no answer within 5s (connect), the longest wait of a trial']);
});

it('repeats a failure during a stall twice, and has no result without a resource', async () => {
  let calls = 0;
  assert.deepEqual([...(await trial({ host: app }, async () => failed(`late ${++calls}`, { isStalled: true }))).values()], ['late 3']);
  assert.equal((await trial({}, async () => failed('this machine has too many open files'))).size, 0);
});

it('runs 128 checks at a time, and cancels all at its deadline', async (test) => {
  test.mock.timers.enable({ apis: ['setTimeout'] });
  const signals = [];
  const others = Array.from({ length: 200 }, (_, index) => registered(b, { port: index + 1 }));
  const results = trial({ timeout: '2s', host: 'none' }, (target, signal) => signals.push(signal) && hanging(target, signal), others);
  test.mock.timers.tick(2_000);
  test.mock.timers.tick(399);
  await new Promise(setImmediate);
  assert.deepEqual([signals.length, signals.some(({ aborted }) => aborted)], [128, false]);
  test.mock.timers.tick(1);
  assert.equal((await results).size, 0);
  await new Promise(setImmediate);
  assert.deepEqual([signals.length, signals.every(({ aborted }) => aborted)], [128, true]);
});

it('waits for the repetition of a stalled check, if no check waits for another', async (test) => {
  test.mock.timers.enable({ apis: ['setTimeout'] });
  const outcomes = [failed('no answer within 4s', { isStalled: true }), passed];
  const results = trial({ timeout: '4s', host: app }, () => new Promise((resolve) => setTimeout(resolve, 3_500, outcomes.shift())));
  for (let step = 0; step < 14; step++) {
    test.mock.timers.tick(500);
    await new Promise(setImmediate);
  }
  assert.deepEqual([...(await results).values()], [null]);
});

it('ends with its signal', async (test) => {
  test.mock.timers.enable({ apis: ['setTimeout'] });
  const abort = new AbortController();
  const results = trial({}, hanging, [], abort.signal);
  abort.abort();
  assert.equal((await results).size, 0);
});

it('only connects while the value of a shared header has not arrived', async () => {
  const sent = [];
  await trial(
    { headers: { 'X-Monitor': `shared-secret:${'1'.repeat(64)}` } },
    async ({ type, headers }) => sent.push([type, headers]) && passed,
  );
  assert.deepEqual(sent, [['tcp', {}]]);
});
