/**
 * Three overwatches with the same configuration, one of which fails under load, as clients see it. A host that is down sends
 * nothing, while a stopped process on a running host causes ICMP errors, so both cases are tested.
 */
import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { after, before, type TestContext, test } from 'node:test';
import { until } from '../support/until.ts';
import { freePort, startWebServer, type WebServer } from './overwatch-process.ts';
import { type Lookup, lookup, lookupTimeoutMs, percentile, seededChance } from './stub-resolver.ts';
import { type Trio, threeOverwatches } from './three-overwatches.ts';

const service = 'app.demo.local';
const webAddresses = ['127.0.0.44', '127.0.0.45', '127.0.0.46'] as const;
const all = webAddresses.join(' ');
const withoutLast = webAddresses.slice(0, 2).join(' ');
const ttlSeconds = 7;
const clients = 40;
/** The pause between two lookups of a client. */
const paceMs = 40;

let trio: Trio;
let webServers: WebServer[];
let webPort: number;
before(async () => {
  webPort = await freePort(webAddresses[0]);
  webServers = await Promise.all(webAddresses.map((address) => startWebServer(address, webPort)));
  trio = await threeOverwatches(
    ['127.0.0.41', '127.0.0.42', '127.0.0.43'],
    [
      'regions:',
      '  - name: demo',
      // Long timeouts, because the web servers run in the process that generates the load: only the closed one may fail.
      '    health_check: { type: http, path: /, interval: 1s, timeout: 1s, failure_threshold: 3, success_threshold: 1 }',
      '    servers:',
      ...webAddresses.map((address) => `      - { service: ${service}, address: ${address}, port: ${webPort} }`),
      'domains:',
      `  - { name: ${service}, regions: [demo], ttl: ${ttlSeconds}, answers: all }`,
    ],
  );
  await Promise.all(trio.members.map(({ start }) => start()));
});
after(async () => {
  await trio?.remove();
  await Promise.all((webServers ?? []).map(({ close }) => close()));
});

/** Clients that send lookups continuously. Each lookup counts for the phase in which it started. */
function askWithoutPause(seed: number) {
  const phases: Lookup[][] = [[]];
  let stopped = false;
  const client = async (number: number) => {
    const chance = seededChance(seed + number);
    while (!stopped) {
      const phase = phases.at(-1);
      phase?.push(await lookup(service, trio.members, chance));
      await new Promise((resolve) => setTimeout(resolve, paceMs));
    }
  };
  const running = Array.from({ length: clients }, (_, number) => client(number));
  return {
    /** The completed lookups of the current phase. */
    seen: (): readonly Lookup[] => phases.at(-1) ?? [],
    nextPhase: () => void phases.push([]),
    /** Stops all clients and returns all lookups by phase. */
    stop: async (): Promise<readonly (readonly Lookup[])[]> => {
      stopped = true;
      await Promise.all(running);
      return phases;
    },
  };
}

/** Asserts that every lookup returned one of these answers. While the last server leaves, the answer that still has it may have the short TTL. */
function assertServed(lookups: readonly Lookup[], ...expected: readonly string[]): void {
  const ttlsOf = (addresses: string) => (addresses === all && expected.length > 1 ? [ttlSeconds, 5] : [ttlSeconds]);
  const wrong = lookups.filter(
    ({ addresses = '', ttlSeconds: ttl = 0 }) => !expected.includes(addresses) || !ttlsOf(addresses).includes(ttl),
  );
  assert.deepEqual(wrong.slice(0, 3), [], `${wrong.length} of ${lookups.length} lookups did not return ${expected.join(' or ')}`);
}

const attempts = (lookups: readonly Lookup[], attempt: string, address: string) =>
  lookups.flatMap(({ asked }) => asked).filter((one) => one.address === address && one.attempt === attempt).length;

