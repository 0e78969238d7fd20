/** An ALIAS at the apex of a signed zone, on a real overwatch behind a validating unbound. */
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { types } from '../../src/dns/protocol/codes.ts';
import { missing } from '../support/programs.ts';
import { startRecursiveResolver } from '../support/recursive-resolver.ts';
import { startUnbound } from '../support/unbound.ts';
import { until } from '../support/until.ts';
import { makeFolder, resolve, runProgram, startOverwatchProcess } from './overwatch-process.ts';

const [zone, target] = ['demo.local', 'lb.cloud.test'];

test('unbound validates the addresses of an alias, and the denial of other types', { skip: missing('unbound') }, async (context) => {
  const resolver = await startRecursiveResolver(0, new Map([[target, 'SERVFAIL']]));
  context.after(() => resolver.close());
  const made = await makeFolder({ addresses: ['127.0.0.71'], port: 9 });
  context.after(() => made.remove());
  const records = `[{ type: ALIAS, target: ${target}, ttl: 1 }, { name: own, type: ALIAS, target: ns1.${zone} }]`;
  const text = (await readFile(made.configFile, 'utf8'))
    .replace(/ {2}dnssec:\n.*\n.*\n/, `  resolvers: ["${resolver.endpoint}"]\n`)
    .replace('  zones:\n', '  alias_networks: [127.0.0.0/8]\n$&')
    .replace('      nameservers:', `      records: ${records}\n$&`);
  await writeFile(made.configFile, text);
  const overwatch = await startOverwatchProcess(made.configFile);
  context.after(() => overwatch.end('SIGKILL'));
  const { stdout } = await runProgram('dnssec', 'ds', '--api', overwatch.apiUrl.replace('/api/v1', ''));
  const [anchor = ''] = /DS \d+ \d+ 2 [0-9a-f]{64}/i.exec(stdout) ?? assert.fail(stdout);
  const stubs = { [zone]: [overwatch.dnsPort] };
  const unbound = await startUnbound({ folder: made.folder, anchor: `${zone}. ${anchor}`, stubs });
  context.after(() => unbound.end());
  const secure = (...lines: readonly string[]) => ({ rcode: 'NOERROR', isSecure: true, lines });

  assert.equal(await resolve(overwatch.dnsPort, zone), 'SERVFAIL');
  assert.deepEqual(await unbound.ask(zone, types.MX), secure(), unbound.said());
  assert.deepEqual(await unbound.ask(`own.${zone}`, types.A), secure(`own.${zone} A 127.0.0.1`), unbound.said());

  resolver.names.set(target, { A: ['127.0.0.81'] });
  await until('the alias has an address', async () => (await resolve(overwatch.dnsPort, zone)) === '127.0.0.81');
  assert.deepEqual(await unbound.ask(zone, types.A), secure(`${zone} A 127.0.0.81`), unbound.said());
  assert.deepEqual(await unbound.ask(zone, types.AAAA), secure(), unbound.said());
  assert.deepEqual(new Set(resolver.queries), new Set([`A ${target}`, `AAAA ${target}`]));
});
