/** Compares healed overwatches, which have the same file, with the model and with each other. */
import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import { serialOf } from '../../../src/projections/intent/serials.ts';
import type { State } from '../../../src/projections/state.ts';
import { agents } from './commands.ts';
import { domains, isOfFile, nameOf, regionsOf, type Settings, type Subjects, sectionOf, zone } from './files.ts';
import type { Disk, Model, Write } from './model.ts';
import { serverOrderOf, suspendedOn, viewOf } from './view.ts';

export interface Healed {
  readonly node: string;
  readonly state: State;
  readonly aheadMs: number;
  readonly disk: Disk;
}

export interface Facts {
  readonly model: Model;
  readonly file: Subjects;
  /** True time. */
  readonly now: number;
  /** By the version of a change, how long all messages with it were on their way. An expiry is sent as the time that is left. */
  readonly transitsMs: ReadonlyMap<string, number>;
  readonly count: (what: string) => void;
}

const entriesOn = ({ intent }: State) => [...intent.values()].flatMap((section) => [...section.values()].flat());
const text = (value: unknown) => JSON.stringify(value) ?? 'nothing';

export function assertHealed(nodes: readonly Healed[], facts: Facts): void {
  const disks = nodes.map(({ disk }) => disk);
  const [first, ...others] = nodes.map((each) => ({ ...each, ...assertFollows(each, disks, facts) }));
  if (first === undefined) assert.fail('no node is left');
  for (const other of others) {
    const pair: string = `${first.node} and ${other.node}`;
    const serialsOn = ({ intent }: State) => serialOf(intent, zone);
    assert.deepEqual(serialsOn(other.state), serialsOn(first.state), `the serials of ${pair} differ`);
    const isCompared = (key: string): boolean => isOfFile(key) && !first.isExcused(key) && !other.isExcused(key);
    for (const key of [...first.view.keys(), ...other.view.keys()].filter(isCompared)) {
      assert.deepEqual(other.view.get(key), first.view.get(key), `${key} of ${pair} differs`);
    }
    for (const service of domains) {
      const [ours, theirs] = [first, other].map(({ state }) => serverOrderOf(state, service).filter(isCompared));
      assert.deepEqual(theirs, ours, `the order of the servers of ${pair} differs`);
    }
  }
}

function assertFollows({ node, state, aheadMs, disk }: Healed, disks: readonly Disk[], { model, file, now, transitsMs, count }: Facts) {
  const winners = model.winners(disks, disk);
  const held = entriesOn(state).filter(({ section }) => section !== 'serial');
  assert.deepEqual(
    held.map(({ change, section, name, setting = '' }) => `${change.version} ${section} ${name} ${setting}`).sort(),
    winners.map(({ id }) => id).sort(),
    `${node} holds other entries than the last ones`,
  );
  const view = viewOf(state, aheadMs);
  const suspended = suspendedOn(state);
  const winnersOf = (key: string) => winners.filter((write) => write.key === key);
  // A reload leaves the servers of the API as they are, and those of a removed domain are in no answer.
  const isExcused = (key: string) =>
    suspended.has(key) || (sectionOf(key) === 'server' && (suspended.has(`domain ${nameOf(key)}`) || !view.has(`domain ${nameOf(key)}`)));

  function assertOverride(key: string): void {
    const isSet = (write: Write | undefined) => write?.isTombstone === false && ((write.settings?.until as number) ?? Infinity) > now;
    const [[shared], [local]] = [winnersOf(key), winnersOf(`local-${key}`)];
    const deciding = local && isSet(local) && local.version > (shared?.version ?? '') ? local : shared;
    const { until: expectedUntil = 0, ...expected } = (isSet(deciding) && deciding?.settings) || {};
    const { until = 0, ...actual } = view.get(key) ?? {};
    assert.deepEqual(actual, expected, `${key} on ${node} is ${text(actual)}, not ${text(expected)}`);
    const lateMs = Number(until) - Number(expectedUntil);
    assert(
      lateMs >= 0 && lateMs <= (transitsMs.get(deciding?.version ?? '') ?? 0),
      `${key} on ${node} expires ${lateMs} ms after its time`,
    );
    if (until !== 0) count('expiry compared');
    assert.equal(suspended.has(key), shared !== undefined && deciding !== shared, `${node} reports ${key} wrongly`);
  }

  /** Whether the subject cannot have these settings, because of other subjects on this node. */
  function isBlocked(key: string, settings: Settings | undefined): boolean {
    const domainsHere = [...view].filter(([each]) => sectionOf(each) === 'domain');
    const section = sectionOf(key);
    if (section === 'region') return !settings && domainsHere.some(([, domain]) => regionsOf(domain).includes(nameOf(key)));
    if (section === 'domain')
      return settings
        ? regionsOf(settings).some((name) => !view.has(`region ${name}`))
        : domainsHere.every(([each]) => suspended.has(each));
    if (settings === undefined) return false;
    if (section === 'network') return !view.has(`region ${settings.region}`);
    return section === 'server' && !regionsOf(view.get(`domain ${nameOf(key)}`)).includes(settings.region as string);
  }

  function expectationOf(key: string) {
    const [write] = winnersOf(key);
    if (!isOfFile(key)) return { outcomes: [write?.isTombstone ? undefined : write?.settings], awaitsFile: false };
    const inFile = file.get(key);
    return model.expectation(winnersOf(key), disks, inFile, sectionOf(key) === 'server' && isBlocked(key, inFile) ? undefined : inFile);
  }

  for (const key of new Set([...view.keys(), ...file.keys(), ...winners.map((write) => write.key.replace(/^local-/, ''))])) {
    if (/^(peer|revocation) /.test(key)) continue;
    if (sectionOf(key) === 'override') {
      assertOverride(key);
      continue;
    }
    const { outcomes, awaitsFile } = expectationOf(key);
    if (suspended.has(key)) {
      assert(awaitsFile || outcomes.some((each) => isBlocked(key, each)), `${node} suspends ${key} without need: ${suspended.get(key)}`);
      count(awaitsFile ? 'subject suspended for its file' : 'subject suspended for another subject');
    } else if (!isExcused(key)) {
      const isExpected = outcomes.some((each) => isDeepStrictEqual(each, view.get(key)));
      assert(isExpected, `${key} on ${node} is ${text(view.get(key))}, not ${outcomes.map(text).join(' or ')}`);
      count(view.has(key) ? 'subject as expected' : 'subject stayed deleted');
    }
  }
  for (const { service, id, aborted } of state.shifts.values())
    assert.equal(
      aborted !== undefined,
      winnersOf(`shift-abort ${service} ${id}`).length > 0,
      `${node} is wrong about the abort of ${service}`,
    );
  for (const agent of agents) {
    const isRevoked = winners.some(({ key }) => key.startsWith(`revocation ${agent} `));
    assert.equal(
      (state.trust.get(agent)?.revokedAt ?? null) !== null,
      isRevoked && state.trust.has(agent),
      `${node} is wrong about ${agent}`,
    );
  }
  return { view, isExcused };
}
