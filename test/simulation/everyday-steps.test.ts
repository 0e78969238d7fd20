/** What the everyday events of a scenario do to the world, from their beginning to their end. The judge takes no part. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runCommandLine } from '../../src/cli/command-line.ts';
import { configuration as configurationSchema } from '../../src/events/settings/configuration.ts';
import { scenario as schema } from '../../src/simulation/scenario.ts';
import { type SimulationOptions, simulate } from '../../src/simulation/simulation.ts';
import { responsesOf, watchStatus } from './observations.ts';

const service = 'app.example.com';
const [first, second, spare, ipv6] = ['10.0.0.1', '10.0.0.2', '10.0.9.1', 'fd00::1'];
const configuration = configurationSchema.parse({
  overwatch: { validation: { check_interval: '2s', check_timeout: '1s' } },
  regions: [{ name: 'eu', servers: [first, second, ipv6].map((address) => ({ service, address })) }],
  domains: [{ name: service, regions: ['eu'] }],
});

type Look = (...args: Parameters<NonNullable<SimulationOptions['onSecond']>>) => unknown;

/** Returns what `look` finds at each of the seconds. */
async function seenAt(seconds: readonly number[], written: object, look: Look, options: object = {}): Promise<readonly unknown[]> {
  const seen: unknown[] = [];
  await simulate({
    scenario: schema.parse({ overwatches: 1, duration: `${seconds.at(-1)}s`, ...written }),
    configuration,
    seed: 1,
    commandLine: runCommandLine,
    isJudged: false,
    onSecond: (afterMs, ...rest) => seconds.includes(afterMs / 1_000) && seen.push(look(afterMs, ...rest)),
    ...options,
  });
  return seen;
}

const briefly = (action: object) => ({ steps: [{ at: '2s', for: '4s', ...action }] });

for (const [action, status] of Object.entries({ redirect: 301, login: 401, bot_protection: 403 }))
  test(`${action} gives status ${status} to the checks of its server, and none to clients`, async () => {
    const look: Look = (_ms, _overwatches, world) => {
      const statusOf = (address: string, isCheck: boolean) =>
        world.servers.respond({ address, port: 80, host: service, path: '/', isCheck }, world.now()).status;
      return [statusOf(first, true), statusOf(first, false), statusOf(second, true)].join(' ');
    };
    assert.deepEqual(await seenAt([1, 3, 7], briefly({ [action]: first }), look), ['200 200 200', `${status} 200 200`, '200 200 200']);
  });

test('a certificate fails for clients from its expiry until its renewal', async () => {
  const look: Look = (_ms, _overwatches, world) => world.servers.respond({ address: first, port: 80 }, world.now()).status;
  assert.deepEqual(await seenAt([3, 4, 7], briefly({ certificate: { server: first, expires_in: '2s' } }), look), [200, null, 200]);
});

test('no_ipv6 takes the route to IPv6 servers from one overwatch', async () => {
  const look: Look = (_ms, [one, other]) =>
    [
      one.machine.request({ address: ipv6, port: 80 }),
      one.machine.request({ address: first, port: 80 }),
      other.machine.request({ address: ipv6, port: 80 }),
    ].map((response) => response?.status === 200);
  assert.deepEqual(await seenAt([3, 7], { overwatches: 2, ...briefly({ no_ipv6: 'ow-1' }) }, look), [
    [false, true, true],
    [true, true, true],
  ]);
});

for (const [deploy, deployed] of [
  [{ replace: [first, spare] }, `${second} ${spare}`],
  [{ without: first }, second],
] as const)
  test(`deploy restarts the overwatches in turn with ${JSON.stringify(deploy)}, and with the former file at its end`, async () => {
    const written = { overwatches: 2, spare_servers: [{ service, address: spare, port: 80 }], steps: [{ at: '5s', for: '30s', deploy }] };
    const look: Look = (_ms, overwatches) =>
      overwatches.map((each) => (each.runningSince() === undefined ? 'stopped' : responsesOf(each, service).data.join(' ')));
    const former = `${first} ${second}`;
    assert.deepEqual(await seenAt([7, 13, 34, 64], written, look), [
      ['stopped', former],
      [deployed, 'stopped'],
      [deployed, deployed],
      [former, former],
    ]);
  });

test('new_secret gives the checks of its name another header each time', async () => {
  const secrets = new Map<string, unknown>();
  const onStage = ({ world }) => world.servers.onCheck(({ address, headers }) => secrets.set(address, JSON.stringify(headers ?? {})));
  const steps = ['5s', '20s'].map((at) => ({ at, new_secret: { name: service, of: 'check' } }));
  const look = () => /simulated secret \d/.exec(secrets.get(first))?.[0];
  assert.deepEqual(await seenAt([4, 19, 34], { steps }, look, { onStage }), [undefined, 'simulated secret 1', 'simulated secret 2']);
});

test('new_secret locks the agents of its name out, until they get the token at its end', async () => {
  const agents = [{ name: 'web-1', region: 'eu', backends: [{ service, address: '10.0.0.3', port: 80 }] }];
  const steps = [{ at: '10s', for: '50s', new_secret: { name: service, of: 'agents' } }];
  const status = watchStatus([58]);
  const look: Look = (afterMs, overwatches) => {
    status.onSecond(afterMs, overwatches);
    return responsesOf(overwatches[0], service).data.includes('10.0.0.3');
  };
  // The agent leaves at its restart, and its server returns only if the overwatch accepts the token.
  assert.deepEqual((await seenAt([58, 61, 70], { agents, steps }, look)).slice(1), [false, true]);
  assert.match(status.problems().find(({ code }) => code === 'agent-rejected')?.text ?? '', /web-1 .*wrong-token/);
});
