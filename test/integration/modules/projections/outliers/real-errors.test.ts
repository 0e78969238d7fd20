/** From the requests of clients, through the window of each agent and the reports on the overwatch, to the answer. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runSteps } from '../../../../../src/base/steps.ts';
import { presentErrorsText } from '../../../../../src/projections/explain/outliers.ts';
import { problemsOf } from '../../../../../src/projections/situation/problem-list.ts';
import { a, app, b, cleared, overridden } from '../../../../support/given.ts';
import { detecting, illName } from '../../../../support/ill-servers.ts';
import { requestsCounted } from '../../../../support/request-counts.ts';
import { situationIn } from '../../../../support/situations.ts';
import { site } from '../../../../unit/projections/outliers/site.ts';

for (const algorithm of ['failover', 'round-robin'])
  for (const [share, goal] of [
    [1, 0.15],
    [0.2, 0.25],
  ])
    test(`clients of a ${algorithm} name leave a server that fails ${share} of its requests`, () => {
      const { run, answers, answered, comparison } = site({ algorithm });
      const lost = run(600, { [a]: share });
      assert.ok(lost < (goal * 3_000 * share) / (algorithm === 'failover' ? 1 : 2), `${lost} requests were lost`);
      run(900);
      assert.deepEqual([String(answered()), comparison()?.errors], [answers[0], undefined]);
    });

test('the evidence names both servers, and nothing else is reported', () => {
  const { run, problems } = site({ algorithm: 'round-robin' });
  run(20, { [a]: 1 });
  const [{ code, text }, ...others] = problems();
  assert.deepEqual([code, others], ['server-errors', []]);
  assert.match(
    text,
    /\d+ % of \d+ requests failed in 20 seconds, in 10 of 10 networks; on 192.0.2.2, 0 of \d+ failed; it is held as an outlier until/,
  );
});

test('scanners, restarts and 1 % of errors record nothing', () => {
  const { run, events } = site();
  for (let round = 0; round < 20; round += 1) {
    run(88, { [a]: 0.01 }, { scanners: 1 });
    run(3, { [a]: 1 }, { scanners: 1 });
  }
  run(60);
  run(300, {}, { scanners: 4 });
  assert.deepEqual(events, []);
});

for (const share of [1, 0.2]) {
  test(`clients move once and back if ${share} of the requests fail on both servers`, () => {
    const { run, answers, problems } = site();
    run(1_800, { [a]: share, [b]: share });
    const [{ severity, text }, ...others] = problems();
    assert.deepEqual([severity, others], [share === 1 ? 'critical' : 'warning', []]);
    assert.match(text, /not moved, because other servers fail too/);
    run(300);
    assert.deepEqual([answers, problems()], [[a, b, a], []]);
    run(60, { [a]: 1 });
    assert.equal(answers.at(-1), b);
  });

  test(`nothing moves if ${share} of the requests fail on all servers that share the clients`, () => {
    const { run, answers } = site({ algorithm: 'round-robin' });
    run(600, { [a]: share, [b]: share });
    run(300);
    assert.equal(answers.length, 1);
  });
}

test('a quiet site needs minutes', () => {
  const { run, answers } = site({ perSecond: 0.1 });
  run(30, { [a]: 1 });
  assert.deepEqual(answers, [a]);
  run(150, { [a]: 1 });
  assert.deepEqual(answers, [a, b]);
});

test('an outage that the checks see begins no hold', () => {
  const { run, answers, events } = site();
  run(40, { [a]: 1 }, { checks: { [a]: 'x' } });
  run(30);
  assert.deepEqual([answers, events], [[a, b, a], []]);
});

test('a short drain ends the hold, and the old errors begin no other', () => {
  const { run, record, answered, problems } = site();
  run(20, { [a]: 1 });
  record(overridden(a, 'drain'));
  run(2, { [a]: 1 });
  record(cleared(a));
  for (let step = 0; step < 30; step += 1) {
    run(2);
    assert.deepEqual(problems(), []);
  }
  assert.deepEqual(answered(), [a]);
});

for (const isSilent of [false, true])
  test(`after a repair, only new errors begin a hold${isSilent ? ', also if the old ones are reported later' : ''}`, () => {
    const { state, run, record, answered, problems } = site();
    run(20, { [a]: 1 }, { isSilent });
    if (!isSilent) assert.match(problems()[0].remedy, /After the repair, .* "opengslb failover app\.example\.com --to 192\.0\.2\.1"/);
    record({ type: 'hold.ended', data: { service: app, address: a, repairedAt: state.at } });
    for (let step = 0; step < 30; step += 1) {
      run(2);
      assert.deepEqual([answered(), problems()], [[a], []]);
    }
    run(20, { [a]: 1 });
    assert.deepEqual(answered(), [b]);
  });

test('a hold ends by time while the agents are silent', () => {
  const { run, answers } = site();
  run(20, { [a]: 1 });
  run(170, { [a]: 1 }, { isSilent: true });
  assert.deepEqual(answers, [a, b]);
  run(300, { [a]: 1 }, { isSilent: true });
  assert.deepEqual(answers, [a, b, a]);
});

for (const [options, reason] of [
  [{ isProxied: true }, 'its log shows only a proxy'],
  [{ settings: detecting({ outlier_detection: false }) }, 'outlier_detection is off'],
])
  test(`errors are only reported if ${reason}`, () => {
    const { run, answers, problems, comparison } = site(options);
    run(90, { [a]: 1 });
    assert.deepEqual([answers, problems().map(({ text }) => text.split('because ')[1])], [[a], [reason]]);
    run(300);
    assert.deepEqual([problems(), comparison()], [[], undefined]);
  });

test('the end of a hold is no recovery until the server has served clients well', () => {
  const { run, problems, answers } = site();
  run(40, { [a]: 0.2 });
  for (let step = 0; step < 200; step += 1) {
    assert.ok(problems().some(({ code }) => code === 'server-errors'));
    run(2, { [a]: 0.2 });
  }
  assert.deepEqual(answers, [a, b, a, b]);
  run(300);
  assert.deepEqual([answers.at(-1), problems()], [a, []]);
});

test('errors stay critical while their share scatters around a half, and become a warning well below it', () => {
  const { run, problems } = site();
  const severitiesAt = (share: number, seconds: number) => {
    run(seconds, { [a]: share, [b]: share });
    return problems().map(({ severity }) => severity);
  };
  assert.deepEqual([severitiesAt(0.7, 180), severitiesAt(0.4, 40), severitiesAt(0.15, 60)], [['critical'], ['critical'], ['warning']]);
});

test('errors stay a problem while the agent is silent, and explain shows them', () => {
  const { run, problems, state } = site();
  run(120, { [a]: 1, [b]: 1 });
  run(120, { [a]: 1, [b]: 1 }, { isSilent: true });
  assert.deepEqual(
    problems().map(({ severity }) => severity),
    ['critical'],
  );
  assert.match(presentErrorsText(state, app, a), /^in its access log, 100 % of \d+ requests failed .*; on 192.0.2.2, /);
});

test('the two addresses of a host are one problem, and a drain of one ends both holds', () => {
  const [a6, b6] = ['2001:db8::1', '2001:db8::2'];
  const { state, record, play, held } = illName([a, a6, b, b6]);
  const problems = () => runSteps(problemsOf(state, {}, 9)).problems.filter(({ code }) => /^server-(errors|outlier)/.test(code));
  record(requestsCounted({ [a]: 90, [a6]: 90, [b]: 0, [b6]: 0 }));
  play(1);
  assert.deepEqual([held(), problems().map(({ clients }) => clients)], [[a, a6], ['moved']]);
  record(overridden(a, 'drain'), cleared(a));
  play(2);
  record(requestsCounted({ [a]: 90, [a6]: 90 }));
  play(1);
  assert.deepEqual([held(), problems()], [[], []]);
});

test('a manual primary keeps its clients, and its problem and hold end when it serves them well', () => {
  const { run, problems, answers, held } = site({ domain: { failback: 'manual' } });
  run(40, { [a]: 1 });
  assert.match(problems()[0].text, /not moved, because only an outage or a person moves the primary/);
  run(130);
  assert.deepEqual([answers, held(), problems()], [[a], [], []]);
});

test('a crawler is reported, and moves nothing', () => {
  const { run, answers, problems } = site();
  run(60, {}, { crawler: 1 });
  const [{ code, clients, text }, ...others] = problems();
  assert.deepEqual([answers, code, clients, others], [[a], 'server-errors', 'unaffected', []]);
  assert.match(text, /like a crawler/);
  run(20, { [a]: 1 }, { crawler: 1 });
  assert.deepEqual(answers, [a, b]);
});

for (const [outcome, answered, words] of [
  ['given-up', b, /hung until the visitor gave up.*is held/],
  ['unavailable', a, /got 503.*not moved, because a rate limit or a maintenance page/],
])
  test(`pages with the outcome ${outcome} are reported, and ${answered} is answered`, () => {
    const { run, answers, problems } = site();
    run(40, { [a]: 1 }, { outcomes: { [a]: outcome } });
    assert.equal(answers.at(-1), answered);
    assert.match(problems()[0].text, words);
    assert.equal(problems()[0].title.includes('hang'), outcome === 'given-up');
    run(420);
    assert.deepEqual([answers.at(-1), problems()], [a, []]);
  });

test('the errors of a filtered log are reported without a share, and move nothing', () => {
  const { run, answers, problems } = site({ filtered: [a] });
  run(300, { [a]: 0.2 });
  const [{ severity, text }] = problems();
  assert.deepEqual([answers, severity], [[a], 'warning']);
  assert.match(text, /^\d+ requests failed .* its log has never shown a success/);
});

test('a hold for hanging pages lasts until its time', () => {
  const { run, answers } = site();
  run(190, { [a]: 1 }, { outcomes: { [a]: 'given-up' } });
  assert.deepEqual(answers, [a, b]);
});

test('pages with 503 are a problem of their own, whose drain concerns one name', () => {
  const { run, problems, state } = site();
  run(40, { [a]: 1 }, { outcomes: { [a]: 'unavailable' } });
  const [{ subject, remedy }] = problems();
  assert.deepEqual([subject, situationIn(state).findings[0].topic], [`pages of ${a}`, `pages of ${a}`]);
  assert.match(remedy, /"opengslb drain 192.0.2.1 --service app.example.com --reason errors"/);
  assert.match(presentErrorsText(state, app, a), /that moves no clients, because a rate limit/);
});
