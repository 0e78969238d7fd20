/** The files of the resolver. `monitor-timings.test.ts` resolves names with a real DNS server. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseHosts, parseSearch, resolveName, searchedNames } from '../../../../../src/inputs/health/connection/resolve-name.ts';
import { machine } from '../../../../../src/platform/host/machine.ts';

test('a name has all of its addresses in the hosts file', () => {
  const hosts = parseHosts(
    '# 192.0.2.9 no\n192.0.2.1\tShop shop.example # main\n2001:db8::1 shop\n192.0.2.1 shop\nbad shop\n\n::1 localhost',
  );
  assert.deepEqual(
    [...hosts],
    [
      ['shop', ['192.0.2.1', '2001:db8::1']],
      ['shop.example', ['192.0.2.1']],
      ['localhost', ['::1']],
    ],
  );
  assert.deepEqual([...parseHosts('')], [['localhost', ['127.0.0.1', '::1']]]);
});

test('names with few dots are searched in the domains first', () => {
  const kubernetes = 'nameserver 10.0.0.10\nsearch shop.svc.local svc.local\noptions timeout:1 ndots:5';
  const rows: readonly (readonly [file: string, name: string, names: readonly string[]])[] = [
    ['', 'db', ['db']],
    ['search a.example b.example', 'db', ['db.a.example', 'db.b.example', 'db']],
    ['search a.example', 'db.c.example', ['db.c.example', 'db.c.example.a.example']],
    ['search a.example', 'db.', ['db.']],
    ['domain a.example\nsearch b.example ; comment', 'db', ['db.b.example', 'db']],
    ['search .', 'db', ['db']],
    [kubernetes, 'db.example', ['db.example.shop.svc.local', 'db.example.svc.local', 'db.example']],
  ];
  for (const [file, name, names] of rows) assert.deepEqual(searchedNames(name, parseSearch(file)), names, `${name} with ${file}`);
});

test('localhost needs no DNS server', async () => {
  const addresses = await resolveName(machine, 'LocalHost', AbortSignal.abort());
  assert.ok(addresses.every((address) => address === '::1' || address.startsWith('127.')));
  assert.notEqual(addresses.length, 0);
});
