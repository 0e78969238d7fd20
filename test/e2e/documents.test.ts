/** Every command in the documents for new users works as written. */
import assert from 'node:assert/strict';
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cp, mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { version } from '../../src/platform/version.ts';
import { api, program, type RunningOverwatch, runProgram, startOverwatchProcess } from './overwatch-process.ts';

const root = fileURLToPath(new URL('../../', import.meta.url));

/** The lines of all shell blocks of a document. */
async function commandsIn(document: string): Promise<string[]> {
  const text = await readFile(join(root, document), 'utf8');
  return [...text.matchAll(/^```sh\n(.*?)^```/gms)].flatMap(([, block]) => (block as string).split('\n')).filter((line) => line !== '');
}

describe('every command of the README and of docs/concepts.md', () => {
  let folder: string;
  let overwatch: RunningOverwatch | undefined;
  const servers: ChildProcess[] = [];
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'opengslb-documents-'));
    for (const name of ['config', 'replay-fixtures']) await cp(join(root, name), join(folder, name), { recursive: true });
  });
  after(async () => {
    for (const server of servers) server.kill();
    await overwatch?.end('SIGKILL');
    await rm(folder, { recursive: true, force: true });
  });

  /** Runs a line that ends with `&`. */
  const inBackground = (line: string) => async () => {
    servers.push(spawn('bash', ['-c', `exec env ${line.slice(0, -1)}`], { cwd: root, stdio: 'ignore' }));
  };
  const webServers = [
    'ADDRESS=127.0.0.1 PORT=8081 node scripts/docker-web.mjs &',
    'ADDRESS=127.0.0.2 PORT=8082 node scripts/docker-web.mjs &',
  ].map((line) => [line, inBackground(line)] as const);
  const bothAddresses = ['127.0.0.1', '127.0.0.2'];

  /** The check of each command; a new command needs a new check. */
  const proofs: Readonly<Record<string, () => Promise<void>>> = {
    'npm run package -- deb': () => isScript('package'), // this and the next are run by .ci/run and test/installation
    [`sudo apt install ./release/opengslb_${version}_amd64.deb`]: async () => {},
    'npm run build': () => isScript('build'),
    'npm run demo': () => isScript('demo'), // tested completely in demo-sites.test.ts
    'npm test': () => isScript('test'), // the current test run is one
    'npx opengslb replay fixtures/outage.ndjson': async () => {
      const { code, stdout, stderr } = await runProgram('replay', 'fixtures/outage.ndjson');
      assert.equal(code, 0);
      assert.match(stderr, /^[^\n]*the recording that comes with opengslb\n$/);
      const [, shown = 'no output'] = /^```text\n(\d.*?)^```/ms.exec(await readFile(join(root, 'README.md'), 'utf8')) ?? [];
      assert(stdout.includes(shown), `the README shows other lines than:\n${stdout}`);
      assert.match(stdout, /answers match those recorded by the node/);
    },
    ...Object.fromEntries(webServers),
    'npx opengslb overwatch --config config/minimal.yaml': async () => {
      overwatch = await startOverwatchProcess('config/minimal.yaml', { cwd: folder });
      const isReady = async () => (await api(`${overwatch?.apiUrl}/ready`)).status === 200;
      while (!(await isReady()));
    },
    'dig @127.0.0.1 -p 5353 app.example.com +short': async () => {
      const { stdout } = await promisify(execFile)('dig', ['@127.0.0.1', '-p', '5353', 'app.example.com', '+short']);
      assert(bothAddresses.includes(stdout.trim()), stdout);
    },
    'npx opengslb explain app.example.com': async () => {
      const { code, stdout } = await runProgram('explain', 'app.example.com');
      assert.equal(code, 0);
      for (const address of bothAddresses) assert.match(stdout, new RegExp(`^${address} +\\S+ +yes +healthy`, 'm'));
      assert.equal((await overwatch?.end('SIGTERM'))?.code, 0);
    },
  };

  async function isScript(name: string): Promise<void> {
    const { scripts } = JSON.parse(await readFile(join(root, 'package.json'), 'utf8')) as { scripts: Record<string, string> };
    assert(name in scripts);
  }

  test('works as written', async () => {
    // readme.test.ts and test/installation run the commands of the guide on two hosts.
    const ofGuide = await commandsIn('docs/getting-started.md');
    const commands = [...(await commandsIn('README.md')), ...(await commandsIn('docs/concepts.md'))];
    for (const command of commands.filter((line) => !ofGuide.includes(line))) {
      assert(command in proofs, `no test runs \`${command}\``);
      await proofs[command]?.();
    }
  });
});

test('runs every command of docs/time-machine.md that reads a file', async () => {
  const commands = (await commandsIn('docs/time-machine.md')).filter((command) => command.includes(' fixtures/'));
  assert(commands.length > 1);
  for (const command of commands) {
    const { code, stdout, stderr } = await runProgram(...command.split(' ').slice(1));
    assert.equal(code, 0, `${command}\n${stderr}`);
    assert.match(stdout, command.includes(' replay ') ? /failure_threshold=3/ : /127\.0\.0\.21/, command);
  }
});

test('prints its usage with an example for each subcommand', async () => {
  const { stdout, code } = await runProgram('--help', '--all');
  assert.equal(code, 0);
  const names = [...stdout.matchAll(/^ {2}([a-z][a-z-]*) /gm)].map(([, name]) => name as string).filter((name) => name !== 'help');
  assert(names.includes('overwatch') && names.includes('replay') && names.includes('demo'));
  for (const name of names) {
    const help = await runProgram(name, '--help');
    assert.equal(help.code, 0, name);
    assert.match(help.stdout, /Example/, name);
  }
});

test('exits without an error when its output pipe is closed', async () => {
  const child = spawn(process.execPath, [program, 'replay', join(root, 'replay-fixtures/outage.ndjson'), '--json'], {
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  child.stdout.destroy();
  let errorOutput = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    errorOutput += text;
  });
  await once(child, 'close');
  assert.equal(errorOutput.replace(/^note: the end of .* cannot be checked.*\n/, ''), '');
});
