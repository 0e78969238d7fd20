/** The tables of old words: how they are applied, that their places exist, and that the manual lists them. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { behaviorsByRelease } from '../../../../src/base/compatibility/old-behavior.ts';
import { oldFlags, oldParameters, oldSettings } from '../../../../src/base/compatibility/old-inputs.ts';
import * as outputs from '../../../../src/base/compatibility/old-outputs.ts';
import { type Translation, translate } from '../../../../src/base/compatibility/translation.ts';
import { pathOf } from '../../../../src/cli/command-path.ts';
import { machineIo } from '../../../../src/cli/machine-io.ts';
import { program, withAllBelow } from '../../../../src/cli/program.ts';
import { eventToLine, readLine } from '../../../../src/events/ndjson.ts';
import { a, applied, at, events, heartbeat, oneDomain, received } from '../../../support/given.ts';

const { oldJson, oldMetrics, oldResponses, oldStreamMessage } = outputs;
const document = (name: string) => readFileSync(new URL(`../../../../docs/${name}`, import.meta.url), 'utf8');
const json = (command: string, value: unknown) => translate(value, oldJson[command] as Translation);

test('leaves text of users that equals a word', () => {
  const health = { status: 'healthy', decided_by: 'human-override', reason: 'healthy', causes: [7] };
  const server = { service: 'unknown', region: 'healthy', health };
  assert.deepEqual(json('servers list', { servers: [server] }), {
    servers: [{ ...server, verdict: { status: 'up', authority: 'human-override', reason: 'healthy', because: [7] } }],
  });
  const override = { type: 'override.set', data: { reason: 'heartbeats', heartbeats: 'healthy' } };
  assert.deepEqual(json('events tail', override), override);
  assert.deepEqual(json('agents list', { agents: [{ status: 'constructor' }] }), { agents: [{ status: 'constructor' }] });
});

test('translates servers and answers in the stream, each by its own words', () => {
  const changed = (from: unknown, to: unknown) => translate({ change: { service: 'healthy', from, to } }, oldStreamMessage);
  assert.deepEqual(changed('unknown', 'unhealthy'), { change: { service: 'healthy', from: 'unproven', to: 'down' } });
  assert.deepEqual(changed(null, { AAAA: { tier: 'unhealthy' } }), {
    change: { service: 'healthy', from: null, to: { AAAA: { tier: 'last-resort' } } },
  });
});

test('translates results of parents, timers and failed changes', () => {
  assert.deepEqual(json('dnssec rotate', { parent: { result: 'waiting' } }), { parent: { result: 'waiting', verdict: 'waits' } });
  assert.deepEqual(json('replay', { timeline: [{ cause: { kind: 'agent-stale' } }] }), {
    timeline: [{ cause: { kind: 'agent-stale' }, because: { kind: 'agent-silent' } }],
  });
  assert.deepEqual(json('agents revoke', { results: [{ error: { kind: 'rejected', reason: 'too-many-commands' } }] }), {
    results: [{ error: { kind: 'refused', reason: 'too-many-orders' } }],
  });
});

test('a saved event with old words reads back as the same event', () => {
  const configuration = oneDomain([a], { failover_between: 'regions' }, { guards: { min_healthy_servers: 2, max_shift: 0.5 } });
  for (const event of events(at(1_000, applied(configuration), received(heartbeat(1))))) {
    const line = JSON.stringify(json('events tail', JSON.parse(eventToLine(event))));
    assert.match(line, /"min_fit_servers":2|"beats":/);
    assert.deepEqual(readLine(line), readLine(eventToLine(event)));
  }
});

test('every command and metric of the tables exists', async () => {
  const commands = withAllBelow(await program(machineIo)).map(pathOf);
  for (const command of [
    ...Object.keys(oldJson),
    ...Object.keys(oldFlags),
    ...Object.values(behaviorsByRelease).flatMap((behaviors) => Object.values(behaviors).flat()),
  ])
    assert(commands.includes(command), command);
  for (const name of Object.keys(oldMetrics)) assert(document('metrics.md').includes(`\`opengslb_${name}\``), name);
});

function pairsOf(name: string, { was, values = {}, fields, types }: Translation): string[] {
  return [
    ...(was === undefined ? [] : [`${name} ${was}`]),
    ...Object.entries(values).map((pair) => pair.join(' ')),
    ...Object.entries({ ...fields, ...types }).flatMap(([field, inner]) => pairsOf(field, inner)),
  ];
}

test('the manual lists exactly the words of the tables', () => {
  const { oldAgentReply, oldError, oldQueryLine } = outputs;
  const translations = [...Object.values(oldJson), ...Object.values(oldResponses), oldStreamMessage, oldAgentReply, oldError, oldQueryLine];
  const inTables = [
    ...[oldFlags, oldParameters, oldSettings].flatMap(Object.values).flatMap((values) => pairsOf('', { values })),
    ...translations.flatMap((translation) => pairsOf('', translation)),
    ...Object.entries(oldMetrics).flatMap(([name, metric]) => pairsOf(name, { ...metric, fields: metric.labels ?? {} })),
  ];
  const inManual = [...document('compatibility.md').matchAll(/^\|[^|]+\| `([^|]+)` \| `([^|]+)` \|$/gm)].flatMap(
    ([, current = '', old = '']) => current.split('`, `').map((word, index) => `${word} ${old.split('`, `')[index]}`),
  );
  assert.deepEqual([...new Set(inManual)].sort(), [...new Set(inTables)].sort());
});
