/** `config validate` rejects what a start on this host would reject, and changes nothing. */
import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { openIdentity } from '../../../src/cluster/identity/own-certificate.ts';
import { hostProblems } from '../../../src/nodes/host-problems.ts';
import { machine } from '../../../src/platform/host/machine.ts';
import { folderWith, problemsOf, readIn, valid } from '../inputs/configuration/folder.ts';

const gossipKey = Buffer.alloc(32, 1).toString('base64');

/** `prepare` receives the data folder, which does not exist yet. */
interface Row {
  readonly what: string;
  readonly text: (data: string) => string;
  readonly prepare?: (data: string) => void;
  readonly problem?: RegExp;
}

const overwatch = (data: string, more = '') => `${valid}overwatch:\n  data_dir: ${data}\n${more}`;
const agent = (data: string) => `mode: agent
agent:
  state_dir: ${data}
  identity: { agent_id: web-1, service_token: a token of enough length, cert_path: ${data}/agent.crt, key_path: ${data}/agent.key }
  backends: [{ service: app.example.com, address: 192.0.2.1, port: 80 }]
  gossip: { bind_address: "127.0.0.1:7946", encryption_key: "${gossipKey}", overwatch_nodes: ["192.0.2.53:7946"] }
`;
const make = (folder: string, mode: number) => mkdirSync(folder, { recursive: true, mode });

const rows: readonly Row[] = [
  { what: 'a new overwatch', text: overwatch },
  { what: 'a new agent', text: agent },
  {
    what: 'a data folder that is a file',
    text: overwatch,
    prepare: (data) => writeFileSync(data, ''),
    problem: /^overwatch\.data_dir: .* is not a folder/,
  },
  {
    what: 'secrets that others can read',
    text: overwatch,
    prepare: (data) => make(join(data, 'secrets'), 0o755),
    problem: /^overwatch\.data_dir: .* is accessible to other users/,
  },
  {
    what: 'a TLS certificate that does not exist',
    text: (data) => `${overwatch(data)}api: { enabled: true, tls: { cert_path: /nowhere/a.crt, key_path: /nowhere/a.key } }\n`,
    problem: /^api\.tls: cannot read api\.tls\.cert_path/,
  },
  {
    what: 'a country database that does not exist',
    text: (data) => overwatch(data, '  geolocation: { database_path: /nowhere/countries.mmdb }\n'),
    problem: /^overwatch\.geolocation\.database_path: cannot read \/nowhere\/countries\.mmdb/,
  },
  {
    what: 'stored gossip keys that are damaged',
    text: (data) => overwatch(data, `  gossip: { bind_address: "127.0.0.1:7946", encryption_key: "${gossipKey}" }\n`),
    prepare: (data) => {
      make(join(data, 'secrets'), 0o700);
      writeFileSync(join(data, 'secrets', 'gossip.keys'), 'x\ny\n');
    },
    problem: /^overwatch\.gossip\.encryption_key: stored gossip keys are damaged/,
  },
  {
    what: 'the certificate of another agent',
    text: agent,
    prepare: (data) => {
      make(data, 0o700);
      openIdentity(
        machine,
        { role: 'agent', id: 'web-2', certPath: join(data, 'agent.crt'), keyPath: join(data, 'agent.key') },
        Date.now(),
      );
    },
    problem: /^agent\.identity\.key_path: .* is the certificate of .*web-2, not of web-1/,
  },
  {
    what: 'a state folder with damaged pins',
    text: agent,
    prepare: (data) => {
      make(data, 0o700);
      writeFileSync(join(data, 'overwatches.json'), '{');
    },
    problem: /^agent\.state_dir: .*overwatches\.json is damaged/,
  },
  {
    what: 'a path that is too long for a socket',
    text: (data) => agent(data).replace('agent:\n', `agent:\n  control_socket: /run/${'x'.repeat(110)}\n`),
    problem: /^agent\.control_socket: .* too long for a socket/,
  },
];

function read(t: TestContext, { text, prepare }: Row): readonly string[] {
  const folder = folderWith(t, {});
  const data = join(folder, 'data');
  prepare?.(data);
  writeFileSync(join(folder, 'main.yaml'), text(data), { mode: 0o600 });
  const before = readdirSync(folder, { recursive: true }).length;
  let problems: readonly string[] = [];
  try {
    readIn(folder, { hostProblems: (configuration) => hostProblems(machine, configuration) });
  } catch {
    problems = problemsOf(() => readIn(folder, { hostProblems: (configuration) => hostProblems(machine, configuration) })).map(
      ({ path, message }) => `${path}: ${message}`,
    );
  }
  assert.equal(readdirSync(folder, { recursive: true }).length, before, 'it created or removed files');
  return problems;
}

for (const row of rows) {
  test(`${row.problem === undefined ? 'accepts' : 'rejects'} ${row.what}`, { skip: process.platform === 'win32' }, (t) => {
    const problems = read(t, row);
    if (row.problem === undefined) return assert.deepEqual(problems, []);
    assert.equal(problems.length, 1, problems.join('\n'));
    assert.match(problems[0] ?? '', row.problem);
  });
}
