import assert from 'node:assert/strict';
import { fstatSync, lstatSync, readdirSync, readFileSync, renameSync, statSync, symlinkSync } from 'node:fs';
import { dirname } from 'node:path';
import { test } from 'node:test';
import { useContext } from '../../../../src/cli/contexts/use-context.ts';
import { machineIo } from '../../../../src/cli/machine-io.ts';
import { settingsFolder } from './settings-folder.ts';

const contexts =
  'contexts: # all\n  one: { endpoints: [http://one] }\n  two: { endpoints: [http://two] }\n  "true": { endpoints: [http://x] }\n';

const cases: readonly (readonly [before: string, name: string, after: string])[] = [
  [contexts, 'one', `context: one\n${contexts}`],
  [`# mine\ncontext: one # at home\n${contexts}`, 'two', `# mine\ncontext: two # at home\n${contexts}`],
  [`${contexts}context: "one"\n`, 'two', `${contexts}context: two\n`],
  [contexts, 'true', `context: "true"\n${contexts}`],
];
for (const [before, name, after] of cases) {
  test(`sets ${name} in ${JSON.stringify(before.split('\n').slice(0, 2))} by changing one line`, (context) => {
    const { write, path, environment } = settingsFolder(context);
    write(before, { mode: 0o640 });
    useContext(machineIo, path, name, environment);
    assert.equal(readFileSync(path, 'utf8'), after);
    assert.equal(statSync(path).mode & 0o777, 0o640, 'the mode is kept');
    assert.deepEqual(readdirSync(dirname(path)), ['cli.yaml'], 'no temporary file is left');
  });
}

test('keeps a symbolic link', (context) => {
  const { write, path, environment } = settingsFolder(context);
  const target = `${path}.real`;
  write(contexts);
  renameSync(path, target);
  symlinkSync(target, path);
  useContext(machineIo, path, 'two', environment);
  assert(lstatSync(path).isSymbolicLink());
  assert.match(readFileSync(target, 'utf8'), /^context: two\n/);
});

test('needs no file system that can sync folders, but reports a failing disk', (context) => {
  const { write, path, environment } = settingsFolder(context);
  const failingWith = (code: string) => {
    const fsyncSync = (descriptor: number) => {
      if (fstatSync(descriptor).isDirectory()) throw Object.assign(new Error(code), { code, syscall: 'fsync' });
    };
    return { ...machineIo, files: { ...machineIo.files, fsyncSync } };
  };
  write(contexts);
  useContext(failingWith('EINVAL'), path, 'two', environment);
  assert.match(readFileSync(path, 'utf8'), /^context: two\n/);
  assert.throws(() => useContext(failingWith('EIO'), path, 'one', environment), /EIO/);
});

const refused: readonly (readonly [name: string, text: string, error: RegExp])[] = [
  ['an unknown context', contexts, /unknown context "three"/],
  ['a file in one line', '{ contexts: { three: { endpoints: [http://x] } } }\n', /cannot set the default context/],
];
for (const [name, text, error] of refused) {
  test(`rejects ${name} without a change`, (context) => {
    const { write, path, environment } = settingsFolder(context);
    write(text);
    assert.throws(() => useContext(machineIo, path, 'three', environment), error);
    assert.equal(readFileSync(path, 'utf8'), text);
  });
}
