/** Rules for the words of all commands. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pathOf } from '../../../../src/cli/command-path.ts';
import { phrases } from '../../../../src/cli/hints/vocabulary.ts';
import { machineIo } from '../../../../src/cli/machine-io.ts';
import { program, withAllBelow } from '../../../../src/cli/program.ts';
import { optionOf } from '../../../../src/cli/spellings.ts';
import { helpOf } from '../../../unit/cli/commands/example-lines.ts';

const commands = withAllBelow(await program(machineIo));

test('the help says name, not domain or service, and shows no replaced flag', () => {
  // These are about services of Windows and of containers.
  const about = commands.filter((command) => !/^(?:service|deploy)/.test(pathOf(command)));
  const found = about.flatMap((command) => {
    const text = helpOf(command).replace(/\(choices:[^)]*\)|^(?:Manual:| {2}service | {2}deploy ).*|\S*\/\S*|--service-account/gm, '');
    return (text.match(/.*(?:\b(?:domain|service)s?\b|--expires-in).*/gi) ?? []).map((line) => `${pathOf(command)}: ${line}`);
  });
  assert.deepEqual(found, []);
});

test('every lifetime is --for, and every period has --since', () => {
  const otherDurations = /^--(?:timeout|idle-timeout|quiet-time|over|every|ds-ttl) /;
  for (const command of commands) {
    for (const { flags } of command.options) {
      if (flags.endsWith('<duration>') && !otherDurations.test(flags)) assert.equal(flags, '--for <duration>', pathOf(command));
      if (flags.endsWith('<moment>')) assert.match(flags, /^--(?:since|until|at) /, pathOf(command));
    }
    if (optionOf(command, '--from')?.flags.match(/moment|position/)) assert(optionOf(command, '--since'), pathOf(command));
  }
});

test('every set takes settings and flags', () => {
  for (const command of commands.filter((each) => each.name() === 'set')) {
    const operands = command.registeredArguments.map((argument) => argument.name());
    if (operands.includes('settings')) assert(optionOf(command, '--ttl') ?? optionOf(command, '--weight'), pathOf(command));
    else {
      const setting = optionOf(command, '--reason') ? 'reason' : 'link';
      assert.deepEqual([command.parseOptions([...operands, `${setting}=why`]).operands, command.opts()[setting]], [operands, 'why']);
    }
  }
});

test('a value of a TXT record is never a setting', () => {
  const words = ['example.com', 'txt', 'a', 'ttl=30'];
  assert.deepEqual(commands.find((each) => pathOf(each) === 'records set')?.parseOptions(words).operands, words);
});

test('every hint leads to a command', () => {
  const exists = (target: string) => commands.some((each) => pathOf(each) === target.replace(/ --.*|(?<=^manual) .*/, ''));
  assert.deepEqual(
    Object.keys(phrases).filter((target) => !exists(target)),
    [],
  );
});
