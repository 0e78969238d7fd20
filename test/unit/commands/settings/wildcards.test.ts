/** One row for each row of the truth table of `wildcards.ts`. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { configurationProblems } from '../../../../src/commands/settings/validate.ts';
import { a, app, b, configurationOf } from '../../../support/given.ts';

type Input = Parameters<typeof configurationOf>[0];
type Domain = NonNullable<Input['domains']>[number];

const wildcard = '*.example.com';
const token = 'a token, long enough';

function problems(domain: Partial<Domain>, others: readonly Partial<Domain>[] = [], rest: Input = {}): readonly string[] {
  const domains = [{ name: wildcard }, { name: app, ...domain }, ...others].map((each) => ({ name: '', regions: ['eu'], ...each }));
  const servers = domains.map(({ name: service }) => ({ service, address: a }));
  return configurationProblems(configurationOf({ regions: [{ name: 'eu', servers }], domains, ...rest })).map(
    ({ severity, path, message }) => `${severity} ${path.join('.')}: ${message}`,
  );
}

const record = (name: string): Input => ({
  dns: {
    zones: [{ name: 'example.com', nameservers: [{ name: 'ns.example.com', address: b }], records: [{ name, type: 'TXT', text: 'x' }] }],
  },
});

for (const [name, found, expected] of [
  ['a domain may be behind a wildcard', problems({ behind: wildcard }), []],
  ['several levels below it', problems({ name: 'a.b.example.com', behind: wildcard }), []],
  ['beside others', problems({ behind: wildcard }, [{ name: `x.${app}`, behind: wildcard }]), []],
  ['but not behind an unknown domain', problems({ behind: '*.example.org' }), ['error domains.1.behind: there is no name *.example.org']],
  [
    'not behind an ordinary name',
    problems({ behind: 'www.test' }, [{ name: 'www.test' }]),
    [`error domains.1.behind: www.test is not a wildcard, so DNS does not answer for ${app} with it`],
  ],
  [
    'not behind a wildcard elsewhere',
    problems({ name: 'app.test', behind: wildcard }),
    [`error domains.1.behind: app.test is not below example.com, so ${wildcard} does not answer for it`],
  ],
  [
    'not with aliases',
    problems({ behind: wildcard, aliases: ['www.test'] }),
    ['error domains.1.aliases: a name behind a wildcard has no records, and so no aliases'],
  ],
  [
    'not beside a domain that hides the wildcard',
    problems({ behind: wildcard }, [{ name: `x.${app}` }]),
    [`error domains.1.behind: x.${app} has records in DNS, so ${wildcard} does not answer for ${app} (RFC 4592)`],
  ],
  [
    'nor an alias',
    problems({ behind: wildcard }, [{ name: 'www.test', aliases: [`x.${app}`] }]),
    [`error domains.1.behind: x.${app} has records in DNS, so ${wildcard} does not answer for ${app} (RFC 4592)`],
  ],
  [
    'nor a closer wildcard',
    problems({ name: 'a.b.example.com', behind: wildcard }, [{ name: '*.b.example.com' }]),
    [`error domains.1.behind: *.b.example.com has records in DNS, so ${wildcard} does not answer for a.b.example.com (RFC 4592)`],
  ],
  [
    'nor a static record',
    problems({ behind: wildcard }, [], record('app')),
    [`error domains.1.behind: ${app} has records in DNS, so ${wildcard} does not answer for ${app} (RFC 4592)`],
  ],
  ['other records do not matter', problems({ behind: wildcard }, [], record('www')), []],
  [
    'its TTL is ignored',
    problems({ behind: wildcard, ttl: 7 }),
    [`warning domains.1.ttl: ignored: DNS answers with the TTL of ${wildcard}`],
  ],
  [
    'discover needs a wildcard',
    problems({ discover: true }),
    [`error domains.1.discover: ${app} is not a wildcard, so there are no names below it`],
  ],
  [
    'and a token',
    problems({ name: '*.test', discover: true }),
    ['warning domains.1.discover: no agent can add names, because *.test has no token'],
  ],
  ['which may be there', problems({ name: '*.test', discover: true }, [], { overwatch: { agent_tokens: { '*.test': token } } }), []],
] as const) {
  it(name, () => assert.deepEqual(found, expected));
}
