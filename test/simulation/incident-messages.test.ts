/** The messages that the webhook of a new chat receives about one fault. The judge does not count them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runCommandLine } from '../../src/cli/command-line.ts';
import { configuration as configurationSchema } from '../../src/events/settings/configuration.ts';
import { messageIn } from '../../src/simulation/judge/lights.ts';
import { scenario as schema } from '../../src/simulation/scenario.ts';
import { simulate } from '../../src/simulation/simulation.ts';

const service = 'app.example.com';
const configuration = configurationSchema.parse({
  overwatch: { validation: { check_interval: '10s', check_timeout: '2s', outlier_detection: true } },
  regions: ['eu', 'us'].map((name, index) => ({ name, servers: [{ service, address: `10.0.${index}.1` }] })),
  domains: [{ name: service, regions: ['eu', 'us'], routing_algorithm: 'failover' }],
});

/** Each has the second of its arrival, and the status of its causes. */
async function messagesOf(duration: string, steps: readonly object[], more: object = {}) {
  const messages: { readonly seconds: number; readonly status: string; readonly overwatch: string }[] = [];
  let seconds = 0;
  await simulate({
    scenario: schema.parse({ overwatches: 1, duration, steps, ...more }),
    configuration,
    seed: 1,
    commandLine: runCommandLine,
    isJudged: false,
    onSecond: (afterMs) => (seconds = afterMs / 1_000),
    onWebhook(body) {
      const { causes, overwatch } = messageIn(body);
      messages.push({ seconds, overwatch, status: causes.map(({ status }) => status).join() });
    },
  });
  return messages;
}

const statusesIn = (messages): readonly string[] => messages.map(({ status }) => status);
const down = { at: '70s', down: '10.0.0.1' };

test('a failover is one alert and one recovery', async () => {
  const messages = await messagesOf('7m', [{ ...down, for: '130s' }]);
  assert.deepEqual(statusesIn(messages), ['firing', 'resolved']);
  assert(messages[0].seconds < 200 && messages[1].seconds > 200, JSON.stringify(messages));
});

test('an outlier is one alert', async () => {
  assert.deepEqual(statusesIn(await messagesOf('5m', [{ at: '70s', slow: { server: '10.0.0.1', by: '900ms' } }])), ['firing']);
});

test('an overwatch that has been away for 15 minutes is one alert', async () => {
  assert.deepEqual(statusesIn(await messagesOf('18m', [{ at: '70s', stop: 'ow-2' }], { overwatches: 2, peers: true })), ['firing']);
});

test('a mute is silent, and a failover that outlasts it is sent within a minute of its end', async () => {
  const messages = await messagesOf('210s', [{ at: '30s', run: { on: 'ow-1', command: `mute ${service} --for 2m` } }, down]);
  assert.deepEqual(statusesIn(messages), ['firing']);
  assert(messages[0].seconds >= 150, JSON.stringify(messages));
});

const missed = [
  { at: '65s', for: '6m', block: { from: 'receiver' } },
  { ...down, for: '150s' },
];

test('an incident that the receiver has missed is one message after its return', async () => {
  assert.deepEqual(statusesIn(await messagesOf('13m', missed)), ['resolved']);
});

test('overwatches that are no peers each send at most one message about a missed incident', async () => {
  const senders = (await messagesOf('13m', missed, { overwatches: 2, peers: false })).map(({ overwatch }) => overwatch);
  assert(senders.length > 0 && new Set(senders).size === senders.length, senders.join());
});
