/** Two overwatches write one zone, and the earlier one is delayed: by a pause of its host, or by the network. */
import assert from 'node:assert/strict';
import { after, before, beforeEach, describe, test } from 'node:test';
import { createDnsUpdateTarget } from '../../../src/outputs/publishers/dns-update/dns-update-target.ts';
import { ownershipName, ownershipText } from '../../../src/outputs/publishers/records/ownership.ts';
import type { FoundRecordSet, RecordChange, RecordTarget } from '../../../src/outputs/publishers/records/record-target.ts';
import { systemClock } from '../../../src/platform/clock.ts';
import { machine } from '../../../src/platform/host/machine.ts';
import { startUpdateServer, tsig, type UpdateServer, updatePrograms, zone } from '../../support/update-servers.ts';
import { type Relay, startRelay } from './nameserver-relay.ts';

const signal = new AbortController().signal;
const name = 'dynamodb.example.com';
const ownership = ownershipName({ name, type: 'A' }, zone);
const [newest, outdated] = ['192.0.2.2', '192.0.2.1'];

for (const [program, skip] of updatePrograms) {
  describe(`delayed writers at ${program}`, { skip, timeout: 60_000 }, () => {
    let server: UpdateServer;
    let relay: Relay;
    let delayed: RecordTarget;
    let current: RecordTarget;
    const open = (port: number) =>
      createDnsUpdateTarget(machine, { zone, owner: 'opengslb', server: '127.0.0.1', port, tsig }, { clock: systemClock(machine.time) });
    before(async () => {
      server = await startUpdateServer(program);
      relay = await startRelay(server.port);
      [delayed, current] = [open(relay.port), open(server.port)];
    });
    after(async () => {
      await Promise.all([delayed?.close(), current?.close()]);
      await relay?.close();
      await server?.close();
    });
    beforeEach(() => {
      server.change(
        `update delete ${name} A`,
        `update add ${name} 60 A ${newest}`,
        `update delete ${ownership} TXT`,
        `update add ${ownership} 60 TXT "${ownershipText('opengslb')}"`,
        `update delete opengslb._opengslb-writer.${zone} TXT`,
      );
    });

    const permission = (token: number | null) => ({ token, remainingMs: () => 60_000 });
    async function read(target: RecordTarget): Promise<FoundRecordSet> {
      const set = (await target.read(signal)).sets.find((found) => found.name === name);
      assert(set !== undefined);
      return set;
    }
    const changeTo = (set: FoundRecordSet, address: string | undefined): RecordChange => ({
      name,
      type: 'A',
      before: set,
      after: address === undefined ? undefined : { name, type: 'A', ttlSeconds: 60, values: [address] },
    });

    /**
     * The steps of the incident. Returns the addresses at its end, and the error of the delayed writer.
     *
     * 1. The first writer checks that its plan is current. It is, but the update is delayed.
     * 2. The second writer takes over. The zone already has the newest addresses.
     * 3. The delayed update arrives, with the outdated plan.
     * 4. The clean-up deletes every record of the outdated plan.
     */
    async function incident([first, second]: readonly [number | null, number | null]) {
      await delayed.write([], permission(first), signal);
      const plan = changeTo(await read(delayed), outdated);
      const arrived = relay.holdUpdate();
      const failure = delayed.write([plan], permission(first), signal).then(
        () => undefined,
        (error: unknown) => error as { readonly code: string },
      );
      const forward = await arrived;

      await current.write([], permission(second), signal);
      assert.deepEqual((await read(current)).values, [newest]);

      forward();
      const error = await failure;

      const found = await read(current);
      if (found.values.includes(outdated)) await current.write([changeTo(found, undefined)], permission(second), signal);
      return { addresses: server.records(name, 'A'), code: error?.code };
    }

    test('the AWS us-east-1 incident of October 2025: the zone keeps its newest addresses', async () => {
      assert.deepEqual(await incident([1, 2]), { addresses: [newest], code: 'dns-update-superseded' });
    });

    // The counter-proof: the test above fails with `incident([null, null])`, and without the prerequisite in `replaceWriter`.
    test('the same steps without fencing tokens leave the name without addresses', async () => {
      assert.deepEqual(await incident([null, null]), { addresses: [], code: undefined });
    });

    test('rejects a writer that was paused before it sent anything', async () => {
      const plan = changeTo(await read(delayed), outdated);
      await current.write([], permission(5), signal);
      await assert.rejects(delayed.write([plan], permission(4), signal), { code: 'dns-update-superseded', isRejection: false });
      assert.deepEqual(server.records(name, 'A'), [newest]);
    });

    test('rejects an earlier update of the same writer that arrives late', async () => {
      const found = await read(current);
      const arrived = relay.holdUpdate();
      await current.write([], permission(6), signal);
      const late = delayed.write([changeTo(found, outdated)], permission(6), signal);
      const rejected = assert.rejects(late, { code: 'dns-update-superseded' });
      const forward = await arrived;
      // Afterwards the record is as the late update expects it.
      await current.write([changeTo(found, '192.0.2.3')], permission(6), signal);
      await current.write([changeTo(await read(current), newest)], permission(6), signal);
      forward();
      await rejected;
      assert.deepEqual(server.records(name, 'A'), [newest]);
    });
  });
}
