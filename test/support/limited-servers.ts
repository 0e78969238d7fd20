/** The real scheduler, closer looks and projections against two servers that limit the requests of an overwatch, in virtual time. */
import { connectionRejected } from '../../src/events/health/check-errors.ts';
import type { Check } from '../../src/inputs/health/check.ts';
import { createHealthChecker } from '../../src/inputs/health/health-checker.ts';
import { createCloserLooks } from '../../src/inputs/health/servers/closer-looks.ts';
import { validationTargets } from '../../src/inputs/health/servers/scheduled-checks.ts';
import { type Clock, virtualClock } from '../../src/platform/clock.ts';
import { answerOf } from '../../src/projections/answers/answers.ts';
import { isSelected } from '../../src/projections/explain/candidates.ts';
import type { State } from '../../src/projections/state.ts';
import { seededRandom } from '../../src/simulation/world/seeded-random.ts';
import { a, app, b, checked, configurationOf } from './given.ts';
import { detecting, illInstallation } from './ill-servers.ts';

/** A status, or what happens instead of a prompt response. */
export type Response = number | 'reset' | 'refused' | 'dropped' | { readonly afterMs: number };
export type Server = (now: number) => Response;

/** The leaky bucket of nginx's `limit_req`. With `delay`, requests within the burst wait for their turn, except the first `undelayed`. */
export function bucket(perMinute: number, burst: number, rejection: Response | 'delay', undelayed = 0): Server {
  let [excess, lastAt] = [0, -Infinity];
  return (now) => {
    const next = Math.max(0, excess - ((now - lastAt) * perMinute) / 60_000 + 1);
    if (next > burst) return rejection === 'delay' ? 503 : rejection;
    [excess, lastAt] = [next, now];
    return rejection === 'delay' ? { afterMs: (Math.max(0, next - undelayed) * 60_000) / perMinute } : 200;
  };
}

function measured(response: Response, timeoutMs: number, usualMs: number) {
  const unconnected = { status: null, tlsUs: null, firstByteUs: null };
  const timeout = (stage: string) => ({ status: null, error: `no answer within ${timeoutMs}ms (${stage})`, totalUs: 1_000 * timeoutMs });
  if (response === 'refused') return { ...unconnected, error: connectionRejected.ECONNREFUSED };
  if (response === 'reset') return { status: null, error: 'connection closed' };
  if (response === 'dropped') return { ...unconnected, ...timeout('connecting') };
  if (typeof response === 'number') return { status: response, error: response === 200 ? null : `status ${response}` };
  if (response.afterMs + usualMs >= timeoutMs) return timeout('waiting for the answer');
  return { status: 200, error: null, totalUs: 1_000 * Math.round(response.afterMs + usualMs) };
}

export interface Surroundings {
  /** So many names have the two servers, each with a check of its own. */
  readonly names?: number;
  /** The servers cannot tell so many overwatches apart, as behind a proxy. */
  readonly overwatches?: number;
  /** The time of a check that does not wait. */
  readonly usualMs?: number;
  /** Each request reaches the server up to so much later. */
  readonly jitterMs?: number;
  readonly seed?: number;
  readonly failureThreshold?: number;
}

/** The settings are those of `init` and `add`. */
function installationOf(names: readonly string[], intervalSeconds: number, failure_threshold: number | undefined) {
  const servers = names.flatMap((service) =>
    [a, b].map((address) => ({ service, address, health_check: { type: 'http', host: service, failure_threshold } })),
  );
  const domains = names.map((name) => ({ name, regions: ['eu'], answers: 'all', when_all_unhealthy: 'last_healthy' }));
  const validation = { check_interval: `${intervalSeconds}s`, check_timeout: '4s', retry_interval: '2s' };
  const installation = illInstallation(configurationOf({ regions: [{ name: 'eu', servers }], domains, ...detecting(validation) }));
  for (const service of names.slice(1)) installation.record(checked(a, 'ok', { service }), checked(b, 'ok', { service }));
  return installation;
}

function startChecks({ state, record }: ReturnType<typeof installationOf>, clock: Clock, checks: Check): void {
  const count = (results) => record(...results.map((data) => ({ type: 'validation.recorded', data })));
  const targets = validationTargets(state, () => new Map())();
  const checker = createHealthChecker({
    clock,
    checks,
    maxConcurrent: 16,
    mayRetry: (check) => looks.mayRetry(check),
    record: (results, _target, check) => looks.notice(results, check) && count(results),
  });
  const parts = { clock, checks, checkOf: checker.checkOf, targets: () => targets, openMax: 16, recordLater: count };
  const looks = createCloserLooks({ engine: { state, observe: record, logError: undefined }, ...parts });
  checker.setChecks(targets);
}

function harmsOf(state: State, name: string): readonly string[] {
  const [answer, comparison] = [answerOf(state, name), state.comparisons.get(name)];
  const removed = answer.candidates.filter((candidate) => !isSelected(candidate, answer)).map(({ address }) => `${address} is out`);
  const held = comparison?.outliers.map(({ address }) => `${address} is held`) ?? [];
  return [...removed, ...held, ...(comparison?.common ? ['overload'] : [])];
}

export function checkedPair(servers: Record<string, Server>, intervalSeconds = 5, surroundings: Surroundings = {}) {
  const { names: nameCount = 1, overwatches = 1, usualMs = 10, jitterMs = 0, seed = 1 } = surroundings;
  const names = Array.from({ length: nameCount }, (_, index) => (index === 0 ? app : `n${index}.${app}`));
  const installations = Array.from({ length: overwatches }, () => installationOf(names, intervalSeconds, surroundings.failureThreshold));
  const clock = virtualClock(installations[0].state.at);
  const random = seededRandom(seed, 'jitter');
  const requests: { address: string; at: number; isBad: boolean }[] = [];
  const checks = ({ address, timeoutMs }) => {
    const [at, lateMs] = [clock.now(), Math.floor(random() * (jitterMs + 1))];
    return new Promise((resolve) =>
      clock.schedule(at + lateMs, () => {
        const response = measured(servers[address](clock.now()), timeoutMs, usualMs + lateMs);
        const words = { totalUs: 1_000 * (usualMs + lateMs), firstByteUs: 9_000, ...response };
        const { data } = checked(address, words.error === null ? 'ok' : 'failed', words);
        requests.push({ address, at, isBad: !data.ok || data.totalUs > 1_000 * (usualMs + 500) });
        clock.schedule(at + data.totalUs / 1_000, () => resolve(data));
      }),
    );
  };
  for (const [index, installation] of installations.entries())
    clock.schedule(clock.now() + index * Math.floor(random() * 5_000), () => startChecks(installation, clock, checks));

  /** Returns what has harmed or alarmed anybody in this time, each with the second in which it began. */
  async function wait(seconds: number): Promise<Record<string, number>> {
    const found = {};
    for (let step = 0; step < 20 * seconds; step += 1) {
      await clock.moveTo(clock.now() + 50);
      for (const { pass } of installations) pass(50);
      for (let turn = 0; turn < 6; turn += 1) await undefined;
      if (step % 10 !== 0) continue;
      for (const { state } of installations) for (const harm of names.flatMap((name) => harmsOf(state, name))) found[harm] ??= step / 20;
    }
    return found;
  }

  return { wait, requests, now: clock.now };
}
