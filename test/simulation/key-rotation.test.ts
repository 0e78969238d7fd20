/**
 * An overwatch rotates the keys of three zones, while a validator checks every answer.
 *
 *     zone             its parent
 *     punctual.test    publishes the DS record when CDS requests it, on both servers
 *     late.test        publishes it much later, and on one of its servers later than on the other
 *     never.test       never publishes it
 */
import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { decode } from 'dns-packet';
import { createOperator } from './operator.ts';
import { overwatchText, parentServers, startParent, startValidator } from './signed-zones.ts';

const [punctual, late, never] = ['punctual.test', 'late.test', 'never.test'];
const zones = [punctual, late, never];
const operator = createOperator(1);
const { world, run, api, eventually } = operator;
const publish = startParent(operator);
const firstDs = new Map<string, string>();
const validators: (() => Promise<void>)[] = [];
const seen = new Map(zones.map((zone) => [zone, new Set<string>()]));

/** Also notes the stages of all zones. */
async function shown(zone: string) {
  const status = (await api('ns1', '/dnssec/status')).body;
  const keysOf = (name: string) => status.keys.filter((key) => key.zone === name);
  const stagesOf = (name: string) =>
    keysOf(name)
      .map(({ stage }) => stage)
      .join(' ');
  for (const [name, stages] of seen) stages.add(stagesOf(name));
  return { ...status.zones.find((each) => each.zone === zone), keys: keysOf(zone), stages: stagesOf(zone) };
}
const reaches = (zone: string, stages: string) => eventually(async () => assert.equal((await shown(zone)).stages, stages), 400_000);
const dsByHand = async (zone: string) => (await run('ns1', `dnssec ds --zone ${zone}`)).match(/(?<= IN DS ).*/g) ?? [];
const metrics = async () => (await operator.request('ns1', 'http://127.0.0.1:9090/metrics')).body;

async function parentQueries(): Promise<number> {
  const counts = [...(await metrics()).matchAll(/^opengslb_dnssec_parent_queries_total\{[^}]*\} (\d+)$/gm)];
  return counts.reduce((sum, [, count]) => sum + Number(count), 0);
}

/** The DS records that the zone requests from its parent. */
async function cdsOf(zone: string): Promise<string[]> {
  const records = Object(decode(await operator.packetOf('ns1', zone, 'CDS'))).answers.filter(({ type }) => type === 'CDS');
  return records.map(({ data }) => `${data.readUInt16BE(0)} ${data[2]} ${data[3]} ${data.toString('hex', 4)}`);
}

before(async () => {
  operator.configure('ns1', overwatchText('ns1', zones, []));
  await operator.start('ns1');
  for (const zone of zones) {
    firstDs.set(zone, (await dsByHand(zone))[0]);
    publish(zone, firstDs.get(zone));
    validators.push(startValidator(operator, zone, new Set(['ns1'])));
  }
});

test('starts with secure answers', async () => {
  for (const zone of zones) await reaches(zone, 'active');
  for (const assertSecure of validators) await assertSecure();
});

test('continues when the parent publishes the DS record that CDS requests', async () => {
  for (const zone of zones) await run('ns1', `dnssec rotate ${zone}`);
  for (const zone of zones) await reaches(zone, 'active announced');
  await world.pass(1_000);
  const [requested, ...others] = await cdsOf(punctual);
  assert.deepEqual(others, []);
  assert.notEqual(requested.toLowerCase(), firstDs.get(punctual).toLowerCase());
  publish(punctual, requested);
  await reaches(punctual, 'active trusted');
});

test('waits for a slow parent, and for each of its servers', async () => {
  assert.equal((await shown(late)).stages, 'active announced', 'the rotation of the other zone continued');
  const both = await dsByHand(late);
  assert.equal(both.length, 2, 'the DS records of the old and the new key');
  const next = both.find((record) => record !== firstDs.get(late));
  publish(late, next, [parentServers[0]]);
  const queries = await parentQueries();
  await eventually(async () => assert((await parentQueries()) > queries + 5));
  const between = await shown(late);
  assert.equal(between.stages, 'active announced');
  assert.equal(between.parent.message, `${parentServers[1]}:53 publishes the DS of key ${firstDs.get(late).split(' ')[0]}`);
  publish(late, next);
  await reaches(late, 'retiring active');
  await reaches(late, 'active');
});

test('reports the missing DS record when the parent is inactive', async () => {
  const { stages, next_step: waitsFor, parent, keys } = await shown(never);
  assert.deepEqual([stages, waitsFor, parent.result], ['active announced', 'ask-parent', 'waiting']);
  const message = `${parentServers[0]}:53 publishes the DS of key ${firstDs.get(never).split(' ')[0]}`;
  assert.equal(parent.message, message);
  assert((await metrics()).includes(`\nopengslb_dnssec_key_stage{zone="never.test",key_tag="${keys[1].key_tag}",stage="announced"} 1\n`));
  assert.match(await run('ns1', 'dnssec status'), new RegExp(`never\\.test .* waiting for the parent: ${message}`));
});

test('keeps all answers secure in every stage, with any records that a cache can hold', async () => {
  await reaches(punctual, 'active');
  for (const assertSecure of validators) await assertSecure();
  for (const zone of [punctual, late])
    assert.deepEqual([...seen.get(zone)], ['active', 'active published', 'active announced', 'active trusted', 'retiring active']);
  assert.match(await operator.dig('ns1', punctual, 'DNSKEY'), /^\S{88}$/);
});
