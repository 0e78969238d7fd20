/**
 * One round of the recovery campaign. Each of three overwatches is wiped, restored, replaced and moved, in the order of the seed and
 * partly with a clock that is years off. A key rotation runs through a replacement and restarts, and records change all the time.
 * `judge.ts` has what must hold. Requires `inOwnNetwork`; `campaign.ts` runs it. The last line of the output has the figures.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { setTimeout as pause } from 'node:timers/promises';
import { until } from '../../support/until.ts';
import { drawsFrom } from '../chance.ts';
import { addressOf, createChanges } from './changes.ts';
import { createFaults, drawFault, type Fault, wrongClocks } from './faults.ts';
import { install, type Seat, seats, zone } from './installation.ts';
import { createJudge, type Situation } from './judge.ts';

execFileSync('ip', ['link', 'set', 'lo', 'up']);
// It ends with this network.
process.env.TMPDIR = '/run';
const draws = drawsFrom(Number(process.argv[2]));
const say = (text: string) => console.log(`${new Date().toISOString()} ${text}`);

const installation = await install();
const { hosts, setClock } = installation;
const running = new Set<Seat>(seats);
const changes = createChanges({ ...installation, isRunning: (seat) => running.has(seat) });
const tagOf = (ds: string) => Number.parseInt(ds, 10);
const situation: Situation = {
  wholeSince: new Map(seats.map((seat) => [seat, 0])),
  isolated: new Set(),
  undecided: new Set(),
  resolvableSince: Infinity,
  keyTags: new Set(installation.parentDs().map(tagOf)),
  expectsKey: false,
};
const judge = createJudge(installation, changes, situation);
const faults = createFaults(installation, start);
const rotationFaults: string[] = [];
const slowWaits: string[] = [];
/** Overwatches that have begun a log with a clock that was ahead. */
const datedAhead = new Set<Seat>();
let changing = Promise.resolve();

/** As `until`, but the first finding ends it. */
async function waitFor<T>(what: string, look: () => Promise<T | false | undefined>): Promise<T> {
  const judged = () => (judge.findings.length > 0 ? assert.fail(`findings before: ${what}`) : look());
  const begun = performance.now();
  const result = await until(what, judged, { withinMs: 120_000, pause: 200 });
  const seconds = Math.round((performance.now() - begun) / 1_000);
  if (seconds >= 15) slowWaits.push(`${what}: ${seconds} s`);
  return result;
}

async function changeAllTheTime(): Promise<never> {
  for (let turn = 0; ; turn += 1) {
    // On a node that lacks the previous change, it would be concurrent with that one, and a clock would decide.
    const whole = [...situation.wholeSince.keys()].filter((seat) => changes.lastDue([seat], performance.now()) === changes.begun() - 1);
    if (whole.length > 0) changing = changes.make(whole[turn % whole.length]);
    await changing;
    await pause(700);
  }
}

async function crash(...crashed: readonly Seat[]): Promise<void> {
  for (const seat of crashed) situation.wholeSince.delete(seat);
  await changing;
  await Promise.all(crashed.map(hosts.kill));
  for (const seat of crashed) running.delete(seat);
}

async function start(seat: Seat): Promise<void> {
  running.add(seat);
  await hosts.start(seat);
}

async function untilWhole(seat: Seat): Promise<void> {
  await waitFor(`${seat} is whole`, () => judge.answersAll(seat));
  situation.wholeSince.set(seat, performance.now());
}

async function untilResolvable(): Promise<void> {
  await waitFor('all resolvers succeed', judge.resolvesAll);
  situation.resolvableSince = performance.now();
}

/** Each overwatch has the others' present addresses in DNS, so it knows them as members. */
async function untilKnown(seat: Seat): Promise<void> {
  for (const other of seats)
    await waitFor(`${other} knows ${seat}`, async () => (await hosts.ask(other, `${seat}.${zone}`)) === installation.addresses[seat]);
}

async function play(fault: Fault): Promise<void> {
  const { seat, clock, absent } = fault;
  say(JSON.stringify(fault));
  await crash(seat, ...(absent === undefined ? [] : [absent]));
  setClock(seat, clock ?? '+0');
  if (clock !== undefined && datedAhead.has(seat)) situation.undecided.add(seat);
  if (clock === '+3y' && ['wipe', 'replace'].includes(fault.kind)) datedAhead.add(seat);
  await faults.repair(fault);
  await untilWhole(seat);
  if (clock !== undefined) {
    if (fault.kind === 'restart') await stepClock(seat, clock === '+3y' ? '-3y' : '+3y');
    await stepClock(seat, '+0');
  }
  if (absent !== undefined) {
    await start(absent);
    await untilWhole(absent);
  }
  situation.undecided.delete(seat);
  await untilKnown(seat);
  await Promise.all([faults.backUpAfter(fault), judge.finishLookups()]);
}

/** With one peer and no log, a node cannot tell which clock is right, and enrolls no agent. */
const cannotTell = ({ kind, absent }: Fault) => absent !== undefined && kind === 'wipe';

async function stepClock(seat: Seat, offset: string): Promise<void> {
  setClock(seat, offset);
  const before = changes.begun();
  await waitFor(`changes with the clock at ${offset}`, async () => changes.begun() > before + 3);
}

