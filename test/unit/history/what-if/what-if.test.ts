/** Recorded events under another policy. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { machineIo } from '../../../../src/cli/machine-io.ts';
import type { EventSource } from '../../../../src/engine/log/log.ts';
import { openMemoryLog } from '../../../../src/engine/log/memory-log.ts';
import { openReplaySource } from '../../../../src/engine/log/offline-log.ts';
import type { Configuration } from '../../../../src/events/settings/configuration.ts';
import { type OtherPolicy, policyOfConfiguration } from '../../../../src/history/what-if/other-policy.ts';
import { applyTo, newBranch } from '../../../../src/history/what-if/policy-branch.ts';
import { policyOf, SettingError, type Settings } from '../../../../src/history/what-if/policy-settings.ts';
import { type WhatIfOptions, whatIf } from '../../../../src/history/what-if/what-if.ts';
import {
  a,
  app,
  at,
  b,
  c,
  checked,
  configured,
  domainChanged,
  type Moment,
  oneDomain,
  overridden,
  registered,
  someone,
} from '../../../support/given.ts';

const outage = join(import.meta.dirname, '../../../../replay-fixtures/outage.ndjson');

interface CheckResult {
  readonly at: number;
  readonly ok: boolean;
}

/** The checks in the recording, by server, read without any code of the program. */
function recordedChecks(): readonly (readonly CheckResult[])[] {
  const servers = new Map<string, CheckResult[]>();
  for (const line of readFileSync(outage, 'utf8')
    .split('\n')
    .filter((text) => text.includes('"validation.recorded"'))) {
    const { at, data } = JSON.parse(line) as { at: number; data: { address: string; ok: boolean } };
    servers.set(data.address, [...(servers.get(data.address) ?? []), { at, ok: data.ok }]);
  }
  return [...servers.values()];
}

/** By hand: from the first failed check of a series to the one that reaches the threshold, or to the next success. No two servers fail at once. */
function wrongMsByHand(threshold: number): number {
  let wrongMs = 0;
  for (const checks of recordedChecks()) {
    for (const [index, { at, ok }] of checks.entries()) {
      if (ok || checks[index - 1]?.ok === false) continue;
      const series = checks.slice(index);
      const length = series.findIndex((check) => check.ok);
      const end = series[Math.min(threshold - 1, length)] as CheckResult;
      wrongMs += end.at - at;
    }
  }
  return wrongMs;
}

async function logOf(...moments: readonly Moment[]) {
  const log = openMemoryLog({ node: 'test' });
  for (const { at, facts } of moments) await log.append(facts, at, { sync: true });
  return log;
}

async function compared(source: EventSource, settings: Settings, options: Partial<WhatIfOptions> = {}) {
  const { outcomes } = await whatIf(source, { policies: [policyOf(settings)], ...options });
  const [recorded, other] = outcomes;
  assert.ok(other !== undefined);
  return { recorded, other };
}

