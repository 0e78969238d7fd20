/** The commands that `init` and `service` run on Windows, and their order. The host is simulated, and has the paths of Linux. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runCommandLine } from '../../src/cli/command-line.ts';
import type { SystemCommand } from '../../src/nodes/service/installation.ts';
import { addresses, zone } from './installation.ts';
import { createOperator, dataFolder } from './operator.ts';

const init = `init --zone ${zone} --address ${addresses.ns1} --no-start`;
const restricted = '/inheritance:r /grant:r *S-1-5-18:(OI)(CI)F *S-1-5-32-544:(OI)(CI)F';
const protection = (folder: string) => ['/setowner *S-1-5-32-544', '/reset', restricted].map((words) => `icacls.exe ${folder} ${words}`);
const failing = (word: string) => (line: string) => (line.includes(word) ? 'access is denied' : undefined);

function windowsHost(...services: string[]) {
  const operator = createOperator(1);
  let output = '';
  operator.hosts.ns1.onLine((line) => {
    output += `${line}\n`;
  });
  /** Returns the commands that change the host. */
  async function run(line: string, onCommand: (line: string) => string | undefined = () => undefined): Promise<string[]> {
    const commands: string[] = [];
    function record(command: SystemCommand): string | undefined {
      if (command[1] === 'query') return services.some((name) => command[2]?.endsWith(name)) ? undefined : 'no such key';
      if (command[1] === 'create') services.push(command[2] as string);
      commands.push(command.join(' '));
      return onCommand(command.join(' '));
    }
    await operator.hosts.ns1.call((io) => {
      const env = { ...io.env, USERDOMAIN: 'HOST', USERNAME: 'user' };
      return runCommandLine(line.split(' '), { ...io, env, windows: { run: record }, setExitCode: () => {} });
    });
    return commands;
  }
  const files = operator.filesOf('ns1');
  return { run, files, output: () => output, hasSecrets: () => files.existsSync(`${dataFolder}/credentials/admin.token`) };
}

test('protects only the data directory, before it writes secrets, and prints the steps to a service', async () => {
  const { run, output, hasSecrets } = windowsHost();
  assert.deepEqual(await run(init, () => void assert(!hasSecrets())), protection(dataFolder));
  assert(hasSecrets());
  assert.match(output(), /never run on real Windows/);
  assert.match(output(), /TCP -LocalPort 53,7946,8443\n.*UDP -LocalPort 53,7946\n.*service install.*\n.*Start-Service opengslb-overwatch/);
});

test('opens the port of the API if other networks may use it', async () => {
  const { run, output } = windowsHost();
  await run(`${init} --api-network 10.0.0.0/24`);
  assert.match(output(), /TCP -LocalPort 53,7946,8443,8080\n/);
});

for (const word of ['/setowner', '/reset', '/inheritance'])
  test(`writes no secrets into an existing folder if ${word} fails`, async () => {
    const { run, files, output, hasSecrets } = windowsHost();
    files.mkdirSync(dataFolder, { recursive: true });
    await run(init, failing(word));
    assert.match(output(), /another user may have created it/i);
    assert(!hasSecrets());
  });

test('writes no secrets if a folder appears before the protection', async () => {
  const { run, files, output, hasSecrets } = windowsHost();
  await run(init, () => void files.mkdirSync(`${dataFolder}/credentials`, { recursive: true }));
  assert.match(output(), /is not empty/);
  assert(!hasSecrets());
});

test('keeps the access of a user who is no administrator', async () => {
  const commands = await windowsHost().run(init, failing('/setowner'));
  assert.equal(commands.at(-1), `icacls.exe ${dataFolder} ${restricted} HOST\\user:(OI)(CI)F`);
});

test('gives a second node its own folder, and grants it after the service exists', async () => {
  const { run } = windowsHost('opengslb-agent');
  assert.deepEqual(await run(init), protection(`${dataFolder}-overwatch`));
  const [create = '', ...others] = await run('service install');
  assert.match(create, /^sc.exe create opengslb-overwatch .* service run overwatch --config /);
  const grants = ['', '-overwatch'].map((end) => `icacls.exe ${dataFolder}${end} /grant:r NT SERVICE\\opengslb-overwatch:(OI)(CI)M`);
  assert.deepEqual(others.slice(-3), [`icacls.exe ${dataFolder} ${restricted}`, ...grants]);
});

for (const file of ['config.yaml', 'agent.yaml'])
  test(`installs the agent of ${file} without a mode, and removes the service after a failure`, async () => {
    const { run, files, output } = windowsHost();
    const agent = {
      identity: { region: 'eu', service_token: 'a-token-of-the-service' },
      backends: [{ service: `app.${zone}`, address: addresses.ns1, port: 80 }],
      gossip: { encryption_key: Buffer.alloc(32, 'gossip key').toString('base64'), overwatch_nodes: [`${addresses.ns2}:7946`] },
    };
    files.mkdirSync('/etc/opengslb', { recursive: true });
    files.writeFileSync(`/etc/opengslb/${file}`, JSON.stringify({ agent }), { mode: 0o600 });
    const commands = await run('service install', failing('icacls'));
    assert(commands[0]?.includes(`service run agent --config "/etc/opengslb/${file}"`), output());
    assert.equal(commands.at(-1), 'sc.exe delete opengslb-agent');
  });

test('removes the overwatch only by name', async () => {
  const { run } = windowsHost('opengslb-overwatch');
  assert.deepEqual(await run('service remove'), ['sc.exe delete opengslb-agent']);
  assert.deepEqual(await run('service remove overwatch'), ['sc.exe delete opengslb-overwatch']);
});
