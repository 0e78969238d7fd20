/** Two hosts at a provider whose secondaries lag, and where a person edits the records. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { secondZone } from '../../src/simulation/publishing/served-zone.ts';
import { changesIn, judged, startUnjudged, trialOf } from './provider-zones.ts';
import { optionsOf, primary, service, standby } from './shared-hosts.ts';

const webhooks = [{ name: 'chat', url: 'https://hooks.example.com/' }];

/** `bodies` has what the webhook receives within the duration. */
async function withChat(seconds: number, steps: readonly object[], guarantees: readonly string[]) {
  const trial = trialOf(`${seconds}s`, steps);
  const bodies: string[] = [];
  let isOver = false;
  const onSecond = (afterMs: number) => (isOver = afterMs >= 1_000 * seconds);
  const onWebhook = (body: string) => isOver || bodies.push(body);
  return {
    report: await judged({ ...trial, configuration: { ...trial.configuration, webhooks }, onSecond, onWebhook }, guarantees),
    bodies,
  };
}

test('a secondary that keeps a dead address is named two minutes after the failover', async () => {
  const steps = [
    { at: '50s', lagging: 'provider-2' },
    { at: '60s', down: primary },
  ];
  const { bodies } = await withChat(60 + 30 + 120, steps, ['outdated-nameserver-is-named']);
  assert.match(bodies.join(), /provider-2/);
});

test('a secondary that follows within 30 s, and one that cannot be asked, cause no message', async () => {
  const steps = [
    { at: '50s', slow_transfers: { nameserver: 'provider-1', by: '30s' } },
    { at: '50s', block: { from: 'provider-2', to: ['overwatches'] } },
    { at: '60s', for: '60s', down: primary },
  ];
  const { report, bodies } = await withChat(210, steps, []);
  const [failover] = changesIn(report);
  assert(failover.to === standby && failover.seconds <= 60 + 30, JSON.stringify(failover));
  assert.doesNotMatch(bodies.join(), /provider-\d/);
});

test('a host is safe to stop only after the last secondary has followed', async () => {
  const steps = [
    { at: '40s', for: '50s', lagging: 'provider-2' },
    { at: '50s', run: { on: 'ow-2', command: 'drain ow-1 --reason work --wait' } },
  ];
  await judged(trialOf('150s', steps), ['safe-to-stop-is-true']);
});

test('after two minutes, a quiet zone gets no write, and each nameserver at most five queries a minute from an overwatch', async () => {
  const { world, provider } = await startUnjudged(trialOf('250s', []));
  await world.pass(90_000);
  provider.takeWrites();
  const since = world.now();
  await world.pass(130_000);
  assert.deepEqual(provider.takeWrites(), []);
  for (const { name, queriesOf } of provider.nameservers)
    for (const overwatch of ['ow-1', 'ow-2']) {
      const times = queriesOf(overwatch).filter((at) => at >= since);
      const most = Math.max(0, ...times.map((first) => times.filter((at) => at >= first && at < first + 60_000).length));
      assert(most > 0 && most <= 5, `${overwatch} sends ${most} queries to ${name} in a minute`);
    }
});

test('an emergency page stays until a server works', async () => {
  const steps = [
    { at: '40s', for: '160s', down: 'all' },
    { at: '70s', record_edited: { name: service, to: ['198.51.100.7'] } },
  ];
  const [page, repair] = changesIn(await judged(trialOf('230s', steps), [])).filter(({ seconds }) => seconds >= 70);
  assert.deepEqual([page.to, repair.seconds > 200], ['198.51.100.7', true]);
});

test('two short gaps of IPv6 leave the name with an AAAA record', async () => {
  const hosts = [primary, standby].map((address, index) => ({ address, ipv6: `fd00:${index + 1}::1`, serves_ipv6: true }));
  const regions = hosts.map(({ address, ipv6 }) => ({ servers: [address, ipv6].map((each) => ({ service, address: each })) }));
  const steps = ['60s', '95s'].map((at) => ({ at, for: '15s', down: hosts[0].ipv6 }));
  const scenario = { duration: '3m', steps, hosts, zone_at_provider: true, delegation: undefined };
  await judged(optionsOf({ scenario, regions, domain: { address_families: 'ipv4_first' } }), ['last-record-stays']);
});

test('a name of a second zone fails over too', async () => {
  const name = `www.${secondZone}`;
  const commands = [
    `zones add ${secondZone}`,
    `domains add ${name} regions=site-1,site-2 routing_algorithm=failover`,
    ...[primary, standby].map((address, index) => `servers add ${name} ${address}:80 --region site-${index + 1}`),
  ];
  const steps = [
    ...commands.map((command, index) => ({ at: `${40 + index}s`, run: { on: 'ow-2', command } })),
    { at: '90s', down: primary },
  ];
  const { timeline } = await judged(trialOf('130s', steps), ['dark-host-is-replaced']);
  assert(timeline.some(({ step }) => step === `the provider serves ${name}: ${standby}`));
});
