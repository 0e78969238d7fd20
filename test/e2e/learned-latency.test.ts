/**
 * Agents learn the latency of clients over real paths, and DNS assigns the clients by it. 100 clients in each of three places query over IPv4
 * and IPv6, half of them through a resolver without client subnets. The configuration assigns them to the region that is farthest away.
 *
 * The agents use the lowest round-trip time of each connection (`infoAt.lowestRttUs` in tcp-info-messages.ts). With the smoothed one, at offset 68,
 * the first three tests fail: it includes the delayed acknowledgements of the clients, and paths of 10 ms are learned as 18 ms.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { before, describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { missingForDelays } from '../../src/cli/demo/latency/own-network.ts';
import { nearestTo } from '../../src/cli/demo/latency/place-table.ts';
import { places, regionNames } from '../../src/cli/demo/latency/places.ts';
import type { LearnedSeen } from './learned-latency-in-namespaces.ts';
import { inOwnNetwork } from './network-namespaces.ts';

const root = fileURLToPath(new URL('../../', import.meta.url));
const limitMs = 400_000;
const toleranceMs = 5;
/** Eight polls of 200 ms and a report interval of 1 s, as described in docs/reference/routing.md, and time for the next 100 answers. */
const changedWithinMs = 8 * 200 + 1_000 + 10_000;

const missing = missingForDelays();

describe('learned latency', { skip: missing === undefined ? false : `needs ${missing}` }, () => {
  let seen: LearnedSeen;
  before(async () => {
    await promisify(execFile)(process.execPath, [`${root}scripts/ready.mjs`, '--build'], { cwd: root });
    const program = `${root}test/e2e/learned-latency-in-namespaces.ts`;
    const { code, stdout, stderr } = await inOwnNetwork(['--import', import.meta.resolve('tsx'), program], limitMs);
    assert.equal(code, 0, stderr);
    seen = JSON.parse(stdout) as LearnedSeen;
  });

  for (const { name, network4, network6, rttMs } of places) {
    test(`is within 5 ms of the path from ${name} to each region`, () => {
      for (const network of [`${network4}.0/24`, `${network6}::/48`])
        for (const region of regionNames) {
          const measured = seen.latencies[network]?.[region] ?? Number.NaN;
          assert.ok(Math.abs(measured - rttMs[region]) < toleranceMs, `${network} to ${region}: ${measured} ms, not ${rttMs[region]} ms`);
        }
    });
  }

  // One of 100 queries gets any region, to measure it. So the region of a client is that of most of its answers.
  test('assigns at least 99 of 100 clients of each place to the nearest region', () => {
    for (const place of places)
      for (const family of [4, 6]) {
        const groups = seen.clients.filter((group) => group.place === place.name && group.family === family);
        assert.deepEqual(groups.map(({ sendsSubnet }) => sendsSubnet).sort(), [false, true]);
        const nearest = groups.reduce((sum, { clients }) => sum + (clients[nearestTo(place)] ?? 0), 0);
        assert.ok(nearest >= 99, JSON.stringify(groups));
      }
  });

  test('explores other regions with 1 of 100 queries', () => {
    // Two of three explorations get another region than the nearest one. Of 3,000 answers, these are 20 +- 4.5.
    assert.ok(seen.exploredShare > 0 && seen.exploredShare < 0.02, `${seen.exploredShare}`);
  });

  test('follows a path that became longer', () => {
    assert.ok(seen.changedAfterMs < changedWithinMs, `after ${seen.changedAfterMs} ms`);
    for (const [network, { eu }] of Object.entries(seen.changed)) assert.ok(Math.abs((eu ?? 0) - 70) < toleranceMs, `${network}: ${eu} ms`);
  });
});