describe('another policy', () => {
  it('on the recorded outage has the seconds of wrong answers that the recorded checks have by hand', async () => {
    const { source } = await openReplaySource(machineIo, outage, { skipBad: false });
    const thresholds = [1, 2, 3, 5];
    const { outcomes } = await whatIf(source, { policies: thresholds.map((failure_threshold) => policyOf({ failure_threshold })) });
    const wrong = outcomes.map(({ services }) => services[0]?.wrongMs);
    assert.deepEqual(wrong, [wrongMsByHand(2), ...thresholds.map(wrongMsByHand)], 'the recorded threshold is 2');
    assert.ok(wrongMsByHand(5) > wrongMsByHand(3) && wrongMsByHand(3) > wrongMsByHand(2), 'the recording has enough failures');
  });

  const failing = [1_000, 2_000, 3_000, 4_000].map((moment) => at(moment, checked(a, 'failed')));
  const outageOf = (configuration: Configuration) => [at(0, ...configured(configuration), checked(a, 'ok'), checked(b, 'ok')), ...failing];

  it('applies to domains that were set at run time, and says that another file does not', async () => {
    const change = domainChanged(app, { regions: ['eu'], ttl: 9 });
    const edits = { domains: { changed: [change.data], reset: [] }, regions: { changed: [], reset: [] } };
    for (const event of [change, { type: 'configuration.changed', data: edits } as const]) {
      const log = await logOf(at(0, ...configured(oneDomain([a])), event));
      const ttlUnder = async (policy: OtherPolicy) => {
        const branch = newBranch(policy);
        for await (const events of log.readEvents()) for (const each of events) applyTo(branch, each, new Map());
        return branch.state.configuration?.domains.get(app)?.ttl;
      };
      assert.deepEqual([await ttlUnder(policyOf({ ttl: 2 })), await ttlUnder(policyOf({ answers: 'all' }))], [2, 9]);
      const { outcomes } = await whatIf(log, { policies: [policyOfConfiguration('other', oneDomain([a], { ttl: 2 }))] });
      assert.match(String(outcomes[1]?.limits), /take precedence over the other settings of name app.example.com/);
    }
  });

  it('reports where the answers part', async () => {
    const { recorded, other } = await compared(await logOf(...outageOf(oneDomain([a, b]))), { failure_threshold: '2' });
    assert.equal(recorded.parting, null);
    assert.deepEqual([other.parting?.at, other.parting?.service], [2_000, app]);
    assert.deepEqual(other.parting?.other?.A?.addresses, [{ address: b, share: 1 }]);
    assert.deepEqual(
      [recorded, other].map(({ services }) => services[0]?.wrongMs),
      [2_000, 1_000],
    );
  });

  it('applies to servers that the API registered', async () => {
    const own = registered(c, { health_check: { failure_threshold: 4 } });
    const moments = [
      at(0, ...configured(oneDomain([a])), own, checked(c, 'ok'), checked(a, 'ok')),
      ...[1_000, 2_000, 3_000, 4_000].map((moment) => at(moment, checked(c, 'failed'))),
    ];
    const { recorded, other } = await compared(await logOf(...moments), { failure_threshold: 2 });
    assert.deepEqual(
      [recorded, other].map(({ services }) => services[0]?.wrongMs),
      [3_000, 1_000],
    );
  });

  it('replaces the whole configuration, and reports servers without recorded checks', async () => {
    const log = await logOf(...outageOf(oneDomain([a, b])));
    const without = oneDomain([{ address: b, weight: 7 }, c], { routing_algorithm: 'weighted' });
    const { outcomes } = await whatIf(log, { policies: [policyOfConfiguration('other.yaml', without)] });
    assert.equal(outcomes[1]?.services[0]?.wrongMs, 0, 'the failed server is not part of it');
    assert.match(outcomes[1]?.limits.join() ?? '', /1 server without recorded checks .* 192\.0\.2\.3:80 of app\.example\.com/);
  });

  it('has no result for what only the other configuration contains', async () => {
    const log = await logOf(...outageOf(oneDomain([a, b])));
    const moved = oneDomain([c]);
    const others = {
      ...moved,
      domains: [...moved.domains, { ...(moved.domains[0] as Configuration['domains'][number]), name: 'new.example.com' }],
    };
    const { outcomes } = await whatIf(log, { policies: [policyOfConfiguration('other.yaml', others)] });
    assert.deepEqual(
      outcomes[1]?.services.map(({ service, noAnswerMs }) => [service, noAnswerMs]),
      [[app, 0]],
    );
  });

  it('begins at a later moment with the state of that time', async () => {
    const log = await logOf(...outageOf(oneDomain([a, b])));
    const { recorded, other } = await compared(log, { failure_threshold: 2 }, { from: { at: 1_500 }, to: { at: 2_500 } });
    assert.deepEqual(
      [recorded, other].map(({ services }) => services[0]?.wrongMs),
      [1_000, 500],
    );
    assert.match(other.limits.join(), /At the beginning, each server has the status/);
  });

  it('says so if the node recorded other answers than its policy gives now', async () => {
    const log = await logOf(...outageOf(oneDomain([a, b])), at(5_000, { type: 'node.attested', data: { answers: '1'.repeat(64) } }));
    assert.match((await compared(log, { ttl: 5 })).other.limits.join(), /^The recorded policy is recomputed/);
  });

  it('names what the recording cannot tell', async () => {
    const reaction = { ...overridden(a, 'down'), actor: someone };
    const log = await logOf(...outageOf(oneDomain([a, b])), at(5_000, reaction));
    const limitsOf = async (settings: Settings) => (await compared(log, settings)).other.limits.join('\n');
    assert.equal(await limitsOf({ ttl: 5 }), '');
    assert.match(await limitsOf({ interval: '1s' }), /2 servers would be checked at another interval/);
    assert.match(await limitsOf({ timeout: '1s' }), /another timeout/);
    assert.match(await limitsOf({ type: 'tcp' }), /in another way/);
    assert.match(
      await limitsOf({ failure_threshold: 1 }),
      /a request of a person or tool applies as recorded, such as #\d+: override down/,
    );
    const vantage = {
      'overwatch.validation.vantage_points': [{ name: 'va', url: 'https://va.example.com', token: 'a token, long enough' }],
    };
    assert.match(await limitsOf(vantage), /no recorded votes of the vantage points va/);
  });

  it('names what the recording cannot tell about retries', async () => {
    const limitsOf = async (validation: object, settings: Settings) => {
      const log = await logOf(...outageOf({ ...oneDomain([a, b]), overwatch: { validation } }));
      return (await compared(log, settings)).other.limits.join('\n');
    };
    assert.match(await limitsOf({}, { retry_interval: '1s' }), /^2 servers would be checked with another retry_interval[^\n]*$/);
    assert.match(await limitsOf({}, { 'overwatch.validation.recheck_region_after': '3' }), /another recheck_region_after/);
    assert.match(await limitsOf({ retry_interval: '1s' }, { failure_threshold: 5 }), /2 servers had retries, which ended at the recorded/);
    assert.doesNotMatch(await limitsOf({}, { failure_threshold: 5 }), /retries/);
    assert.equal(await limitsOf({ retry_interval: '1s', recheck_region_after: 3 }, { ttl: 5 }), '');
  });

  it('warns if a region overrules a changed default', async () => {
    const regional = oneDomain([a]);
    const configuration = {
      ...regional,
      regions: regional.regions.map((region) => ({ ...region, health_check: { failure_threshold: 2 } })),
    };
    const { other } = await compared(await logOf(...outageOf(configuration)), { 'overwatch.validation.failure_threshold': 1 });
    assert.match(other.limits.join(), /no effect on regions with their own failure_threshold: eu/);
  });
});

