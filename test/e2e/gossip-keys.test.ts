/**
 * A rotation of the gossip key on a running overwatch and agent, with the documented commands. Afterwards both are killed, and
 * restarted with configurations that still contain the old key.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { makeKey } from '../support/gossip-members.ts';
import { until } from '../support/until.ts';
import { type AgentHost, type AgentStage, openAgentStage, type RunningAgent } from './agent-process.ts';
import { type RunningOverwatch, resolve, runProgram, startWebServer, type WebServer } from './overwatch-process.ts';

const host: AgentHost = { name: 'web-1', address: '127.0.0.75' };

describe('the gossip key', { timeout: 120_000 }, () => {
  let stage: AgentStage;
  let web: WebServer;
  let overwatch: RunningOverwatch;
  let agent: RunningAgent;
  before(async () => {
    stage = await openAgentStage();
    web = await startWebServer(host.address, stage.webPort);
    [overwatch, agent] = [await stage.startOverwatch(), await stage.startAgent(host)];
  });
  after(async () => {
    await web.close();
    await stage.close();
  });

  const places = () => [
    ['--api', overwatch.apiUrl.replace('/api/v1', '')],
    ['--agent', '--socket', stage.socketOf(host)],
  ];
  const asked = async (...words: readonly string[]) => {
    const { code, stdout, stderr } = await runProgram('gossip-key', ...words);
    assert.equal(code, 0, stderr);
    return stdout;
  };
  const everywhere = async (action: string, key: string) => {
    for (const place of places()) await asked(action, key, ...place);
  };
  const lists = () => Promise.all(places().map((place) => asked('list', '--json', ...place)));
  /** Waits until the latest message is acknowledged and DNS contains the backend. */
  const agree = () =>
    until('the overwatch acknowledged the claims of the agent', async () => {
      const { overwatches } = await agent.status();
      const isAcknowledged = overwatches.some(({ current, acknowledged }) => current && acknowledged > 0);
      return isAcknowledged && (await resolve(stage.dnsPort)) === host.address;
    });

  test('survives kill -9 of both nodes after a rotation, although their configurations contain the old key', async () => {
    await agree();
    const key = makeKey();
    const [[old]] = (await lists()).map((text) => (JSON.parse(text) as { keys: { fingerprint: string }[] }).keys) as [
      [{ fingerprint: string }],
    ];
    await everywhere('install', key);
    await everywhere('use', key);
    const [overwatchBefore, agentBefore] = await lists();
    assert.equal(overwatchBefore, agentBefore);

    await overwatch.end('SIGKILL');
    agent.signal('SIGKILL');
    await agent.ended;
    [overwatch, agent] = [await stage.startOverwatch(), await stage.startAgent(host)];
    assert.deepEqual(await lists(), [overwatchBefore, agentBefore]);
    for (const logText of [overwatch.output(), agent.output()]) {
      assert.ok(logText.includes('configured gossip key is not primary') && logText.includes(old.fingerprint));
      assert.ok(!logText.includes(key), 'no key is logged');
    }
    await agree();
  });
});
