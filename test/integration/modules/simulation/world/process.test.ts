/** Command lines as processes of the simulated world. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runCommandLine } from '../../../../../src/cli/command-line.ts';
import { createWorld } from '../../../../../src/simulation/world/world.ts';

function oneMachine() {
  const world = createWorld({ seed: 1, commandLine: runCommandLine });
  return { world, machine: world.addMachine({ name: 'ns1', addresses: ['192.0.2.53'] }) };
}

test('commands that run at once have their own output, exit code and environment', async () => {
  const { world, machine } = oneMachine();
  const before = process.exitCode;
  const all = [
    machine.spawn(['--version']),
    machine.spawn(['verison']),
    machine.spawn(['status'], { env: { OPENGSLB_API: 'http://192.0.2.53:8081' } }),
    machine.spawn(['status'], { env: { OPENGSLB_API: 'http://192.0.2.53:8082' } }),
  ];
  await world.until(() => machine.processes().length === 0, 60_000);
  assert.deepEqual(
    all.map(({ exitCode }) => exitCode),
    [0, 2, 3, 3],
  );
  assert.match(all[0].stdout, /^opengslb \d/);
  assert.match(all[1].stderr, /Did you mean:\n {2}opengslb version/);
  assert.equal(all[0].stderr, '');
  assert.match(all[2].stdout + all[2].stderr, /:8081/);
  assert.match(all[3].stdout + all[3].stderr, /:8082/);
  assert.equal(process.exitCode, before);
});

test('options of the original may have one dash', async () => {
  const { stderr } = await oneMachine().machine.run(['-mode', 'agent', '-config=missing.yaml']);
  assert.match(stderr, /missing\.yaml.*file not found/s);
});

test('each process reads its own standard input', async () => {
  const { machine } = oneMachine();
  for (const key of ['first_key', 'second_key']) {
    const { code, stdout, stderr } = await machine.run(['config', 'validate', '-'], { stdin: `${key}: 1\n` });
    assert.equal(code, 1);
    assert.match(stdout + stderr, new RegExp(key));
  }
});

test('a signal without a listener ends a process, and waits while it is paused', async () => {
  const { world, machine } = oneMachine();
  const sleeper = machine.start((io) => io.time.sleep(60_000));
  const resume = sleeper.pause();
  sleeper.signal('SIGTERM');
  await world.pass(1_000);
  assert.equal(sleeper.exitCode, undefined);
  resume();
  await world.pass(1);
  assert.equal(sleeper.exitCode, 143);
});

test('output has no colours, keeps the last megabyte, and ends with the process', async () => {
  const { world, machine } = oneMachine();
  const writer = machine.start(async (io) => {
    for (let count = 0; count < 3_000; count += 1) io.stdout.write(`${'x'.repeat(1_023)}\n`);
    io.stdout.write('\x1b[32mgood\x1b[39m\n');
    io.exit(4);
    io.stdout.write('late\n');
  });
  const lines: string[] = [];
  writer.onLine((line) => lines.push(line));
  await world.pass(1);
  assert.deepEqual([writer.exitCode, writer.stdout.length, writer.stdout.slice(-7)], [4, 1024 * 1024, 'x\ngood\n']);
  assert.deepEqual([lines.length, lines.at(-1)], [3_001, 'good']);
});

test('an exit removes temporary files, and a kill does not', async () => {
  const { world, machine } = oneMachine();
  const [terminated, killed] = ['terminated', 'killed'].map((name) =>
    machine.start(async (io) => {
      io.files.writeFileSync(io.system.resolve(name), '');
      io.removeAtExit(name);
      await io.time.sleep(60_000);
    }),
  );
  await world.pass(1);
  terminated.signal('SIGINT');
  killed.kill();
  await world.pass(1);
  assert.deepEqual([terminated.exitCode, killed.exitCode, machine.disk.files.readdirSync('/root')], [130, 137, ['killed']]);
});
