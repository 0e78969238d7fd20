/** Law 7: the judge notices a product whose messages or status are broken on purpose. `incident-messages.test.ts` counts the messages. */
import { test } from 'node:test';
import { configuration as configurationSchema } from '../../src/events/settings/configuration.ts';
import { scenario as schema } from '../../src/simulation/scenario.ts';
import { assertNoticed, type Sabotage, withCommand, withoutWebhooks } from './sabotages.ts';

const service = 'app.example.com';
const configuration = configurationSchema.parse({
  overwatch: { validation: { check_interval: '10s', check_timeout: '2s' } },
  regions: ['eu', 'us'].map((name, index) => ({ name, servers: [{ service, address: `10.0.${index}.1` }] })),
  domains: [{ name: service, regions: ['eu', 'us'], routing_algorithm: 'failover' }],
});

const withAllProblems: Sabotage = ({ state }) => {
  const own = state().configuration.configuration;
  Object.assign(own, { webhooks: own.webhooks.map((webhook) => ({ ...webhook, problems: true })) });
};
const withoutStatus = withCommand(() => ['version', '--json']);

const failover = { steps: [{ at: '30s', down: '10.0.0.1' }] };
const outage = { steps: [{ at: '30s', down: 'all' }] };
const restart = { overwatches: 2, peers: true, duration: '4m', steps: [{ at: '70s', for: '3m', stop: 'ow-2' }] };

for (const [situation, guarantees, written, atSeconds, sabotage] of [
  ['a failover without a message', ['last-server-is-reported', 'last-message-is-true'], failover, 5, withoutWebhooks],
  ['an outage without a message', ['outage-is-reported', 'last-message-is-true'], outage, 5, withoutWebhooks],
  ['an outage without a status', ['outage-is-reported'], outage, 5, withoutStatus],
  ['a repair without a message', ['recovery-is-sent', 'last-message-is-true'], { ...failover, heal: '10s' }, 110, withoutWebhooks],
  ['an alert about a restart', ['planned-work-is-silent'], restart, 5, withAllProblems],
] as const)
  test(`the judge notices ${situation}: ${guarantees.join(', ')}`, () => {
    const scenario = schema.parse({ overwatches: 1, duration: '2m', ...written });
    return assertNoticed({ scenario, configuration }, guarantees, atSeconds, sabotage);
  });