function report(test: TestContext, title: string, lookups: readonly Lookup[]): { readonly median: number; readonly p99: number } {
  const times = lookups.map(({ ms }) => ms);
  const [median, p99, longest] = [percentile(times, 0.5), percentile(times, 0.99), percentile(times, 1)];
  const moved = lookups.filter(({ asked }) => asked.length > 1).length;
  const failed = lookups.filter(({ addresses }) => addresses === undefined).length;
  const figures = `median ${median.toFixed(1)} ms, p99 ${p99.toFixed(1)} ms, longest ${longest.toFixed(1)} ms`;
  test.diagnostic(`${title}: ${lookups.length} lookups, ${failed} failed, ${moved} used a second nameserver; ${figures}`);
  return { median, p99 };
}

const answersOf = (index: number) => {
  const member = trio.members[index];
  assert(member !== undefined);
  return lookup(service, [member], () => 0.5);
};
const agreed = (expected: string, ...members: readonly number[]) =>
  until(`overwatches ${members.join(', ')} answer ${expected}`, async () => {
    const answers = await Promise.all(members.map(answersOf));
    return answers.every(({ addresses }) => addresses === expected);
  });

test('no lookup fails when one of three overwatches stops or is unreachable, and it serves again after its restart', async (test) => {
  const seed = Number(process.env.OPENGSLB_SEED ?? 20261121);
  test.diagnostic(`seed ${seed} (set OPENGSLB_SEED for another one); ${clients} clients, timeout ${lookupTimeoutMs} ms per nameserver`);
  const [, dying] = trio.members;
  const { address, dnsPort } = dying;
  // Until each server was checked once, the first healthy one is the only answer for a moment.
  for (const { name, url } of trio.members) {
    await until(`${name} has checked every server`, async () => (await fetch(`${url}/api/v1/ready`)).ok);
  }
  await agreed(all, 0, 1, 2);

  const load = askWithoutPause(seed);
  const blackHole = createSocket('udp4');
  try {
    await until('the clients send lookups', () => load.seen().length > 1_000);
    for (const member of trio.members)
      assert(attempts(load.seen(), 'answered', member.address) > 200, `${member.name} received too few queries`);
    report(test, 'three running', load.seen());

    load.nextPhase();
    await dying.kill();
    await until('lookups hit the stopped overwatch', () => attempts(load.seen(), 'refused', address) > 300);
    report(test, 'one stopped, its host sends ICMP errors', load.seen());

    // The port is bound but never read: packets are lost, as on the way to a host that is down.
    await once(blackHole.bind(dnsPort, address), 'listening');
    load.nextPhase();
    await until('lookups hit the unreachable overwatch', () => attempts(load.seen(), 'silent', address) > 100, { withinMs: 30_000 });
    const { median, p99 } = report(test, 'one unreachable', load.seen());
    assert(median < lookupTimeoutMs / 2, 'most lookups are not delayed');
    assert(p99 >= lookupTimeoutMs - 10 && p99 < 2 * lookupTimeoutMs, `p99 is one timeout, not two: ${p99}`);

    // The servers change during its downtime: it has to detect that itself after the restart.
    load.nextPhase();
    await webServers.pop()?.close();
    await agreed(withoutLast, 0, 2);
    await new Promise<void>((resolve) => blackHole.close(resolve));
    await dying.start();
    assert.notEqual((await answersOf(1)).addresses, undefined, 'it answers immediately');
    await agreed(withoutLast, 0, 1, 2);

    load.nextPhase();
    await until('the restarted overwatch receives queries', () => attempts(load.seen(), 'answered', address) > 300);
    report(test, 'three running again', load.seen());
  } finally {
    const [alive, killed, silent, changing, again] = await load.stop();
    // A lookup that started during the outage may have ended after the last web server was closed.
    assertServed(
      [alive, killed].flatMap((phase = []) => phase),
      all,
    );
    assertServed(
      [silent, changing].flatMap((phase = []) => phase),
      all,
      withoutLast,
    );
    assertServed(again ?? [], withoutLast);
    const withSecondQuery = [alive, again].flatMap((phase = []) => phase).filter(({ asked }) => asked.length > 1);
    assert.deepEqual(withSecondQuery, [], 'no lookup needs a second nameserver while all three run');
  }
});
