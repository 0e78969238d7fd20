/** Challenges in the intent, and the settings of their keys. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { permitted } from '../../../../src/api/http/token-limits.ts';
import { decide } from '../../../../src/commands/decide.ts';
import type { ChallengeChange } from '../../../../src/commands/intent/challenge-commands.ts';
import { challengeLimits } from '../../../../src/commands/intent/challenges.ts';
import { acmeKeyProblems } from '../../../../src/commands/settings/acme-keys.ts';
import { createRedactor } from '../../../../src/engine/log/redact.ts';
import { redactSecrets } from '../../../../src/inputs/configuration/secrets.ts';
import { machine } from '../../../../src/platform/host/machine.ts';
import { comparedSettings } from '../../../../src/projections/drift/compared-settings.ts';
import { challengesIn, permitsChallenge } from '../../../../src/projections/intent/challenges.ts';
import { allEntries, changesOf, mergeInto } from '../../../../src/projections/intent/intent.ts';
import { at, configurationOf, configured, order, stateOf } from '../../../support/given.ts';

const name = '_acme-challenge.example.com';
const records = [
  { name: '_acme-challenge.alias', type: 'CNAME', target: 'example.org' },
  { name: 'sub', type: 'NS', target: 'ns.example.org' },
];
const zones = [{ name: 'example.com', records }] as never;
const add = (value: string, owner = name): ChallengeChange => ({ action: 'add', name: owner, value });

function nodeOf(id: string) {
  const state = stateOf(at(0, ...configured(configurationOf({ dns: { zones } }))));
  const origin = { node: id, id: id.repeat(12) };
  return {
    state,
    values: (now = state.at) =>
      challengesIn(state.intent, now)
        .map(({ value }) => value)
        .sort(),
    /** Returns the error of a rejection. */
    send(holder: string, ...changes: readonly ChallengeChange[]): string | undefined {
      state.at += 1;
      const decision = decide({ ...order({ kind: 'changeChallenges', holder, changes }), origin }, state);
      if ('rejected' in decision) return decision.error;
      for (const { type, data } of 'facts' in decision ? decision.facts : [])
        if (type === 'intent.changed') mergeInto(state.intent, [data.change]);
      return undefined;
    },
  };
}

it('keeps concurrent values of one holder until they expire', () => {
  const [first, second] = [nodeOf('a'), nodeOf('b')];
  first.send('api', add('1'));
  second.send('api', add('2'));
  mergeInto(first.state.intent, changesOf(allEntries(second.state.intent)));
  assert.deepEqual([first.values(), first.values(first.state.at + challengeLimits.lifetimeMs)], [['1', '2'], []]);
});

it('does not grow with renewals, and revives no removed value', () => {
  const { state, send, values } = nodeOf('a');
  send('api', add('stays'), add('old'));
  const old = changesOf(allEntries(state.intent));
  send('api', { action: 'remove', name, value: 'old' });
  for (let index = 0; index < 200; index += 1) {
    send('api', add(`${index}`));
    send('api', { action: 'remove', name, value: `${index}` });
  }
  mergeInto(state.intent, old);
  assert.deepEqual(values(), ['stays']);
  assert.ok([...allEntries(state.intent)].length <= challengeLimits.entriesMax + 1);
});

it('rejects what DNS would not answer with, and values beyond the limits', () => {
  const { send } = nodeOf('a');
  assert.match(send('api', add('1', 'www.example.com')) ?? '', /not the name of a challenge/);
  assert.match(send('api', add('1', '_acme-challenge.example.org')) ?? '', /in no zone/);
  assert.match(send('api', add('1', '_acme-challenge.alias.example.com')) ?? '', /CNAME/);
  assert.match(send('api', add('1', '_acme-challenge.x.sub.example.com')) ?? '', /delegates sub.example.com/);
  assert.match(send('api', add('x'.repeat(101))) ?? '', /printable/);
  const sixteen = Array.from({ length: 16 }, (_, index) => add(`${index}`));
  for (let holder = 0; holder < 8; holder += 1) assert.equal(send(`key ${holder}`, ...sixteen), undefined);
  assert.match(send('key 0', add('more')) ?? '', /16 values/);
  assert.match(send('key 8', add('more')) ?? '', /128 values/);
  assert.equal(send('key 0', { action: 'remove', name }, add('more')), undefined);
});

it('limits keys and tokens to their names', () => {
  const names = ['example.com', 'a.b.example.com', 'badexample.com'];
  const permittedBy = (limit: string) => names.map((each) => permitsChallenge([limit], `_acme-challenge.${each}`));
  assert.deepEqual(permittedBy('*.example.com'), [true, true, false]);
  assert.deepEqual(permittedBy('example.com'), [true, false, false]);
  const sending = (owner: string) => () =>
    permitted({ kind: 'changeChallenges', holder: 'api', changes: [add('1', owner)] }, { actions: ['records'], services: [name] }, 'ci');
  assert.doesNotThrow(sending(name));
  assert.throws(sending('_acme-challenge.app.example.com'), /changes only/);
});

it('validates the secret of a key, redacts it, and compares it by presence', () => {
  const withSecret = (secret: string) => configurationOf({ dns: { zones, acme_keys: [{ name: 'k', secret, names: ['example.com'] }] } });
  const secret = Buffer.alloc(16, 'k').toString('base64');
  const [here, there] = [1, 2].map((key) => redactSecrets(withSecret(secret), Uint8Array.of(key)).configuration);
  assert.ok(!JSON.stringify(here).includes(secret));
  assert.deepEqual(comparedSettings(here!), comparedSettings(there!));
  assert.match(comparedSettings(here!)['dns.acme_keys'] ?? '', /\(secret\)/);
  const problems = [withSecret(secret), here!, withSecret('c2hvcnQ=')].map((each) => [...acmeKeyProblems(each)].length);
  assert.deepEqual(problems, [0, 0, 1]);
});

it('warns of a name only if its challenge is in no zone', () => {
  const acme_keys = [
    { name: 'k', secret: Buffer.alloc(16, 'k').toString('base64'), names: ['example.org', '*.example.org', 'app.example.org'] },
  ];
  const problems = [...acmeKeyProblems(configurationOf({ dns: { zones: ['_acme-challenge.example.org'], acme_keys } }))];
  assert.deepEqual(
    problems.map(({ path }) => path.at(-1)),
    [2],
  );
});

it('is redacted with its value, which is public in DNS', () => {
  const command = order({ kind: 'changeChallenges', holder: 'api', changes: [add('public-value')] });
  const decision = decide({ ...command, origin: { node: 'a', id: 'a'.repeat(12) } }, nodeOf('a').state);
  const [event] = 'facts' in decision ? decision.facts : [];
  assert.match(JSON.stringify(event), /public-value/);
  assert.doesNotMatch(
    JSON.stringify(createRedactor(machine.randomness)({ ...event, position: 9, at: 1, node: 'a', v: 1 } as never)),
    /public-value/,
  );
});
