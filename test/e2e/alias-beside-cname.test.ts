/** Behind unbound, an ALIAS gives clients what a CNAME with the same target does, apart from the differences that the manual lists. */
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { types } from '../../src/dns/protocol/codes.ts';
import { missing } from '../support/programs.ts';
import { type NameAnswers, startRecursiveResolver } from '../support/recursive-resolver.ts';
import { startUnbound } from '../support/unbound.ts';
import { until } from '../support/until.ts';
import { makeFolder, startOverwatchProcess } from './overwatch-process.ts';

const addresses = (count: number, from = 1) => Array.from({ length: count }, (_, index) => `127.0.8.${from + index}`);
const working: readonly NameAnswers[] = [
  { A: addresses(1) },
  { A: addresses(2), ttl: 0 },
  { A: addresses(40, 2) },
  { A: addresses(1, 9), AAAA: ['::1'] },
  { AAAA: ['::1'] },
  // A traffic manager changes a CNAME with a short TTL, in front of addresses with a long one.
  { A: addresses(1, 99), ttl: 3_600, cname: 'site.cloud.test' },
];
/** Undefined: NXDOMAIN. */
const kinds = [...working, {}, 'SERVFAIL', undefined] as const;
const changes = kinds.flatMap((before) => kinds.map((after) => [before, after]));

test('an alias equals a CNAME after each change of its target, or keeps its addresses', { skip: missing('unbound') }, async (context) => {
  const resolver = await startRecursiveResolver();
  context.after(() => resolver.close());
  function setTargets(phase: number): void {
    resolver.names.clear();
    for (const [index, { [phase]: answers }] of changes.entries()) if (answers) resolver.names.set(`t${index}.cloud.test`, answers);
    resolver.names.set('site.cloud.test', { A: addresses(1, 99), ttl: 3_600 });
  }
  setTargets(0);
  const made = await makeFolder({ addresses: ['127.0.0.71'], port: 9 });
  context.after(() => made.remove());
  const records = changes.flatMap((_, index) =>
    ['alias', 'cname'].map((type) => ({ name: `${type}${index}`, type: type.toUpperCase(), target: `t${index}.cloud.test` })),
  );
  const text = (await readFile(made.configFile, 'utf8'))
    .replace(/ {2}dnssec:\n.*\n.*\n/, `  resolvers: ["${resolver.endpoint}"]\n`)
    .replace('  zones:\n', '  alias_networks: [127.0.0.0/8, "::1/128"]\n$&')
    .replace('      nameservers:', `      records: ${JSON.stringify(records)}\n$&`);
  await writeFile(made.configFile, text);
  const overwatch = await startOverwatchProcess(made.configFile);
  context.after(() => overwatch.end('SIGKILL'));

  const last: string[][] = [];
  for (const phase of [0, 1]) {
    setTargets(phase);
    const [stubs, forwardTo] = [{ 'demo.local': [overwatch.dnsPort] }, Number(resolver.endpoint.split(':')[1])];
    // unbound remembers SERVFAIL for some seconds, even without a cache.
    const unbound = await startUnbound({ folder: made.folder, name: `phase${phase}`, stubs, forwardTo });
    context.after(() => unbound.end());
    async function addressesOf(label: string): Promise<string[]> {
      const responses = await Promise.all([types.A, types.AAAA].map((type) => unbound.ask(`${label}.demo.local`, type)));
      return responses.flatMap(({ lines }) => lines.flatMap((line) => / A+ (\S+)$/.exec(line)?.[1] ?? [])).sort();
    }
    async function compare(change: (typeof changes)[number], index: number): Promise<void> {
      const [ofCname, what] = [await addressesOf(`cname${index}`), `phase ${phase} of ${JSON.stringify(change)}`];
      assert.equal(ofCname.length > 0, working.includes(change[phase]), what);
      if (ofCname.length > 0) last[index] = ofCname;
      await until(what, async () => isDeepStrictEqual(await addressesOf(`alias${index}`), last[index] ?? []));
    }
    await Promise.all(changes.map(compare));
  }
});
