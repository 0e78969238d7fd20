/**
 * The command line with two running nodes on its own machine, and one that is down. `cli-three-overwatches.test.ts` restarts nodes, and
 * `test/e2e/cli.test.ts` has what needs a real process.
 */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { before, test } from 'node:test';
import { read, repository } from '../house/source.ts';
import { helpExamples, nodeConfiguration } from '../support/help-examples.ts';
import { pastedWords } from '../support/pasted-words.ts';
import { createInstallation } from './installation.ts';

const { world, hosts, write } = createInstallation(1);
const { files } = hosts.ns1.disk;
const urls = ['http://127.0.0.1:8080', 'http://127.0.0.1:8081'] as const;
const dead = 'http://127.0.0.1:8082';
const settingsFile = '/root/.config/opengslb/cli.yaml';
const settings = `# my nodes
contexts:
  production: { endpoints: [${urls.join(', ')}] }
  three: { endpoints: [${[...urls, dead].join(', ')}], timeout: 5s }
`;

function create(path: string, text: string): void {
  files.mkdirSync(dirname(path), { recursive: true });
  write('ns1', path, text);
}

before(async () => {
  create(settingsFile, settings);
  const examples = readdirSync(join(repository, 'config'), { recursive: true, encoding: 'utf8' });
  for (const name of examples.filter((each) => /\.(yaml|zone|json)$/.test(each))) create(`config/${name}`, read(`config/${name}`));
  for (const [index, name] of ['overwatch-1', 'overwatch-2'].entries()) {
    create(`${name}.yaml`, nodeConfiguration(name, '/var/lib', 5_353 + index, 8_080 + index));
    const node = hosts.ns1.spawn(['overwatch', '--config', `${name}.yaml`]);
    await world.until(() => node.stdout.includes('"serving"'), 60_000);
  }
});

const run = (...args: readonly string[]) => hosts.ns1.run(args);

/** A real shell splits the words. */
async function runLine(line: string) {
  const [command = '', outputFile] = line.split(' > ');
  const result = await run(...pastedWords(command));
  if (outputFile !== undefined) write('ns1', outputFile, result.stdout);
  return result;
}

const json = async <T>(...args: readonly string[]): Promise<T> => JSON.parse((await run(...args, '--json')).stdout) as T;
const overrideEvents = async (url: string) =>
  (await run('events', 'tail', '--api', url, '--from', '1', '--type', 'override.set', '--json')).stdout.trim().split('\n');

test('reports differences between nodes', async () => {
  interface All {
    readonly nodes: readonly { node?: string; error?: { kind: string } }[];
    readonly differences: readonly { kind: string; subject: string; versions: readonly { value: string; nodes: readonly string[] }[] }[];
  }
  const agreeing = await run('status', '--all', '--context', 'production');
  assert.equal(agreeing.code, 0, agreeing.stderr);
  assert.match(agreeing.stdout, /overwatch-1.*overwatch-2.*2 nodes agree/s);
  assert.equal((await run('status', '--all', '--context', 'three')).code, 3, 'the third node is unreachable');
  const first = await run('status', '--context', 'three');
  assert.deepEqual([first.code, first.stdout.includes(`${dead}: cannot connect`)], [3, true], 'also without --all');
  assert.equal((await run('status', '--context', 'production')).code, 0);

  await run('drain', 'app.example.com', '192.0.2.8', '--reason', 'only here', '--api', urls[1]);
  const differing = await run('status', '--all', '--context', 'three', '--json');
  assert.equal(differing.code, 4);
  const { nodes: shown, differences } = JSON.parse(differing.stdout) as All;
  assert.deepEqual(
    shown.map(({ node, error }) => node ?? error?.kind),
    ['overwatch-1', 'overwatch-2', 'unreachable'],
  );
  assert.deepEqual(
    differences.map(({ kind, versions }) => [kind, versions]),
    [
      [
        'answer',
        [
          { value: '192.0.2.7 192.0.2.8', nodes: [urls[0]] },
          { value: '192.0.2.7', nodes: [urls[1]] },
        ],
      ],
      [
        'override',
        [
          { value: 'none', nodes: [urls[0]] },
          { value: 'drain', nodes: [urls[1]] },
        ],
      ],
    ],
  );
  assert.equal((await run('drain', 'app.example.com', '192.0.2.8', '--end', '--api', urls[1])).code, 0);
});

test('does not end another override as a drain', async () => {
  await run('overrides', 'set', 'app.example.com', '192.0.2.8', 'up', '--reason', 'sure of it', '--api', urls[0]);
  const refused = await run('drain', 'app.example.com', '192.0.2.8', '--end', '--api', urls[0]);
  assert.equal(refused.code, 1);
  assert.match(refused.stderr, /is up, not drain/);
  const { overrides } = await json<{ overrides: unknown[] }>('overrides', 'list', '--api', urls[0]);
  assert.equal(overrides.length, 1);
  await run('overrides', 'clear', 'app.example.com', '192.0.2.8', '--api', urls[0]);
});

