/** DNS follows the latencies that an operator has entered, or that agents have measured. The judge has no model of them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runCommandLine } from '../../src/cli/command-line.ts';
import { configuration as configurationSchema } from '../../src/events/settings/configuration.ts';
import { scenario as schema } from '../../src/simulation/scenario.ts';
import { simulate } from '../../src/simulation/simulation.ts';
import { responsesOf } from './observations.ts';

const service = 'app.example.com';
const addresses = { eu: '10.0.0.1', us: '10.0.1.1' };
const validation = { check_interval: '3s', check_timeout: '1s' };
const domains = [{ name: service, regions: ['eu', 'us'], routing_algorithm: 'learned_latency' }];

/** Returns the address that the client mostly gets at each of the seconds. Some answers explore another region. */
async function answersAt(seconds: readonly number[], client: string, written: object, settings: object): Promise<readonly string[]> {
  const answers: string[] = [];
  const { violations } = await simulate({
    scenario: schema.parse({ overwatches: 1, ...written }),
    configuration: configurationSchema.parse({ domains, ...settings }),
    seed: 1,
    commandLine: runCommandLine,
    onSecond(afterMs, [overwatch]) {
      if (!seconds.includes(afterMs / 1_000)) return;
      const { data, selected } = responsesOf(overwatch, service, client);
      answers.push(data.find((address) => selected.filter((each) => each === address).length > 0.75 * selected.length) ?? 'several');
    },
  });
  assert.deepEqual(violations, []);
  return answers;
}

for (const nearest of [
  ['eu', 'us'],
  ['us', 'eu'],
])
  test(`a network gets ${nearest[0]} within 5 s if an operator enters that it is nearest`, async () => {
    const regions = Object.entries(addresses).map(([name, address]) => ({ name, servers: [{ service, address }] }));
    const latency = { on: 'ow-1', networks: [4, 5, 6].map((number) => `198.19.${number}.0/24`), nearest };
    const written = { duration: '10s', steps: [{ at: '2s', latency }] };
    assert.deepEqual(await answersAt([7], '198.19.4.1', written, { overwatch: { validation }, regions }), [addresses[nearest[0]]]);
  });

test('the resolver of a provider follows what agents have measured once, also after a restart', async () => {
  const regions = [{ name: 'eu' }, { name: 'us', countries: ['MA'] }];
  const networks = [0, 1, 2].map((number) => `198.18.${128 + number}.0/24`);
  const written = {
    duration: '80s',
    agents: regions.map(({ name }) => ({ name, region: name, backends: [{ service, address: addresses[name], port: 80 }] })),
    providers: [{ asn: 64500, country: 'MA', networks: ['198.19.128.0/24', '198.18.128.0/20'] }],
    steps: [
      { at: '15s', connections: { networks, nearest: ['eu', 'us'], once: true } },
      { at: '70s', for: '2s', crash: 'ow-1' },
    ],
  };
  const settings = { overwatch: { validation, geolocation: { database_path: '/country.mmdb' } }, regions };
  assert.deepEqual(await answersAt([14, 69, 77], '198.19.128.1', written, settings), [addresses.us, addresses.eu, addresses.eu]);
});
