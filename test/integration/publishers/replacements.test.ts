/** Clients that query a name while its addresses are replaced always get some. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { decode, encode } from 'dns-packet';
import { createDnsUpdateTarget } from '../../../src/outputs/publishers/dns-update/dns-update-target.ts';
import { systemClock } from '../../../src/platform/clock.ts';
import { machine } from '../../../src/platform/host/machine.ts';
import { startUpdateServer, tsig, updatePrograms, zone } from '../../support/update-servers.ts';
import { askUdp } from '../nsd-server.ts';

const signal = new AbortController().signal;
const permission = { token: 1, remainingMs: () => 60_000 };

for (const [program, skip] of updatePrograms) {
  describe(`replaced addresses at ${program}`, { skip, timeout: 60_000 }, () => {
    test('are never missing, and never mixed', async (context) => {
      const server = await startUpdateServer(program);
      context.after(() => server.close());
      const target = createDnsUpdateTarget(
        machine,
        { zone, owner: 'opengslb', server: '127.0.0.1', port: server.port, tsig },
        { clock: systemClock(machine.time) },
      );
      const name = 'app.example.com';
      const plans = [
        ['192.0.2.1', '192.0.2.2'],
        ['192.0.2.3', '192.0.2.4'],
      ] as const;
      const write = async (round: number) => {
        const before = (await target.read(signal)).sets.find((set) => set.name === name);
        const after = { name, type: 'A', ttlSeconds: 60, values: plans[round % 2]! } as const;
        await target.write([{ name, type: 'A', before, after }], permission, signal);
      };
      await write(0);

      const seen = new Map<string, number>();
      let isWriting = true;
      const client = async () => {
        while (isWriting) {
          const response = decode(await askUdp(server.port, encode({ type: 'query', id: 1, questions: [{ type: 'A', name }] })));
          const addresses = (response.answers ?? []).map((answer) => ('data' in answer ? String(answer.data) : '')).sort();
          seen.set(addresses.join(' '), (seen.get(addresses.join(' ')) ?? 0) + 1);
        }
      };
      const clients = [client(), client()];
      for (let round = 1; round <= 30; round += 1) await write(round);
      isWriting = false;
      await Promise.all(clients);
      assert.deepEqual(
        [...seen.keys()].sort(),
        plans.map((plan) => plan.join(' ')),
      );
    });
  });
}
