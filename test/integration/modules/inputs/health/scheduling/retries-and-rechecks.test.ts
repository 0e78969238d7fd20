/** Retries and rechecks by a virtual clock: from the settings of a configuration to the times at which servers are checked. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { configuration } from '../../../../../../src/events/settings/configuration.ts';
import type { HealthCheck } from '../../../../../../src/events/settings/health-check.ts';
import { createHealthChecker } from '../../../../../../src/inputs/health/health-checker.ts';
import type { ScheduledCheck } from '../../../../../../src/inputs/health/shared-checks.ts';
import { virtualClock } from '../../../../../../src/platform/clock.ts';
import { activeConfigurationOf } from '../../../../../../src/projections/configuration/configuration.ts';
import { checkSettingsOf, retrySettingsOf } from '../../../../../../src/projections/health/check-settings.ts';
import type { SteadyStatus } from '../../../../../../src/projections/health/hysteresis.ts';
import { recommendedChecks } from '../../../../../support/recommended-checks.ts';

type Behaviour = 'answers' | 'refuses' | 'hangs';

interface Fleet {
  /** Settings of `overwatch.validation`, beside an interval of 5 s and a timeout of 2 s. */
  readonly validation: object;
  /** The region of each server. */
  readonly regions: readonly string[];
  /** `count`: of the server's earlier checks. */
  readonly behaviour: (server: number, at: number, count: number) => Behaviour;
  readonly addressOf?: (server: number) => string;
  readonly status?: SteadyStatus['status'];
}

function activeWith(validation: object, ofRegion: HealthCheck = {}) {
  const overwatch = { validation: { check_interval: '5s', check_timeout: '2s', ...validation } };
  const parsed = configuration.parse({ overwatch, regions: [{ name: 'eu', health_check: ofRegion }] });
  return activeConfigurationOf({ configuration: parsed, digest: '', position: 0, at: 0 });
}

/** Checks a fleet until `untilMs`. Returns, for each server, when its checks started and when they ended as failures. */
async function checked({ validation, regions, behaviour, addressOf, status }: Fleet, untilMs: number) {
  const clock = virtualClock(0);
  const active = activeWith(validation);
  const starts = regions.map((): number[] => []);
  const failures = regions.map((): number[] => []);
  const checker = createHealthChecker({
    clock,
    maxConcurrent: 10_000,
    checks: ({ port: server, timeoutMs }) => {
      const own = starts[server] as number[];
      const does = behaviour(server, clock.now(), own.push(clock.now()) - 1);
      const [ok, takesMs] = [does === 'answers', does === 'hangs' ? timeoutMs : 5];
      const times = { dnsUs: null, connectUs: null, tlsUs: null, firstByteUs: null, totalUs: takesMs * 1_000 };
      return new Promise((resolve) =>
        clock.schedule(clock.now() + takesMs, () => resolve({ ok, status: null, error: ok ? null : does, ...times })),
      );
    },
    record: ([{ ok, port }]) => ok || failures[port]?.push(clock.now()),
    statusOf: () => status,
  });
  checker.setChecks(
    regions.map((region, port): ScheduledCheck => {
      const server = { source: 'static', region, host: undefined, healthCheck: undefined } as const;
      const { intervalMs, ...check } = checkSettingsOf(active, server);
      const endpoint = { address: addressOf?.(port) ?? `127.0.${port >> 8}.${port & 255}`, port };
      return {
        service: 'app',
        ...endpoint,
        intervalMs,
        retries: retrySettingsOf(active, server, intervalMs),
        check: { ...endpoint, ...check },
      };
    }),
  );
  await clock.moveTo(untilMs);
  return { starts, failures };
}

