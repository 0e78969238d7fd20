/** Whether visitors return, from their requests on two hosts. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { outlierPrimaryWarnings, outlierWarnings } from '../../../../../src/commands/servers/outlier-warnings.ts';
import { presentErrorsText } from '../../../../../src/projections/explain/outliers.ts';
import { a, app, b, overridden } from '../../../../support/given.ts';
import { site } from '../../../../unit/projections/outliers/site.ts';

const maintenance = { outcomes: { [b]: 'unavailable' } };
const codesOf = (problems) => problems().map(({ code }) => code);

for (const [outcome, options] of [['unavailable'], ['given-up'], ['other'], ['error'], ['unavailable', { filtered: [b] }]])
  test(`visitors return from a ${options ? 'filtered ' : ''}standby that gives them "${outcome}", although the crawler goes on`, () => {
    const { run, answers, problems, state } = site(options);
    const lost = run(150, { [b]: 1 }, { crawler: 0.8, outcomes: { [b]: outcome } });
    assert.deepEqual(answers, [a, b, a]);
    assert.ok(lost <= 45 * 5, `${lost} requests were lost`);
    const { subject, clients, text } = problems().find(({ code }) => code === 'standby-worse');
    assert.deepEqual([subject, clients], [`server ${b}`, 'unprotected']);
    assert.match(text, /returned until .*, because 0 % of their requests succeeded on 192.0.2.2, and \d+ % on 192.0.2.1/);
    assert.match(presentErrorsText(state, app, a), /visitors have returned to it until/);
    run(300);
    assert.deepEqual([answers, problems()], [[a, b, a], []]);
  });

test('the standby is avoided for six minutes, and then for twelve', () => {
  const { run, answers, comparison } = site();
  const stays = new Set();
  for (let step = 0; step < 70; step += 1) {
    run(10, { [a]: 0.3, [b]: 1 }, maintenance);
    const { returnedAt, staysUntil } = comparison()?.moves?.[0] ?? {};
    if (staysUntil) stays.add(staysUntil - returnedAt);
  }
  assert.deepEqual(answers, [a, b, a, b, a]);
  assert.deepEqual([...stays], [360_000, 720_000]);
});

test('visitors leave again at once if the primary becomes worse', () => {
  const { run, answers } = site();
  run(70, { [b]: 1 }, { crawler: 0.8, ...maintenance });
  run(40, { [a]: 1 });
  assert.deepEqual(answers, [a, b, a, b]);
});

test('an outage moves visitors to the avoided standby, and is not taken back', () => {
  const { run, answers, problems } = site();
  run(70, { [b]: 1 }, { crawler: 0.8, ...maintenance });
  run(120, { [a]: 1, [b]: 1 }, { checks: { [a]: 'x' }, ...maintenance });
  assert.deepEqual([answers, codesOf(problems).includes('standby-worse')], [[a, b, a, b], false]);
});

test('a drain is not taken back', () => {
  const { run, record, answers, comparison } = site();
  record(overridden(a, 'drain'));
  run(120, { [b]: 1 }, maintenance);
  assert.deepEqual([answers, comparison().moves], [[a, b], undefined]);
});

for (const outcome of ['unavailable', 'error']) {
  test(`visitors stay on a standby that gives "${outcome}" while its caches are cold`, () => {
    const { run, answers } = site();
    while (answers.length === 1) run(1, { [a]: 0.4 });
    run(25, { [a]: 0.4, [b]: 0.9 }, { outcomes: { [b]: outcome } });
    run(120, { [a]: 0.4 });
    assert.deepEqual(answers, [a, b]);
  });

  test(`visitors prefer a standby that gives half of them "${outcome}" to a primary without pages`, () => {
    const { run, answers, problems } = site();
    run(300, { [a]: 1, [b]: 0.5 }, { outcomes: { [b]: outcome } });
    assert.deepEqual([answers, codesOf(problems).includes('standby-worse')], [[a, b, a, b], false]);
  });
}

test('networks without a success on either server have no vote', () => {
  const { run, answers } = site();
  while (answers.length === 1) run(1, { [a]: 0.2 });
  run(170, { [a]: 0.2 }, { crawler: 1, crawled: b });
  assert.deepEqual(answers, [a, b]);
});

function restartTwice(run, address) {
  for (const seconds of [30, 60]) {
    run(20, { [address]: 1 }, { checks: { [address]: 'x' } });
    run(seconds);
  }
}

test('the ordinary 404 of a site do not make the standby worse than the checks of the primary', () => {
  const { run, answers, held } = site({ missing: 0.5 });
  restartTwice(run, a);
  run(100);
  assert.deepEqual([held(), answers.at(-1)], [[a], b]);
});

test('a held standby has lost no visitors that could return', () => {
  const { run, held, comparison } = site();
  restartTwice(run, b);
  run(60, { [a]: 1 }, { outcomes: { [a]: 'unavailable' } });
  assert.deepEqual([held(), comparison().moves], [[b], undefined]);
});

test('visitors return to a primary that its checks have made an outlier', () => {
  const { run, answers, held } = site();
  restartTwice(run, a);
  assert.deepEqual([held(), answers.at(-1)], [[a], b]);
  run(40, { [b]: 1 }, maintenance);
  assert.deepEqual([held(), answers.at(-1)], [[], a]);
});

test('a hold of a peer does not reverse a return', () => {
  const { run, record, pass, answered, comparison } = site({
    settings: { overwatch: { validation: { outlier_detection: true } } },
  });
  run(25, { [b]: 1 }, { crawler: 0.8, ...maintenance });
  const [{ causes: _causes, ...hold }] = comparison().outliers;
  run(45, { [b]: 1 }, maintenance);
  record({ type: 'outliers.adopted', data: { service: app, peer: 'web2', outliers: [hold] } });
  assert.deepEqual(answered(), [a]);
  pass(1_000);
  assert.deepEqual(answered(), [a]);
});

test('nothing takes a move back if the standby has an older agent, and the problem says so', () => {
  const { run, answers, problems } = site({ older: [b] });
  run(120, { [b]: 1 }, { crawler: 0.8, ...maintenance });
  assert.deepEqual(answers, [a, b]);
  assert.match(problems()[0].text, /would not return early if 192.0.2.2 were worse/);
});

test('the maintenance page of the standby is no common cause while visitors are about to return', () => {
  const { run, answers, problems } = site();
  while (answers.length < 3) {
    run(1, { [a]: 0.3, [b]: 1 }, maintenance);
    assert.doesNotMatch(JSON.stringify(problems()), /other servers fail too/);
  }
});

test('a drain and a shift warn if they send visitors to the worse standby', () => {
  const { run, record, state } = site();
  run(70, { [b]: 1 }, { crawler: 0.8, ...maintenance });
  const shiftTo = (name) =>
    outlierPrimaryWarnings([{ type: 'shift.started', data: { service: app, to: { kind: 'address', name } } }], state);
  const { position } = state;
  record(overridden(a, 'drain'));
  const warning = `${app} now relies on servers that fail in part: ${b}`;
  assert.deepEqual(
    [...shiftTo(a), ...shiftTo(b), ...outlierWarnings(state, position)].map(({ message }) => message),
    [warning, warning],
  );
});
