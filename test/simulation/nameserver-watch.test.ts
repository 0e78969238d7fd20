/** The queries of one overwatch to the two secondaries of a zone with many names. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Io } from '../../src/cli/io.ts';
import { watchNameservers } from '../../src/outputs/publishers/nameservers/nameserver-watch.ts';
import { ownershipName, ownershipText } from '../../src/outputs/publishers/records/ownership.ts';
import { initialState } from '../../src/projections/state.ts';
import { createParties } from '../../src/simulation/parties.ts';
import { createUpdatableZone } from '../../src/simulation/publishing/nameserver.ts';
import { startServedZone } from '../../src/simulation/publishing/served-zone.ts';
import { servedName } from '../support/served-zones.ts';
import { trialOf } from './provider-zones.ts';
import { createTestWorld } from './test-world.ts';

const settings = { zone: 'example.com', owner: 'opengslb' };
const [first, second] = ['provider-1.example.net', 'provider-2.example.net'];
const view = { zone: { provider: 'cloudflare', settings }, nameservers: [first, second], delegation: { nameservers: [] } };

function given(count: number, address: string, more = {}) {
  const { scenario, seed, commandLine } = trialOf('1m', []);
  const world = createTestWorld({ seed, commandLine });
  const names = Array.from({ length: count }, (_, index) => `site${index}.example.com`);
  const provider = createUpdatableZone({ isConditional: true, now: world.now });
  function store(to: string): void {
    for (const name of names) provider.replace(name, 'A', [to]);
  }
  store(address);
  for (const name of names) provider.replace(ownershipName({ name, type: 'A' }, settings.zone), 'TXT', [ownershipText(settings.owner)]);
  const all = createParties(scenario, []);
  const own = { 'provider-1': '10.0.5.1', overwatch: '192.0.2.53' };
  const parties = { ...all, addressOf: (party: string) => own[party] ?? all.addressOf(party) };
  const zone = startServedZone(world, parties, provider, settings.zone, names[0]);
  const run = (work: (overwatch) => Promise<void>) =>
    world.addMachine({ name: 'overwatch', addresses: ['192.0.2.53'] }).call(async (io: Io) => {
      const { signal } = new AbortController();
      const options = { state: initialState(), clock: world, signal, onDifference() {}, askedAt: new Map() };
      const watches = [watchNameservers(io, options)];
      const [watch] = watches;
      const expect = (to: string, own = watch) => own.expect(view, new Map(names.map((name) => [name, servedName([to], [to], more)])));
      function addZone(): void {
        watches.push(watchNameservers(io, options));
        expect(address, watches[1]);
      }
      /** Returns the largest number of queries to one nameserver. */
      async function pass(seconds: number): Promise<number> {
        const counts = () => zone.nameservers.map((nameserver) => nameserver.queriesOf('overwatch').length);
        const before = counts();
        for (let second = 0; second < seconds; second += 1) await io.time.sleep(1_000).then(() => watches.map((each) => each.tick()));
        return Math.max(...counts().map((count, index) => count - before[index]));
      }
      function move(to: string): void {
        store(to);
        zone.edit({ name: names[0], to: [to] });
        expect(to);
      }
      expect(address);
      await work({ watch, pass, move, addZone });
    });
  return { zone, names, run };
}

test('1,000 names cost three queries a minute, and twelve while a nameserver is behind with all of them', async () => {
  const { zone, names, run } = given(1_000, '10.0.0.1');
  await run(async ({ watch, pass, move }) => {
    const behind = () => names.flatMap((name) => watch.lagsOf(name)).filter(({ staleSince }) => staleSince !== undefined);
    await pass(10);
    for (let minute = 0; minute < 3; minute += 1) assert.equal(await pass(60), 3);
    const catchUp = zone.lag('provider-2');
    move('10.0.0.2');
    await pass(150);
    assert.deepEqual(new Set(behind().map(({ nameserver }) => nameserver)), new Set([second]));
    assert.equal(behind().length, 1_000);
    assert.equal(await pass(60), 12);
    catchUp();
    await pass(25);
    assert.equal(behind().length, 0);
  });
});

test('two zones take turns, so a nameserver gets three queries in any minute', async () => {
  await given(1, '10.0.0.1').run(async ({ pass, addZone }) => {
    addZone();
    await pass(70);
    for (let minute = 0; minute < 5; minute += 1) assert.equal(await pass(60), 3);
  });
});

test('a nameserver at a private address proves nothing about public names, and a proxied name is not asked', async () => {
  for (const [address, more, doubt, queries] of [
    ['10.0.0.1', {}, undefined, 3],
    ['198.51.100.1', {}, 'private', 3],
    ['198.51.100.1', { isProxied: true }, undefined, 0],
  ] as const) {
    await given(1, address, more).run(async ({ watch, pass }) => {
      assert.equal(await pass(10), queries);
      assert.deepEqual(
        watch.nameservers().map((each) => each.doubt),
        [doubt, undefined],
      );
    });
  }
});