/** The others are down, so it cannot know that its key has left the parent, unless it asks. */
async function restoreAlone(seat: Seat): Promise<void> {
  say(`${seat} is restored from before the rotation, alone`);
  situation.resolvableSince = Infinity;
  // The first overwatch that starts has no peer from which it could fetch a change that it had not confirmed.
  situation.wholeSince.clear();
  await changing;
  await waitFor('all have the last change', async () => changes.lastDue(seats, performance.now()) === changes.begun() - 1);
  await crash(...seats);
  situation.isolated.add(seat);
  await faults.repair({ seat, kind: 'restore', how: 'oldest' });
  assert.equal(await judge.answersAll(seat), false);
  // The first of them finds one peer down, and the restored one may not know its certificate yet.
  for (const ahead of datedAhead) situation.undecided.add(ahead);
  for (const other of seats) if (other !== seat) await start(other);
  for (const each of seats) await untilWhole(each);
  for (const each of seats) await untilKnown(each);
  situation.undecided.clear();
  situation.isolated.delete(seat);
  await untilResolvable();
}

/** The parent follows CDS only after the first faults, so that they fall into the rotation. */
async function rotate(early: readonly Fault[], late: readonly Fault[]): Promise<void> {
  async function playAll(all: readonly Fault[]): Promise<void> {
    for (const fault of all) {
      const { keys } = JSON.parse(await hosts.run(fault.seat, 'dnssec', 'status', '--json'));
      rotationFaults.push(`${fault.kind} while ${keys.map(({ stage }) => stage).join(' and ')}`);
      await play(fault);
    }
  }
  const seat = draws.pick(seats);
  say(`rotation on ${seat}`);
  situation.expectsKey = true;
  await hosts.run(seat, 'dnssec', 'rotate', zone);
  const keysAt = async (at: Seat) => (await hosts.ask(at, zone, 'DNSKEY')).split(' ');
  const oldKeys = await waitFor('a peer has the new key', async () => {
    const keys = await keysAt(seats.find((other) => other !== seat) as Seat);
    return keys.length === 2 && keys;
  });
  await playAll(early);
  await waitFor('CDS', async () => !/^[A-Z]+$/.test(await hosts.ask(seat, zone, 'CDS')));
  const ds = (await installation.dsOf(seat)).filter((record) => !situation.keyTags.has(tagOf(record)));
  assert.equal(ds.length, 1);
  situation.keyTags.add(tagOf(ds[0]));
  situation.expectsKey = false;
  say('the parent has the new DS');
  await installation.delegate(ds);
  await playAll(late);
  for (const at of seats) await waitFor(`${at} has removed the old key`, async () => (await keysAt(at)).length < oldKeys.length);
}

function drawPlan() {
  const kinds = ['wipe', 'restore', 'replace', 'move'] as const;
  const drawn = seats.flatMap((seat) => kinds.map((kind) => ({ fault: drawFault(draws, seat, kind), order: draws.fraction() })));
  const all = drawn.sort((a, b) => a.order - b.order).map(({ fault }) => fault);
  const restarts = wrongClocks.map((clock) => ({ ...drawFault(draws, draws.pick(seats), 'restart'), clock }));
  const withClocks = all.map((fault) => ({
    ...fault,
    clock: draws.happens(0.3) && !cannotTell(fault) ? draws.pick(wrongClocks) : undefined,
  }));
  const at = all.findLastIndex(({ kind }, index) => kind === 'replace' && index < 10);
  const next = withClocks.slice(at + 1, at + 2);
  const [early, late] = draws.happens(0.5) ? [[withClocks[at]], next] : [next, [withClocks[at]]];
  return { before: withClocks.slice(0, at), early: [...early, restarts[0]], late: [...late, restarts[1]], after: withClocks.slice(at + 2) };
}

async function playRound(): Promise<void> {
  const { before, early, late, after } = drawPlan();
  await faults.backUpAfter({ kind: 'replace', seat: 'ns1' });
  for (const fault of before) await play(fault);
  await rotate(early, late);
  const untouched = seats.filter((seat) => ![...early, ...late].some((fault) => fault.seat === seat && fault.kind !== 'restart'));
  await restoreAlone(draws.pick(untouched));
  for (const fault of after) await play(fault);
  await waitFor('the caches have the last changes', judge.resolvesAll);
  assert.deepEqual(judge.findings, []);
}

try {
  await changes.make('ns1');
  for (const seat of seats)
    await waitFor(`${seat} has the first change`, async () => (await hosts.ask(seat, `n0.${zone}`)) === addressOf(0));
  await judge.start();
  await untilResolvable();
  await Promise.race([playRound(), changeAllTheTime()]);
  judge.stop();
  console.log(
    JSON.stringify({ ...judge.counts, changes: changes.begun(), rotationFaults, slowWaits, seconds: Math.round(process.uptime()) }),
  );
} catch (error) {
  process.exitCode = 1;
  for (const seat of seats) console.log(`--- ${seat}\n${hosts.output(seat).split('\n').slice(-40).join('\n')}`);
  console.log(`--- ${judge.findings.length} findings\n${judge.findings.slice(0, 20).join('\n')}`, error);
}
// Remaining processes end with the first process of their namespace, which is this one.
process.stdout.write('', () => process.exit());
