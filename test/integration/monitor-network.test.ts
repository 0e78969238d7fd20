/** Monitors in their own network: durations compared with curl, ICMP, and names that are never resolved. */
import assert from 'node:assert/strict';
import { before, describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { inOwnNetwork, whyNoNamespaces } from '../e2e/network-namespaces.ts';
import { isClose, type Measurements, type Phases, phaseNames } from './monitor-in-namespace.ts';

const needsRoot = process.getuid?.() === 0 ? undefined : 'needs root: the name server has port 53';

describe('monitors in their own network', { skip: whyNoNamespaces() ?? needsRoot ?? false }, () => {
  let measured: Measurements;
  before(async () => {
    const program = fileURLToPath(new URL('./monitor-in-namespace.ts', import.meta.url));
    const { code, stdout, stderr } = await inOwnNetwork([program, 'measure']);
    assert.equal(code, 0, stderr);
    measured = JSON.parse(stdout) as Measurements;
  });

  test('each phase lasts as long as that of curl, within 2 ms', () => {
    for (const [name, timing] of Object.entries(measured.timings)) assert.ok(isClose(timing), `${name} ${JSON.stringify(timing)}`);
  });

  test('a delay belongs to its phase', () => {
    const least: Readonly<Record<string, Partial<Record<(typeof phaseNames)[number], number>>>> = {
      plain: { connect: 1, firstByte: 1, transfer: 1 },
      TLS: { connect: 1, tls: 500 },
      'slow DNS': { dns: 79_000 },
      'slow DNS and TLS': { dns: 79_000, tls: 500 },
      'slow response': { firstByte: 59_000, transfer: 30_000 },
      redirect: { dns: 79_000, connect: 1 },
      // An IPv6 address that drops packets, and an IPv4 address that gets its turn after 200 ms.
      'dead family': { dns: 79_000, connect: 199_000 },
    };
    assert.deepEqual(Object.keys(measured.timings), Object.keys(least));
    for (const [name, phases] of Object.entries(least)) {
      const { monitor } = measured.timings[name] as { readonly monitor: Phases };
      for (const [index, phase] of phaseNames.entries())
        assert.ok((monitor[index] ?? 0) >= (phases[phase] ?? 0), `${name} ${phase}: ${monitor[index]}`);
      assert.equal((monitor[phaseNames.indexOf('tls')] ?? 0) > 0, name.includes('TLS'), name);
    }
  });

  test('ICMP works for both families, and a missing permission is named', () => {
    const results = Object.entries(measured.icmp).map(([url, { address, error }]) => [url, address, error]);
    assert.deepEqual(results, [
      [
        'not permitted',
        '127.0.0.1',
        'this machine does not permit ICMP: write "net.ipv4.ping_group_range = 0 2147483647" to /etc/sysctl.d/60-ping.conf, and run sysctl --system',
      ],
      ['icmp://127.0.0.1', '127.0.0.1', null],
      ['icmp://[::1]', '::1', null],
      ['icmp://checks.example', '127.0.0.1', null],
      ['icmp://198.51.100.1', '198.51.100.1', 'network unreachable'],
    ]);
  });

  test('a failure names the cause, and the search list applies', () => {
    assert.deepEqual(measured.failures, {
      // The refused connection, not the other address, to which there is no route.
      'tcp://half-reachable.example:81': 'connection refused',
      'http://no-address.example': 'the name has no address',
      'http://no-name.example': 'the name does not exist',
      'http://a.silent.example': 'no answer within 500ms (resolving the name)',
      'tcp://checks:80': null,
    });
  });

  test('names without an answer do not delay others', () => {
    const { error, dnsUs } = measured.besideSilentNames;
    assert.equal(error, null);
    assert.ok(dnsUs !== null && dnsUs < 2_000_000, `${dnsUs}`);
  });
});