describe('retries', () => {
  /** `results`: `+` for a success and `-` for a failure; the last one repeats. Returns the seconds at which the checks started. */
  async function secondsOf(results: string, more: Partial<Fleet> = {}, untilMs = 15_000) {
    const behaviour = (_server: number, _at: number, count: number) => ((results[count] ?? results.at(-1)) === '+' ? 'answers' : 'refuses');
    const { starts } = await checked({ validation: { retry_interval: '1s' }, regions: ['eu'], behaviour, ...more }, untilMs);
    return starts.flat().map((at) => at / 1_000);
  }

  const cases = [
    ['none while a healthy server succeeds', '+', [0, 5, 10, 15]],
    ['follow failures of a healthy server until it is unhealthy, and for one more interval', '+-', [0, 5, 6, 7, 8, 9, 10, 11, 12, 15]],
    ['end with a result that confirms the status', '+-+', [0, 5, 6, 10, 15]],
    ['do not hurry the return from a second outage', '+-++-', [0, 5, 6, 10, 15, 16, 17, 20]],
    ['follow the first failures of a new server', '-', [0, 1, 2, 3, 4, 5, 6, 7, 10, 15]],
    ['follow successes of an unhealthy server until it is healthy', '--------+', [0, 1, 2, 3, 4, 5, 6, 7, 10, 11, 15]],
    ['none for a server that failed the retry of its recovery, as with a rate limit', '---+-', [0, 1, 2, 3, 4, 5, 10, 15]],
  ] as const;
  for (const [name, results, seconds] of cases)
    it(name, async () => assert.deepEqual(await secondsOf(results, {}, 1_000 * seconds.at(-1)), seconds));

  it('none without the setting', async () => {
    assert.deepEqual(await secondsOf('+---++', { validation: {} }, 25_000), [0, 5, 10, 15, 20, 25]);
  });

  it('for a return are at least a second apart', async () => {
    assert.deepEqual(await secondsOf('-', { validation: { retry_interval: '100ms' } }, 4_000), [0, 0.1, 0.2, 1.2, 2.2, 3.2]);
  });

  it('continue from the status before a restart', async () => {
    assert.deepEqual(await secondsOf('+', { status: 'unhealthy' }), [0, 1, 5, 10, 15]);
    assert.deepEqual(await secondsOf('-', { status: 'unhealthy' }), [0, 5, 10, 15]);
  });

  it('wait for the end of a check that hangs, and skip no scheduled check', async () => {
    const behaviour = (_server: number, at: number) => (at === 0 ? 'answers' : 'hangs');
    assert.deepEqual(await secondsOf('', { behaviour }), [0, 5, 7, 9, 11, 13, 15]);
  });

  it('give a flapping server a bounded number of checks, however short their interval is', async () => {
    // Each server repeats another pattern of eight results.
    const behaviour = (server: number, _at: number, count: number) => ((server >> (count % 8)) & 1 ? 'answers' : 'refuses');
    const validation = { retry_interval: '100ms', failure_threshold: 3, success_threshold: 4 };
    const { starts } = await checked({ validation, regions: Array<string>(256).fill('eu'), behaviour }, 60_000);
    const countFrom = (own: readonly number[], from: number) => own.filter((at) => at >= from && at < from + 4_000).length;
    // The first check is not in phase with the others.
    const inOneInterval = starts.flatMap((own) => own.filter((at) => at > 5_000).map((from) => countFrom(own, from)));
    // Each second between a removal and a return adds one retry to those of the thresholds.
    assert.equal(Math.max(...inOneInterval), 9);
  });

  it('take their interval from the server, then the region, then the overwatch; the interval itself turns them off', () => {
    const intervalMsOf = (ofRegion: HealthCheck, healthCheck: HealthCheck) =>
      retrySettingsOf(activeWith({ retry_interval: '3s' }, ofRegion), { region: 'eu', healthCheck }, 5_000)?.intervalMs;
    assert.equal(intervalMsOf({}, {}), 3_000);
    assert.equal(intervalMsOf({ retry_interval: '2s' }, {}), 2_000);
    assert.equal(intervalMsOf({ retry_interval: '2s' }, { retry_interval: '1s' }), 1_000);
    assert.equal(intervalMsOf({ retry_interval: '5s' }, {}), undefined);
  });
});

describe('recheck of a region', () => {
  const regions = Array.from({ length: 400 }, (_, server) => (server % 2 === 0 ? 'eu' : 'us'));
  const validation = { recheck_region_after: 3 };
  const isOf = (region: string) => (server: number) => regions[server] === region;

  /** For each server, the checks that it receives in addition to those without the setting. */
  async function additional(behaviour: Fleet['behaviour'], untilMs: number, more: Partial<Fleet> = {}): Promise<readonly number[]> {
    const fleet = { validation, regions, behaviour, ...more };
    const [on, off] = [await checked(fleet, untilMs), await checked({ ...fleet, validation: {} }, untilMs)];
    return on.starts.map((own, server) => own.length - (off.starts[server]?.length ?? 0));
  }

  it('with the settings of init, finds a lost site in 6.5 s where the schedule needs 11 s or more', async () => {
    for (const lostAt of [10_050, 12_550]) {
      const behaviour = (server: number, at: number) => (at >= lostAt && isOf('eu')(server) ? 'hangs' : 'answers');
      const outMs = async (settings: object) => {
        const { failures } = await checked({ validation: { ...settings, failure_threshold: 2 }, regions, behaviour }, lostAt + 13_000);
        return Math.max(...failures.flatMap((own, server) => (isOf('eu')(server) ? [own[1] ?? Infinity] : []))) - lostAt;
      };
      assert.ok((await outMs(recommendedChecks)) <= 6_500);
      assert.ok((await outMs({})) >= 11_000);
    }
  });

  it('checks the servers of a region that stays down once more, and none of another region', async () => {
    const added = await additional((server, at) => (at >= 10_000 && isOf('eu')(server) ? 'refuses' : 'answers'), 80_000);
    assert.deepEqual(new Set(added.filter((_, server) => isOf('us')(server))), new Set([0]));
    assert.equal(Math.max(...added), 1);
    assert.ok(added.filter((count) => count === 1).length > 190);
  });

  const harmless: Readonly<Record<string, readonly [Fleet['behaviour'], Partial<Fleet>?]>> = {
    'fewer servers fail than the setting': [(server, at) => (at >= 10_000 && [0, 2].includes(server) ? 'refuses' : 'answers')],
    'successes come between the failures': [(server, at) => (at >= 10_000 && server % 4 === 0 ? 'refuses' : 'answers')],
    'servers were never healthy': [(server) => (server < 100 ? 'hangs' : 'answers')],
    'all failures are at one address': [
      (server, at) => (at >= 10_000 && server < 100 ? 'refuses' : 'answers'),
      { addressOf: (server) => `127.0.0.${server < 100 ? 1 : 2}` },
    ],
  };
  for (const [name, [behaviour, more]] of Object.entries(harmless))
    it(`does not follow if ${name}`, async () => assert.equal(Math.max(...(await additional(behaviour, 20_000, more))), 0));

  it('follows only the first failure of servers that flap together', async () => {
    const behaviour = (server: number, at: number) => (server < 40 && Math.floor(at / 5_000) % 4 === 3 ? 'refuses' : 'answers');
    assert.equal(Math.max(...(await additional(behaviour, 130_000))), 1);
  });

  it('checks a server at most once in ten intervals, while other servers fail in each', async () => {
    const behaviour = (server: number, at: number) =>
      at >= 10_000 + Math.floor(server / 16) * 5_000 && server < 384 ? 'refuses' : 'answers';
    assert.equal(Math.max(...(await additional(behaviour, 100_000))), 2);
  });
});
