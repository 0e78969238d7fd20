/** Two hosts that each run an overwatch answer what clients can reach, although the check of the own host passes neither firewall nor uplink. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { assertLeaves, responsesOf, watchStatus } from './observations.ts';
import { joinDuringHold, lostRequests, play, primary, service, standby, unseenFailures } from './shared-hosts.ts';

async function assertLosesFewer(name: string, options?: object) {
  const incident = unseenFailures[name];
  const report = await play(incident, options);
  assert.deepEqual(report.violations, []);
  for (const guarantee of incident.guarantees) assert(report.reached.has(guarantee), `${guarantee} has applied`);
  assert(lostRequests(report) < incident.lostAlone, `${lostRequests(report)} requests are lost`);
  return report;
}

/** Three checks and one timeout find a server dead. */
const deadSeconds = 3 * 5 + 2;

describe('clients lose fewer requests by the checks of peers', () => {
  test('a host whose firewall closes its site leaves, and is a problem, 10 s after its peer has found it dead', async () => {
    const dueSeconds = 50 + deadSeconds + 10;
    const status = watchStatus([dueSeconds]);
    assertLeaves(await assertLosesFewer('a firewall closes the site of the primary', { onSecond: status.onSecond }), primary, dueSeconds);
    const problems = status.problems('ow-1').filter(({ severity }) => severity !== 'notice');
    assert(JSON.stringify(problems).includes(primary), JSON.stringify(problems));
  });

  test('a host that boots omits its dead site from its first answer', async () => {
    const answered = new Set<string>();
    const onSecond = (afterMs: number, [first]) => {
      if (afterMs > 100_000 && afterMs <= 130_000) for (const address of responsesOf(first, service)?.data ?? []) answered.add(address);
    };
    await assertLosesFewer('the primary boots, and its site starts later', { onSecond });
    assert.deepEqual([...answered], [standby]);
  });

  test('a host whose uplink loses 30 % leaves all answers within two minutes', async () => {
    assertLeaves(await assertLosesFewer('the uplink of one host loses 30 %'), primary, 60 + 120);
  });

  for (const name of [
    'the hosts are cut off from each other, and then the site of the primary fails',
    'both hosts are behind NAT, and one site fails',
  ])
    test(name, () => assertLosesFewer(name));
});

for (const [capacity, outcome] of Object.entries({ '100%': 'checked', '90%': 'small-standby' }))
  test(`a closed host beside a standby with a capacity of ${capacity} is judged as ${outcome}`, async () => {
    const scenario = { ...unseenFailures['a firewall closes the site of the primary'].scenario, duration: '105s', delegation: undefined };
    const report = await play({ scenario, regions: [{}, { capacity }] });
    const { violations, judgements } = report;
    if (outcome === 'checked') assertLeaves(report, primary, 50 + deadSeconds + 10);
    assert.deepEqual([violations, Object.keys(judgements['closed-host-leaves'])], [[], [outcome]]);
  });

test('an overwatch that joins during a hold answers', async () => {
  const { violations, timeline } = await play(joinDuringHold);
  assert.deepEqual(violations, []);
  assert(timeline.some((entry) => 'overwatch' in entry && entry.overwatch === 'ow-2'));
});

test('overwatches that are no peers break no law beside a lossy uplink', async () => {
  const { scenario, domain } = unseenFailures['the uplink of one host loses 30 %'];
  const { violations } = await play({ domain, scenario: { ...scenario, installation: 'file', peers: false, delegation: undefined } });
  assert.deepEqual(violations, []);
});
