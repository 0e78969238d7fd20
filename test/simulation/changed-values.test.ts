/** What commands print of the values that they change, and single values of records. Each test continues the previous one. */
import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { createOverwatches } from './overwatches.ts';

const { attempt, run, write, init, join } = createOverwatches();
const zone = 'gslb.example.com';
const [txt, app, pool] = [`${zone} TXT`, `app.${zone}`, `pool.${zone}`];
const force = '--force --reason test';

const valuesIn = (output: string): string => (output.match(/^(?:[-+~]| {3}) .*/gm) ?? []).join('\n');

/** The lines that the dry run, the result and the list on the peer all have. */
async function shown(command: string): Promise<string> {
  const preview = valuesIn(await run('ns1', `${command} --dry-run`));
  assert.equal(valuesIn(await run('ns1', command)), preview);
  assert.equal(valuesIn((await run('ns2', 'changes --limit 1')).replace(/^ {2}/gm, '')), preview);
  return preview;
}

before(async () => {
  await init(zone);
  await join('ns2');
});

test('records set names the value that it deletes, and the way to keep it', async () => {
  assert.equal(await shown(`records set ${txt} first --ttl 77`), `+ record ${txt}: "first" (ttl 77)`);
  const preview = await attempt('ns1', `records set ${txt} second --dry-run`);
  assert.match(preview.stdout, /^ {4}deletes "first"$/m);
  assert.match(preview.stderr, /would delete "first".*opengslb records add/);
  const { stderr } = await attempt('ns1', `records set ${txt} second`);
  const [, undo = ''] = /has deleted "first".*opengslb (undo \w+)/.exec(stderr) ?? [];
  assert.match(await shown(undo), /"second" -> "first" \(ttl 77\)/);
  assert.doesNotMatch((await attempt('ns1', `records set ${txt} first second --dry-run`)).stderr, /delete/);
});

test('one value is added and removed, and the others keep their TTL', async () => {
  assert.match(await shown(`records add ${txt} second`), /-> "first" \(ttl 77\), "second" \(ttl 77\)$/);
  assert.match(await run('ns2', `records add ${txt} second`), /already there: no change/);
  assert.doesNotMatch(await run('ns2', `records set ${txt} second first --ttl 77`), /^change /m);
  const missing = await attempt('ns1', `records remove ${txt} first Second`);
  assert.deepEqual([missing.code, /has no TXT record "Second"/.test(missing.stderr)], [1, true]);
  assert.match(await shown(`records remove ${txt} first`), /-> "second" \(ttl 77\)\n {4}deletes "first"$/);
  assert.match(await shown(`records add ${txt} third --ttl 5`), /-> "second" \(ttl 5\), "third" \(ttl 5\)$/);
  assert.match(await shown(`records remove ${txt} second third ${force}`), /^- record .*\n {4}was "second"/);
});

test('another spelling is the same value', async () => {
  for (const [set, one, other] of [
    [`${pool} AAAA`, '2001:db8::1', '2001:DB8:0::0001'],
    [`${pool} MX`, '"10 @"', '"10 GSLB.example.com."'],
    [`${pool} CAA`, '"0 issue ca.example"', '"0 ISSUE ca.example"'],
    [`${pool} HTTPS`, '"1 . alpn=h2 ipv6hint=2001:db8::1"', '"1 . ipv6hint=2001:db8:0::1 alpn=h2"'],
  ]) {
    await run('ns1', `records add ${set} ${one} ${force}`);
    assert.match(await run('ns1', `records add ${set} ${other}`), /no change/);
    assert.match(await run('ns1', `records remove ${set} ${other} ${force}`), /^- record/m);
  }
});

test('other subjects have the same form, also if the response has no body', async () => {
  for (const [command, lines] of [
    ['regions add eu countries=DE', /^\+ region eu\n {4}with .*countries=DE/],
    ['regions set eu health_check.path=/up', /^~ region eu\n {4}health_check.path: \S+ -> \/up$/],
    [`domains add ${app} regions=eu ttl=30`, /^\+ name app\S+ .*ttl=30/],
    [`domains set ${app} ttl=5`, /^~ name app\S+\n {4}ttl: 30 -> 5$/],
    [`servers add ${app} 10.0.9.1:80 --region eu`, /^\+ server app\S+ 10.0.9.1:80: region=eu/],
    [`servers set ${app} 10.0.9.1:80 --weight 7`, /weight: 100 -> 7$/],
    ['geo set 10.200.0.0/16 eu', /^\+ network 10.200.0.0\/16: region eu/],
    ['geo remove 10.200.0.0/16', /^- network 10.200.0.0\/16: region eu/],
    [`domains remove ${app}`, /^- name app\S+\n {4}was .*ttl=5.*\n- server .*\n {4}was region=eu weight=7$/],
    ['zones add example.org', /^\+ zone example.org$/],
  ] as const)
    assert.match(await shown(/^(geo|zones)/.test(command) ? command : `${command} ${force}`), lines);
});

test('a large change lists its first subjects, and counts the others', async () => {
  const records = Array.from({ length: 130 }, (_, index) => ({ name: `n${index}`, type: 'TXT', text: 'x' }));
  write('ns1', 'many.yaml', JSON.stringify({ dns: { zones: [{ name: zone, records }] } }));
  assert.equal((await run('ns1', 'apply many.yaml')).match(/^\+ record/gm)?.length, 130);
  const output = await run('ns1', `undo ${force}`);
  assert.equal(output.match(/^- record/gm)?.length, 100);
  assert.match(output, /^30 more: opengslb changes \w{12}$/m);
});

test('a change prints its result, and the nodes and the key only if one of them has not responded', async () => {
  const set = (value: string) => `records set note.${zone} TXT ${value}`;
  assert.match(await run('ns1', `${set('one')} --dry-run`), /^new events +answer before/);
  assert.match(await run('ns1', set('one')), /^set\nchange \w+: applied on ns1, ns2\n\+ record note\S+ TXT: "one"\n$/);
  assert.equal(JSON.parse(await run('ns1', `${set('two')} --key second --json`)).key, 'second');
  const { stdout } = await attempt('ns1', `${set('three')} --key third --api http://127.0.0.1:1`);
  assert.match(stdout, /^node +result +error\n\S+ +unreachable .*\n.*--key third\n$/);
});
