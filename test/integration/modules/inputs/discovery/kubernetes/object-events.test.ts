/** When events are created. That an API server accepts them is tested in `test/integration/kubernetes/source.test.ts`. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { KubernetesClient } from '../../../../../../src/inputs/discovery/kubernetes/api-client.ts';
import { apiServerRejection } from '../../../../../../src/inputs/discovery/kubernetes/kubernetes-error.ts';
import { startObjectEvents } from '../../../../../../src/inputs/discovery/kubernetes/object-events.ts';
import { trackUnservedNames } from '../../../../../../src/inputs/discovery/kubernetes/unserved-names.ts';
import type { ObjectWarning } from '../../../../../../src/inputs/discovery/kubernetes/warning.ts';
import { virtualClock } from '../../../../../../src/platform/clock.ts';
import { silentLogger } from '../../../../../../src/platform/logger.ts';

const minuteMs = 60_000;

function warning(name: string, text = name, namespace = 'shop'): ObjectWarning {
  return { object: { kind: 'Ingress', namespace, name, uid: name }, reason: 'Draining', subject: '', text, remedy: 'Repair it' };
}

/** `rejections`: the message of a 403, by namespace. */
function start(rejections: Readonly<Record<string, string>> = {}) {
  const clock = virtualClock(0);
  const created: string[] = [];
  const request = async ({ path, body }: { path: string; body: { type: string; message: string } }) => {
    const rejection = rejections[path.split('/')[4]!];
    if (rejection !== undefined) throw apiServerRejection(path, 403, Buffer.from(rejection), undefined);
    created.push(`${body.type} ${body.message}`);
  };
  const events = startObjectEvents({
    client: { request } as unknown as KubernetesClient,
    clock,
    random: () => 1,
    logger: silentLogger,
    instance: 'agent-0',
    isLabelled: ({ name }) => name !== 'deleted',
    errorChanged() {},
  });
  /** Returns the events of that time. */
  async function wait(ms: number): Promise<readonly string[]> {
    await clock.moveTo(clock.now() + ms);
    return created.splice(0);
  }
  return { events, wait };
}

describe('Kubernetes events', () => {
  test('leave out a short warning, repeat a lasting one before it expires, and report its end', async () => {
    const { events, wait } = start();
    events.set('topic', [warning('short'), warning('lasting'), warning('deleted')]);
    assert.deepEqual(await wait(900), []);
    events.set('topic', [warning('lasting'), warning('deleted')]);
    const both = ['Warning lasting. Repair it.', 'Warning deleted. Repair it.'];
    assert.deepEqual([await wait(1_000), await wait(39 * minuteMs), await wait(3 * minuteMs)], [both, [], both]);
    events.set('topic', []);
    assert.deepEqual(await wait(120 * minuteMs), ['Normal No longer applies: lasting.']);
  });

  test('follow a changing text once a minute', async () => {
    const { events, wait } = start();
    const created: string[] = [];
    for (let step = 0; step < 7; step += 1) {
      events.set('topic', [warning('a', `text ${step}`)]);
      created.push(...(await wait(10_000)));
    }
    assert.deepEqual(created, ['Warning text 0. Repair it.', 'Warning text 6. Repair it.']);
  });

  test('are limited to five in a second, and a full queue loses no warning', async () => {
    const { events, wait } = start();
    for (let index = 0; index < 2_100; index += 1) events.set(`topic ${index}`, [warning(`n${index}`)]);
    assert.equal((await wait(1_999)).length, 5);
    const rest = await wait(10 * minuteMs);
    assert.deepEqual([rest.length, new Set(rest).size], [2_095, 2_095]);
  });

  test('of other namespaces pass one that rejects them, and a terminating one is no error', async () => {
    const { events, wait } = start({ full: 'exceeded quota', ending: 'namespace ending because it is being terminated' });
    events.set('ending', [warning('a', 'a', 'ending')]);
    assert.deepEqual([await wait(5_000), events.error()], [[], null]);
    events.set('full', [warning('b', 'b', 'full')]);
    events.set('other', [warning('c')]);
    assert.deepEqual([await wait(5_000), events.error()?.status], [['Warning c. Repair it.'], 403]);
    events.set('full', []);
    assert.deepEqual([await wait(2 * minuteMs), events.error()], [[], null]);
  });

  test('name all overwatches that do not serve a name, and end with the last, unless its list is cut off', async () => {
    const { events, wait } = start();
    const unserved = trackUnservedNames(events, (name) => (name === 'a.test' ? [warning('a').object] : []));
    const entry = (name: string) => ({ name, reason: 'its check fails', remedy: 'check the controller' });
    for (const overwatch of ['ow-2', 'ow-1']) unserved.set(overwatch, [entry('a.test')]);
    assert.deepEqual(await wait(2_000), [
      'Warning a.test is not answered with the current load balancer of this cluster by ow-1, ow-2: its check fails. Check the controller.',
    ]);
    unserved.set('ow-1', []);
    assert.deepEqual(await wait(2_000), []);
    unserved.set('ow-2', []);
    assert.match((await wait(2_000)).join(), /^Normal /);
    unserved.set('ow-1', [entry('a.test')]);
    await wait(2_000);
    unserved.set(
      'ow-1',
      Array.from({ length: 256 }, (_, index) => entry(`n${index}.test`)),
    );
    assert.deepEqual(await wait(120 * minuteMs), []);
  });
});
