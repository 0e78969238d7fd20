/** Two hosts with two sites and a chat: within a minute, the last message about a name says what its visitors get. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addresses, zone } from './installation.ts';
import { createOperator } from './operator.ts';
import { startReceiver } from './webhook-receiver.ts';

const [www, blog] = ['www', 'blog'].map((label) => `${label}.${zone}`);
const ports = { [www]: 80, [blog]: 81 };

async function given() {
  const operator = createOperator(1);
  const { world, hosts, run } = operator;
  const endpoint = (host: 'ns1' | 'ns2', name: string) => ({ address: addresses[host], port: ports[name] });
  await run('ns1', `init --zone ${zone} --address ${addresses.ns1}`);
  await run('ns1', 'invite overwatch');
  await run('ns2', `join TOKEN --address ${addresses.ns2}`);
  for (const name of [www, blog]) {
    for (const host of ['ns1', 'ns2'] as const) world.servers.add(endpoint(host, name));
    await run('ns1', `add http://${name}:${ports[name]}/health ${addresses.ns1} ${addresses.ns2} --failover`);
  }
  const { url, bodies } = startReceiver(hosts.client);
  await run('ns1', `webhooks add ${url} --name chat --template slack`);
  await run('ns1', `webhooks add ${url}2 --name program --essential-problems`);
  await world.pass(60_000);
  const { length } = bodies;
  const received = () => bodies.slice(length).map((body) => JSON.parse(body));
  const chat = (): string[] => received().flatMap(({ text }) => text ?? []);
  const told = (name: string): string[] =>
    received().flatMap(({ effects = [] }) => effects.find((each) => each.name === name)?.effect ?? []);
  async function expect(expected: Record<string, string>, afterMs = 60_000): Promise<void> {
    await world.pass(afterMs);
    const last = Object.fromEntries(Object.keys(expected).map((name) => [name, told(name).at(-1)]));
    assert.deepEqual(last, expected, chat().join('\n'));
  }
  const fail = (host: 'ns1' | 'ns2', name: string) => world.servers.disturb([endpoint(host, name)], { kind: 'down' });
  return { ...operator, chat, told, expect, fail };
}

test('one outage is one message and one recovery, each within a minute', async () => {
  const { world, chat, expect, fail } = await given();
  const end = fail('ns1', www);
  await expect({ [www]: 'moved' });
  end();
  await expect({ [www]: 'usual' });
  await world.pass(120_000);
  assert.equal(chat().length, 2, chat().join('\n'));
  assert.match(chat()[1], /^🟢 ns1 works again/);
});

test('a second site of a host with an open alert is named, by the other overwatch too, and across a restart', async () => {
  const { world, chat, told, expect, fail, stop, start } = await given();
  const endBlog = fail('ns1', blog);
  await expect({ [blog]: 'moved' });
  await stop('ns1');
  endBlog();
  const endWww = fail('ns1', www);
  await expect({ [blog]: 'usual', [www]: 'moved' });
  const { length } = chat();
  await start('ns1');
  await world.pass(10_000);
  await stop('ns2');
  await world.pass(45_000);
  assert.deepEqual(chat().slice(length), []);
  endWww();
  await expect({ [www]: 'usual' });
  assert.equal(told(blog).at(-1), 'usual');
});

test('both servers fail and recover in turn, and no green message lists a failure', async () => {
  const { chat, expect, fail } = await given();
  const end = fail('ns1', www);
  await expect({ [www]: 'moved' });
  const endStandby = fail('ns2', www);
  await expect({ [www]: 'harmed' });
  endStandby();
  await expect({ [www]: 'moved' });
  end();
  await expect({ [www]: 'usual' });
  assert.doesNotMatch(chat().join('\n'), /🟢[^\n]*still fails/);
});

test('a partition ends with a true message, and peers that disagree do not take turns', async () => {
  const { world, told, expect, fail } = await given();
  const heal = world.network.cut({ from: 'ns1', to: ['ns2'] });
  await world.pass(60_000);
  fail('ns1', blog);
  await world.pass(60_000);
  heal();
  await expect({ [www]: 'usual', [blog]: 'moved' });
  const { length } = told(www);
  await world.pass(180_000);
  assert.equal(told(www).length, length);
});

test('a name that flaps for an hour sends at most eight messages', async () => {
  const { world, chat, told, fail } = await given();
  for (let round = 0; round < 6; round += 1) {
    const end = fail('ns1', www);
    await world.pass(120_000);
    end();
    await world.pass(480_000);
  }
  assert(told(www).includes('flapping'), chat().join('\n'));
  assert(chat().length <= 8, chat().join('\n'));
});

test('an outage of both servers that flaps is red and names both, and its end is told', async () => {
  const { world, chat, fail } = await given();
  let ends: (() => void)[] = [];
  for (let round = 0; round < 3; round += 1) {
    ends = [fail('ns1', www), fail('ns2', www)];
    await world.pass(60_000);
    for (const end of round < 2 ? ends : []) end();
    await world.pass(120_000);
  }
  assert.match(
    chat().at(-1) ?? '',
    /🔴 Visitors of www\S+ get errors on ns\d and ns\d \(connection refused\).* This flaps/,
    chat().join('\n'),
  );
  for (const end of ends) end();
  await world.pass(120_000);
  assert.match(chat().at(-1) ?? '', /🟡 Visitors of www\S+ .*served by .* This flaps/, chat().join('\n'));
});

test('names that recover some seconds apart share one message', async () => {
  const { world, chat, fail } = await given();
  const ends = [fail('ns1', www), fail('ns1', blog)];
  await world.pass(60_000);
  for (const end of ends) {
    end();
    await world.pass(8_000);
  }
  await world.pass(120_000);
  assert.equal(chat().length, 2, chat().join('\n'));
});

test('a muted name and a drain send nothing', async () => {
  const { world, run, chat, fail } = await given();
  await run('ns1', `mute ${www} --for 1h`);
  fail('ns1', www);
  await run('ns1', `drain ${addresses.ns1} --service ${blog} --reason work`);
  fail('ns1', blog);
  await world.pass(120_000);
  assert.deepEqual(chat(), []);
});