test('previews a change without applying it, and requires --force to remove the last server', async () => {
  const api = ['--api', urls[0]];
  const before = (await overrideEvents(urls[0])).length;
  const set = ['overrides', 'set', 'app.example.com', '192.0.2.7', 'down', '--reason', 'r', ...api];
  const preview = (await run(...set, '--dry-run')).stdout;
  assert.match(preview, /192\.0\.2\.7 192\.0\.2\.8 +192\.0\.2\.8/);
  assert.match(preview, /answered no queries in the last \d+ seconds/);
  assert.equal((await overrideEvents(urls[0])).length, before);
  await run(...set);
  const last = set.with(3, '192.0.2.8');
  const refused = await run(...last);
  assert.equal(refused.code, 1);
  assert.match(refused.stderr, /have 0 healthy servers/);
  assert.equal((await run(...last, '--force')).code, 0);
  for (const address of ['192.0.2.7', '192.0.2.8']) await run('overrides', 'clear', 'app.example.com', address, ...api);
});

test('shows the event behind a status', async () => {
  const api = ['--api', urls[0]];
  await run('overrides', 'set', 'app.example.com', '192.0.2.7', 'down', '--reason', 'disk failure', ...api);
  const { stdout, code } = await run('explain', 'app.example.com', ...api);
  assert.equal(code, 0);
  assert.match(stdout, /: 192\.0\.2\.8, TTL 5 s/);
  assert.match(stdout, /192\.0\.2\.7:80: unhealthy since .* decided by human-override\n {2}#\d+ .* set by human local: disk failure/);
  await run('overrides', 'clear', 'app.example.com', '192.0.2.7', ...api);
});

test('exports all events or a range', async () => {
  const whole = await run('events', 'export', '--api', urls[0]);
  assert.equal(whole.code, 0);
  assert.equal(whole.stderr, '');
  const positions = whole.stdout
    .trim()
    .split('\n')
    .map((line) => (JSON.parse(line) as { position: number }).position);
  assert(positions.length > 4);
  assert.deepEqual(
    positions,
    positions.map((_, index) => index + 1),
  );
  const part = await run('events', 'export', '--from', '2', '--to', '3', '--api', urls[0]);
  assert.deepEqual(
    part.stdout
      .trim()
      .split('\n')
      .map((line) => (JSON.parse(line) as { position: number }).position),
    [2, 3],
  );
});

test('returns 3 for an unreachable node, with a remedy', async () => {
  for (const args of [['status'], ['overrides', 'set', 'a.example', '192.0.2.7', 'up', '--reason', 'r'], ['events', 'export']]) {
    const { code, stderr } = await run(...args, '--api', dead);
    assert.equal(code, 3, args.join(' '));
    assert.match(stderr, new RegExp(`cannot connect to ${dead}: connection refused`));
    assert.match(stderr, /what to do: start a node with "opengslb overwatch/);
  }
  const next = await run('overrides', 'list', '--api', dead, '--api', urls[0]);
  assert.equal(next.code, 0);
  assert.match(next.stderr, /trying the next node/);
});

test('returns 2 for wrong usage', async () => {
  const wrong = [
    ['overrides', 'set', 'app.example.com', '192.0.2.7', 'down'],
    ['overrides', 'set', 'app.example.com', '192.0.2.7', 'sideways', '--reason', 'r'],
    ['overrides', 'set', 'app.example.com', 'not-an-address', 'down', '--reason', 'r'],
    ['drain', 'app.example.com', '192.0.2.7'],
    ['servers', 'add', 'app.example.com', '192.0.2.7', '--region', 'eu'],
    ['servers', 'set', 'app.example.com', '192.0.2.7:80'],
    ['events', 'tail', '--from', '0'],
    ['status', '--context', 'nowhere'],
    ['status', '--api', 'ftp://127.0.0.1'],
    ['status', '--timeout', 'soon'],
    ['completion', 'tcsh'],
  ];
  for (const args of wrong) assert.equal((await run(...args)).code, 2, args.join(' '));
});

test('reports configuration errors as text and JSON', async () => {
  write('ns1', 'bad.yaml', 'domains:\n  - nam: app.example.com\n');
  const text = await run('config', 'validate', 'bad.yaml');
  assert.equal(text.code, 1);
  assert.match(text.stderr, /bad\.yaml:2:\d+: domains\[0\]\.nam: unknown key; did you mean name\?/);
  assert.doesNotMatch(text.stderr, /\n\s+at /);
  const data = await run('config', 'validate', 'bad.yaml', '--json');
  assert.equal(data.code, 1);
  const { valid, problems } = JSON.parse(data.stdout) as { valid: boolean; problems: { line: number; path: string }[] };
  assert.equal(valid, false);
  assert(problems.some(({ line, path }) => line === 2 && path === 'domains[0].nam'));
});

test('converts a configuration of the original, and replaces no file without --force', async () => {
  const old =
    'regions:\n  - name: eu\n    servers:\n      - { address: 192.0.2.1 }\ndomains:\n  - name: app.example.com\n    regions:\n      - eu\n';
  write('ns1', 'old.yaml', old);
  const printed = await run('config', 'migrate', 'old.yaml');
  assert.deepEqual([printed.code, printed.stdout], [0, old.replace('192.0.2.1', '192.0.2.1, service: app.example.com')]);
  assert.match(
    printed.stderr,
    /regions\[0\]\.servers\[0\]\.service +changed +"app\.example\.com" +each server needs the name that it serves/,
  );
  const written = await run('config', 'migrate', 'old.yaml', '--output', 'new.yaml', '--json');
  const { valid, changes } = JSON.parse(written.stdout) as { valid: boolean; changes: { path: string }[] };
  assert.deepEqual([written.code, valid, changes[0]?.path], [0, true, 'regions[0].servers[0].service']);
  assert.equal((await run('config', 'validate', '--no-host', 'new.yaml')).code, 0);
  const again = await run('config', 'migrate', 'old.yaml', '--output', 'old.yaml');
  assert.match(`${again.code} ${again.stderr}`, /^1 .*old\.yaml exists.*--force/s);
  assert.equal(files.readFileSync('old.yaml', 'utf8'), old);
  write('ns1', 'host.yaml', old.replace('192.0.2.1', 'web.internal'));
  const unsolved = await run('config', 'migrate', 'host.yaml');
  assert.match(`${unsolved.code} ${unsolved.stderr}`, /^1 .*regions\[0\]\.servers\[0\]\.address: expected an IP address/s);
});

/** For drains of regions and shifts. */
async function addNameWithTwoRegions(): Promise<void> {
  const servers = (...addresses: string[]) => addresses.map((address) => ({ service: 'api.example.com', address, port: 80 }));
  const regions = [
    { name: 'us', servers: servers('10.0.2.1', '10.0.2.2') },
    { name: 'ca', servers: servers('10.0.3.1') },
  ];
  const domains = [{ name: 'api.example.com', regions: ['ca', 'us'], ttl: 1 }];
  write('ns1', 'two-regions.yaml', JSON.stringify({ regions, domains }));
  const { code, stderr } = await run('apply', 'two-regions.yaml', '--force', '--reason', 'reset', '--context', 'production');
  assert.equal(code, 0, stderr);
}

test('names what cannot leave a region, and does not call it safe to stop', async () => {
  const drain = ['regions', 'drain', 'eu', '--reason', 'power work', '--context', 'production'];
  const preview = await run(...drain, '--dry-run');
  assert.match(`${preview.code} ${preview.stdout}`, /^1 .*no other region for 1 name: app\.example\.com/s);
  const forced = await run(...drain, '--force', '--wait');
  assert.match(`${forced.code} ${forced.stderr}`, /^1 .*not safe to stop: no other region for 1 name/s);
  for (const shown of [['status'], ['regions', 'show', 'eu'], ['explain', 'app.example.com']])
    assert.match((await run(...shown, '--context', 'production')).stdout, /eu +all +drained +0 % +up to 100 % +local .* power work/);
  assert.equal((await run('undo', '--context', 'production')).code, 0);
  assert.deepEqual((await json<{ drains: unknown[] }>('regions', 'list', '--context', 'production')).drains, []);
});

test('runs the examples of every --help', async () => {
  await addNameWithTwoRegions();
  const { simulated: runnable } = await helpExamples();
  assert(runnable.length > 20, runnable.join('\n'));
  assert.equal((await run('context', 'use', 'production')).code, 0);
  assert.match(files.readFileSync(settingsFile, 'utf8'), /^context: production\n# my nodes\n/);
  const codes: [string, number, string][] = [];
  for (const line of runnable) {
    const { code, stderr } = await runLine(line);
    codes.push([line, code, stderr]);
  }
  assert.deepEqual(
    // These nodes have too few queries for the result `ready`.
    codes.filter(([line, code]) => !(line.startsWith('opengslb readiness') ? [4, 6] : [0]).includes(code)),
    [],
  );
});

for (const document of [
  'cli.md',
  'evacuating-a-region.md',
  'releasing-a-canary.md',
  'freezing-health.md',
  'domains-at-run-time.md',
  'maintenance.md',
  'routing-by-location.md',
  'several-overwatches.md',
  'records.md',
]) {
  test(`runs every example of docs/${document} in order`, async () => {
    const text = read(`docs/${document}`);
    const lines = [...text.matchAll(/```sh\n(.*?)```/gs)].flatMap(([, block = '']) => block.trim().split('\n'));
    assert(lines.length > 5);
    if (text.includes('api.example.com')) await addNameWithTwoRegions();
    // `canary-errors.test.ts` applies names.yaml.
    for (const line of lines.filter((each) => !/^opengslb (sync|(un)?drain web-1|apply names\.yaml)/.test(each))) {
      assert.match(line, /^opengslb /);
      // The pages share two nodes, and a file does not prune what the commands of earlier examples have set.
      if (line.endsWith('--prune --dry-run')) await runLine(line.replace('--dry-run', '--force --reason reset'));
      const { code, stderr } = await runLine(line);
      assert.equal(code, 0, `${line}\n${stderr}`);
    }
    if (!text.includes('api.example.com')) return;
    const removed = await run('domains', 'remove', 'api.example.com', '--force', '--reason', 'end of the example');
    assert.equal(removed.code, 0, removed.stderr);
  });
}