describe('a setting of another policy', () => {
  const configuration = oneDomain([a, { address: b, region: 'us' }]);

  for (const [path, value, changed] of [
    ['overwatch.validation.failure_threshold', '2', ({ overwatch }: Configuration) => overwatch.validation.failure_threshold],
    ['regions.us.health_check.success_threshold', '2', ({ regions }: Configuration) => regions[1]?.health_check.success_threshold],
    ['regions[us].health_check.success_threshold', 2, ({ regions }: Configuration) => regions[1]?.health_check.success_threshold],
    [`domains.${app}.ttl`, '2', ({ domains }: Configuration) => domains[0]?.ttl],
    [`domains[${app}].ttl`, '2', ({ domains }: Configuration) => domains[0]?.ttl],
    ['domains.*.ttl', '2', ({ domains }: Configuration) => domains[0]?.ttl],
    ['ttl', '2', ({ domains }: Configuration) => domains[0]?.ttl],
    ['answers', '2', ({ domains }: Configuration) => domains[0]?.answers],
    ['failure_threshold', '2', ({ regions }: Configuration) => regions[0]?.health_check.failure_threshold],
  ] as const) {
    it(`has the path ${path}`, () => {
      assert.equal(changed(policyOf({ [path]: value }).configurationFor(configuration)), 2);
    });
  }

  it('can be a list, true or false, or removed', () => {
    const { domains, dns } = policyOf({ 'domains.*.regions': 'us, eu', 'dns.return_last_healthy': 'true', ttl: '' }).configurationFor(
      oneDomain([a, { address: b, region: 'us' }], { ttl: 9 }),
    );
    assert.deepEqual([domains[0]?.regions, dns.return_last_healthy, domains[0]?.ttl], [['us', 'eu'], true, undefined]);
  });

  for (const [path, value, problem, remedy] of [
    ['failure_treshold', 2, /no setting failure_treshold/, /overwatch\.validation\.failure_threshold\?/],
    ['overwatch.failure_threshold', 2, /no setting/, /overwatch\.validation\.failure_threshold\?/],
    ['domains.*.tll', 2, /no setting/, /domains\.\*\.ttl\?/],
    ['regions.asia.health_check.interval', '1s', /has no asia/, /eu, us/],
    ['logging.level', 'debug', /does not affect answers/, /domains, regions/],
    ['failure_threshold', 'two', /failure_threshold=two is not valid/, /configuration\.md/],
    ['domains.*.regions', 'asia', /no region named asia/, /eu/],
    ['', 2, /no setting/, /begin with/],
    ['overwatch.agent_tokens.__proto__.token', 'a token, long enough', /no setting/, /agent_tokens/],
    ['overwatch.agent_tokens.constructor.max_share', 7, /is not valid/, /configuration\.md/],
  ] as const) {
    it(`is rejected: ${path}=${value}`, () => {
      assert.throws(
        () => policyOf({ [path]: value }).configurationFor(configuration),
        (error) => error instanceof SettingError && problem.test(error.message) && remedy.test(error.remedy),
      );
      assert.ok(!('token' in {}) && !('max_share' in Object), 'other objects are unchanged');
    });
  }
});
