import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { chmodSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { configurationLimits } from '../../../../src/inputs/configuration/limits.ts';
import { complaints, complaintsOf, folderWith, newFolder, problemsOf, readIn, readText, valid } from './folder.ts';

const token = 'a token of the right length';
const gossipKey = Buffer.alloc(32, 1).toString('base64');

test('applies defaults, and returns the file', (t) => {
  const folder = folderWith(t, { 'main.yaml': valid });
  const { configuration, files, warnings } = readIn(folder);
  assert.equal(configuration.dns.default_ttl, 60);
  assert.equal(configuration.domains[0]?.routing_algorithm, 'round-robin');
  assert.deepEqual(configuration.regions[0]?.servers[0], { service: 'app.example.com', address: '192.0.2.1', port: 80, weight: 100 });
  assert.deepEqual(files, [join(folder, 'main.yaml')]);
  assert.deepEqual(warnings, []);
});

test('the mode of the caller overrides the mode of the file', (t) => {
  const folder = folderWith(t, { 'main.yaml': `mode: agent\n${valid}` });
  assert.equal(readIn(folder, { mode: 'overwatch' }).configuration.mode, 'overwatch');
  assert.match(complaints(() => readIn(folder))[0] ?? '', /^1:1 agent: required in agent mode/);
});

test('expands variables to text, numbers and booleans', (t) => {
  const text = `${valid}dns:\n  default_ttl: \${TTL}\nmetrics:\n  enabled: \${METRICS}\n  address: \${HOST}:9091\n`;
  const { configuration } = readText(t, text, { environment: { TTL: '300', METRICS: 'true', HOST: '127.0.0.1' } });
  assert.equal(configuration.dns.default_ttl, 300);
  assert.equal(configuration.metrics.address, '127.0.0.1:9091');
  assert.equal(configuration.metrics.enabled, true);
});

test('the setting decides the type of a variable, with and without quotes', (t) => {
  const text = `
overwatch:
  identity: { node_id: "\${DIGITS}", region: "\${NULL}" }
  agent_tokens: { app.example.com: "\${DIGITS}" }
regions:
  - name: \${FLAG}
    health_check: { expected_status: ["\${STATUS}", "204", 200-299], headers: { X-Account: "\${ZEROS}" } }
    servers:
      - service: app.example.com
        address: 192.0.2.1
        port: "\${PORT}"
domains: [{ name: app.example.com, regions: ["\${FLAG}"], answers: "\${COUNT}" }]
metrics: { enabled: "\${FLAG}" }
`;
  const environment = { DIGITS: '4e12345678901234', NULL: 'null', FLAG: 'true', STATUS: '503', ZEROS: '00123', PORT: '8080', COUNT: '2' };
  const { overwatch, regions, domains, metrics } = readText(t, text, { environment }).configuration;
  assert.deepEqual(overwatch.identity, { node_id: '4e12345678901234', region: 'null' });
  assert.equal(overwatch.agent_tokens['app.example.com'], '4e12345678901234');
  assert.equal(regions[0]?.name, 'true');
  assert.deepEqual(regions[0]?.health_check, { expected_status: [503, 204, '200-299'], headers: { 'X-Account': '00123' } });
  assert.equal(regions[0]?.servers[0]?.port, 8080);
  assert.deepEqual([domains[0]?.answers, metrics.enabled], [2, true]);
});

test('a secret has no line end at its end', (t) => {
  const text = `${valid}overwatch:\n  agent_tokens:\n    app.example.com: |\n      ${token}\n`;
  assert.equal(readText(t, text).configuration.overwatch.agent_tokens['app.example.com'], token);
});

test('reports independent problems of all stages at once, and no consequences', (t) => {
  const text = valid
    .replace('  - name: eu', '  - { name: true }\n  - name: eu\n    health_check: { intervall: 60s, timeout: 45s }')
    .concat(
      'api: { enabled: true, address: "127.0.0.1:9000" }\nmetrics: { enabled: true, address: "127.0.0.1:9000" }\nlogging: { level: x }\n',
    );
  assert.deepEqual(
    complaintsOf(t, text).map((one) => one.replace(/^\S+ ([^:]+): .*/, '$1')),
    ['regions[0].name', 'regions[1].health_check.intervall', 'metrics.address', 'logging.level'],
  );
});

// Each row: a change to the valid configuration, and all resulting problems.
const schemaRows: readonly (readonly [what: string, text: string, expected: readonly string[]])[] = [
  ['an unknown key at the top', `${valid}dn:\n  workers: 1\n`, ['8:1 dn: unknown key; did you mean dns?']],
  ['include instead of includes', `${valid}include: [x.yaml]\n`, ['8:1 include: unknown key; did you mean includes?']],
  [
    'an unknown key in a list',
    valid.replace('regions: [eu]', 'regions: [eu], routing_algorith: weighted'),
    ['7:45 domains[0].routing_algorith: unknown key; did you mean routing_algorithm?'],
  ],
  [
    'a server without its service',
    valid.replace('service: app.example.com, ', ''),
    [
      '5:9 regions[0].servers[0].service: is missing; write the name that it serves: app.example.com; "opengslb config migrate FILE" adds it to configurations of the original',
    ],
  ],
  [
    'an unknown key that is near nothing',
    `${valid}logging:\n  colour: blue\n`,
    ['9:3 logging.colour: unknown key; known keys: level, format'],
  ],
  [
    'an unknown key in one form of a union',
    `${valid}dns:\n  zones:\n    - name: example.com\n      nameserver: []\n`,
    ['11:7 dns.zones[0].nameserver: unknown key; did you mean nameservers?'],
  ],
  [
    'an unknown key in a record of one type',
    `${valid}dns:\n  zones:\n    - name: example.com\n      records:\n        - { type: MX, targte: mail.example.com }\n`,
    [
      '12:11 dns.zones[0].records[0].target: is missing; expected a whole DNS name such as mail.example.com, "@" for the zone itself, or "." for none',
      '12:23 dns.zones[0].records[0].targte: unknown key; did you mean target?',
    ],
  ],
  [
    'a number as a duration',
    `${valid}log:\n  retention: 30\n`,
    ['9:14 log.retention: expected a duration with its unit: write 30s if seconds are meant'],
  ],
  ['a duration below its least', `${valid}log:\n  retention: 59s\n`, ['9:14 log.retention: expected at least 1m']],
  [
    'bytes below nothing',
    `${valid}log:\n  max_bytes: -8GiB\n`,
    ['9:14 log.max_bytes: expected bytes, such as 1048576, 512MiB (powers of 1024) or 512MB (powers of 1000)'],
  ],
  ['a log that may take less than LevelDB needs', `${valid}log:\n  max_bytes: 63MiB\n`, ['9:14 log.max_bytes: expected at least 64MiB']],
  [
    'a text that is a boolean',
    valid.replaceAll(': eu', ': true').replace('[eu]', '["true"]'),
    ['3:11 regions[0].name: expected a text; put it in quotes'],
  ],
  [
    'a text where a list belongs',
    valid.replace('[eu]', 'eu'),
    ['7:39 domains[0].regions: expected a list; write it as a list, each element after a dash'],
  ],
  ['a list where a map belongs', `${valid}dns: []\n`, ['8:1 dns: expected a map of keys']],
  [
    'a wrong choice',
    `${valid}logging: { level: wran }\n`,
    ['8:19 logging.level: expected one of debug, info, warn, error; did you mean warn?'],
  ],
  [
    'a missing key',
    valid.replace(', address: 192.0.2.1', ''),
    [
      '5:9 regions[0].servers[0].address: the server has neither address nor dns_name; write the address for DNS answers, or the DNS name that has it',
    ],
  ],
  [
    'an agent without a gossip key',
    `${valid}agent:\n  identity: { service_token: a token of enough length }\n  backends: [{ service: app.example.com, address: 192.0.2.1, port: 80 }]\n  gossip: { overwatch_nodes: ["192.0.2.53:7946"] }\n`,
    ['11:3 agent.gossip.encryption_key: is missing; expected 32 bytes in base64; make one with: opengslb gossip-key generate'],
  ],
  [
    'a key without a value',
    valid.replace(' 192.0.2.1', ''),
    [
      '5:37 regions[0].servers[0].address: the server has neither address nor dns_name; write the address for DNS answers, or the DNS name that has it',
    ],
  ],
  ['a list that is too short', valid.replace('[eu]', '[]'), ['7:30 domains[0].regions: expected a list of at least 1']],
  ['a number that is too large', `${valid}dns: { workers: 257 }\n`, ['8:17 dns.workers: expected at most 256']],
  [
    'a TTL with a unit',
    `${valid}dns: { default_ttl: 10s }\n`,
    ['8:21 dns.default_ttl: expected whole seconds from 0 to 604800, such as 60'],
  ],
  [
    'a TTL that is too long',
    `${valid}dns: { default_ttl: 604801 }\n`,
    ['8:21 dns.default_ttl: expected whole seconds from 0 to 604800, such as 60'],
  ],
  [
    'too many answers',
    valid.replace('regions: [eu]', 'regions: [eu], answers: 100'),
    ['7:54 domains[0].answers: expected single, all or a number from 1 to 16'],
  ],
  ['a number that is not whole', `${valid}dns: { workers: 1.5 }\n`, ['8:17 dns.workers: expected a whole number']],
  [
    'a name as an address',
    valid.replace('192.0.2.1', 'localhost'),
    ['5:46 regions[0].servers[0].address: expected an IP address such as 192.0.2.7 or 2001:db8::7; write a DNS name as dns_name'],
  ],
  [
    'a value that fits no form',
    `${valid}dns:\n  zones: ["a b"]\n`,
    ['9:11 dns.zones[0]: expected a zone name, or {name, nameservers, records}'],
  ],
  [
    'a wrong type of record',
    `${valid}dns:\n  zones: [{ name: example.com, records: [{ type: TXTT }] }]\n`,
    [
      '9:50 dns.zones[0].records[0].type: expected one of A, AAAA, CNAME, NS, MX, SRV, TXT, CAA, DS, PTR, TLSA, SVCB, HTTPS, DNSKEY, ALIAS, SSHFP, NAPTR; did you mean TXT?',
    ],
  ],
  [
    'a key of another form of record',
    `${valid}dns:\n  zones: [{ name: example.com, records: [{ type: A, address: 192.0.2.1, targte: x }] }]\n`,
    ['9:73 dns.zones[0].records[0].targte: unknown key; known keys: name, ttl, type, address'],
  ],
  [
    'a wrong length of a generic record',
    `${valid}dns:\n  zones: [{ name: example.com, records: [{ type: TYPE65280, data: "\\\\# 4 0a0000" }] }]\n`,
    ['9:67 dns.zones[0].records[0].data: announces 4 bytes, and has 3'],
  ],
  [
    'a digest that is none',
    `${valid}dns:\n  zones: [{ name: example.com, records: [{ type: DS, name: a, key_tag: 1, algorithm: 13, digest_type: 2, digest: abc }] }]\n`,
    ['9:114 dns.zones[0].records[0].digest: expected 1 to 255 bytes, each as two hexadecimal digits'],
  ],
  [
    'a misspelled key that chooses the form',
    `${valid}dns:\n  zones: [{ name: example.com, records: [{ tipe: TXT, text: x }] }]\n`,
    [
      '9:42 dns.zones[0].records[0].type: is missing; expected one of A, AAAA, CNAME, NS, MX, SRV, TXT, CAA, DS, PTR, TLSA, SVCB, HTTPS, DNSKEY, ALIAS, SSHFP, NAPTR',
      '9:44 dns.zones[0].records[0].tipe: unknown key; did you mean type?',
    ],
  ],
  [
    'a key that does not fit',
    `${valid}overwatch:\n  agent_tokens:\n    "not a name": "${token}"\n`,
    ['10:5 overwatch.agent_tokens["not a name"]: invalid key: expected a DNS name such as app.example.com or *.example.com'],
  ],
  [
    'two problems at once',
    `${valid}dns:\n  workers: -1\n  worker: 1\n`,
    ['9:12 dns.workers: expected at least 0', '10:3 dns.worker: unknown key; did you mean workers?'],
  ],
];

for (const [what, text, expected] of schemaRows) {
  test(`reports location and problem: ${what}`, (t) => assert.deepEqual(complaintsOf(t, text), expected));
}

test('reports inconsistent fields with their locations', (t) => {
  assert.deepEqual(complaintsOf(t, valid.replace('[eu]', '[eu, us]')), [
    '7:44 domains[0].regions[1]: there is no region named us; add it under regions:, or use one of eu',
  ]);
  const twice = `${valid}  - { name: APP.example.com., regions: [eu] }\n`;
  assert.deepEqual(complaintsOf(t, twice), [
    '8:13 domains[1].name: the name app.example.com is listed twice; the other is at main.yaml:7:13; rename or remove one',
  ]);
});

test('warns about valid but probably unintended values', (t) => {
  const { warnings } = readText(t, valid.replace('servers:', 'servers: []').replace(/ {6}- .*\n/, ''));
  assert.equal(warnings.length, 1);
  assert.match(warnings[0] ?? '', /main\.yaml:\d+:13: domains\[0\]\.name: app\.example\.com has no servers/);
});

test('the message has one line for each problem, up to a limit', (t) => {
  const folder = folderWith(t, { 'main.yaml': `${valid}dns: { workers: 257 }\n` });
  assert.throws(
    () => readIn(folder),
    (error) =>
      error instanceof Error &&
      error.message === `the configuration has a problem:\n${folder}/main.yaml:8:17: dns.workers: expected at most 256 (got 257)`,
  );
  const many = Array.from({ length: 2_000 }, (_, index) => `key${index}: 1`).join('\n');
  assert.throws(
    () => readText(t, many),
    (error) => {
      const lines = error instanceof Error ? error.message.split('\n') : [];
      return lines.length === 52 && lines[0] === 'the configuration has 2000 problems:' && lines[51] === 'and 1950 more';
    },
  );
});

test('reports each problem once', (t) => {
  assert.deepEqual(complaintsOf(t, `${valid}dns:\n  listen_address: "\${LISTEN}"\n`), [
    `9:19 dns.listen_address: the environment variable LISTEN is not set; set it, or write \${LISTEN:-default}`,
  ]);
});

test('suggests no default for a secret', (t) => {
  const [problem] = complaintsOf(t, `${valid}api:\n  tokens: [{ name: kim, kind: human, role: admin, token: "\${ADMIN}" }]\n`);
  assert.match(problem ?? '', /ADMIN is not set; load the environment file of the service/);
});

test('messages are printable and limited in length', (t) => {
  const folder = folderWith(t, { 'main.yaml': valid.replace('[eu]', `["\\e[31m${'x'.repeat(10_000)}"]`) });
  assert.throws(
    () => readIn(folder),
    (error) =>
      error instanceof Error &&
      error.message.includes('\\u{1b}[31m') &&
      error.message.length < 1_500 &&
      !/[^\P{Cc}\n]/u.test(error.message),
  );
});

// --- secrets ---

test('problems contain no secrets and no values of variables', (t) => {
  const text = `${valid.replace('name: eu', 'name: eu\n    health_check: { path: "health?token=hunter2" }')}
api:
  tokens:
    - { name: a, role: admin, kind: human, token: hunter2 }
overwatch:
  agent_tokens: { app.example.com: hunter2 }
  gossip: { encryption_key: hunter2 }
dns:
  listen_address: \${PASSWORD}
`;
  const folder = folderWith(t, { 'main.yaml': text });
  const problems = problemsOf(() => readIn(folder, { environment: { PASSWORD: 'hunter2' } }));
  assert.equal(problems.length, 5);
  assert.ok(!JSON.stringify(problems).includes('hunter2'));
  assert.equal(problems.find(({ path }) => path === 'dns.listen_address')?.value, `"\${PASSWORD}"`);
});

const open = (text: string): string => `${valid}${text}`;
const exposureRows: readonly (readonly [what: string, mode: number, text: string, expected: RegExp | undefined])[] = [
  ['no secret, readable by all', 0o644, '', undefined],
  ['no secret, writable by all', 0o602, '', /^1:1 : is world-writable; chmod o-w /],
  ['a token, readable by this user', 0o600, 'T', undefined],
  ['a token, readable by the group', 0o640, 'T', undefined],
  ['a token, readable by all', 0o604, 'T', /^10:\d+ api\.tokens\[0\]\.token: is a secret in a world-readable file; chmod o-r /],
  ['a token from a variable, readable by all', 0o604, 'V', undefined],
  ['a token from a default in the file, readable by all', 0o604, 'D', /^10:\d+ api\.tokens\[0\]\.token: is a secret/],
  ['a header that is a secret, readable by all', 0o604, 'H', /^8:\d+ regions\[1\]\.health_check\.headers\.X-Api-Key: is a secret/],
  ['a header that is none, readable by all', 0o604, 'U', undefined],
];
const exposures: Readonly<Record<string, string>> = {
  '': '',
  T: `api:\n  tokens:\n    - { name: a, role: admin, kind: human, token: "${token}" }\n`,
  V: `api:\n  tokens:\n    - { name: a, role: admin, kind: human, token: "\${TOKEN}" }\n`,
  D: `api:\n  tokens:\n    - { name: a, role: admin, kind: human, token: "\${NONE:-${token}}" }\n`,
  H: 'headers: { X-Api-Key: "abc" }',
  U: 'headers: { User-Agent: "abc" }',
};

for (const [what, mode, which, expected] of exposureRows) {
  test(`file permissions: ${what}`, { skip: process.platform === 'win32' }, (t) => {
    const exposure = exposures[which] ?? '';
    const text = exposure.startsWith('headers')
      ? valid.replace('domains:', `  - name: us\n    health_check:\n      ${exposure}\ndomains:`)
      : open(exposure);
    const folder = folderWith(t, { 'main.yaml': text });
    chmodSync(join(folder, 'main.yaml'), mode);
    const read = () => readIn(folder, { environment: { TOKEN: token } });
    if (expected === undefined) read();
    else {
      const all = complaints(read);
      assert.equal(all.length, 1);
      assert.match(all[0] ?? '', expected);
    }
  });
}

test('rejects the digest of a secret in place of the secret', (t) => {
  const text = `${valid}overwatch:\n  gossip: { encryption_key: "hmac-sha256:${'a'.repeat(64)}" }\n`;
  assert.match(complaintsOf(t, text)[0] ?? '', /^9:29 overwatch\.gossip\.encryption_key: is the digest of a secret/);
  const path = `${valid.replace('name: eu', `name: eu\n    health_check: { path: "/health?token=hmac-sha256:${'a'.repeat(64)}" }`)}`;
  assert.match(complaintsOf(t, path)[0] ?? '', /regions\[0\]\.health_check\.path: is the digest of a secret/);
  readText(t, `${valid}overwatch:\n  gossip: { encryption_key: "${gossipKey}" }\n`);
});

// --- files ---

test('reports an unreadable file', (t) => {
  const folder = newFolder(t);
  assert.deepEqual(
    complaints(() => readIn(folder)),
    ['1:1 : file not found; check the path'],
  );
  mkdirSync(join(folder, 'main.yaml'));
  assert.deepEqual(
    complaints(() => readIn(folder)),
    ['1:1 : is a folder; use a YAML file'],
  );
  assert.match(complaints(() => readIn(join(folder, 'no\0where')))[0] ?? '', /cannot be read/);
});

test('rejects a named pipe without waiting for a writer', { skip: process.platform === 'win32' }, (t) => {
  const folder = newFolder(t);
  execFileSync('mkfifo', [join(folder, 'main.yaml')]);
  assert.deepEqual(
    complaints(() => readIn(folder)),
    ['1:1 : the pipe is empty; check the command that writes to it'],
  );
});

test('rejects UTF-16 without a byte order mark', (t) => {
  assert.deepEqual(
    complaints(() => readIn(folderWith(t, { 'main.yaml': Buffer.from(valid, 'utf16le') }))),
    ['1:1 : is neither UTF-8 nor UTF-16 with a byte order mark; save it as UTF-8'],
  );
});

test('rejects a file that is not UTF-8, with the line', (t) => {
  const folder = folderWith(t, { 'main.yaml': Buffer.concat([Buffer.from(valid), Buffer.from([0x23, 0xe9, 0x0a])]) });
  assert.deepEqual(
    complaints(() => readIn(folder)),
    ['8:1 : is not UTF-8; save it as UTF-8'],
  );
  readText(t, `\u{feff}${valid}`);
});

test('rejects a file above the size limit before reading it', (t) => {
  const folder = folderWith(t, { 'main.yaml': Buffer.alloc(configurationLimits.fileBytesMax + 1, '#') });
  assert.deepEqual(
    complaints(() => readIn(folder)),
    ['1:1 : is larger than 16 MiB; split it with includes:'],
  );
});
