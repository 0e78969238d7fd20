/**
 * `opengslb config migrate FILE`: converts a configuration of the original OpenGSLB. The result is validated first, and written only if a
 * node would start with it.
 */
import { basename, join } from 'node:path';
import type { Command } from 'commander';
import { type Change, migrateConfiguration } from '../../../inputs/configuration/migration/migrate.ts';
import { ConfigurationError } from '../../../inputs/configuration/problem.ts';
import { readConfiguration } from '../../../inputs/configuration/read.ts';
import type { Io } from '../../io.ts';
import { style } from '../../terminal/colours.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { commandWith, printJson, warn } from '../../terminal/node-flags.ts';
import { columns, plain } from '../../terminal/table.ts';
import { writeOutputFile } from '../output-file.ts';

export function configMigrateCommand(io: Io): Command {
  return commandWith('migrate', 'Convert a file of the original OpenGSLB', 'opengslb config migrate config/minimal.yaml')
    .argument('<file>', 'configuration file of the original')
    .option('--output <file>', 'new file; default: standard output')
    .option('--force', 'replace an existing file')
    .option('--json', 'output as JSON')
    .action((file: string, options: MigrateOptions) => migrate(io, file, options));
}

interface MigrateOptions {
  readonly output?: string;
  readonly force?: true;
  readonly json?: true;
}

interface Validated {
  readonly warnings: readonly string[];
  /** What the user must solve in the original file. */
  readonly problems: readonly string[];
}

function migrate(io: Io, file: string, { output, force, json }: MigrateOptions): void {
  const { text, changes } = migrateConfiguration(io, file);
  const { warnings, problems } = validate(io, text, output ?? basename(file));
  const isValid = problems.length === 0;
  if (isValid && output !== undefined) writeOutputFile(io.files, output, text, force === true);
  if (json) printJson(io, { valid: isValid, changes, warnings, problems, ...(output === undefined ? { text } : { output }) });
  else {
    // Without a file, standard output contains the configuration only.
    (output === undefined && isValid ? io.stderr : io.stdout).write(`${tableOf(changes)}\n`);
    for (const text of warnings) warn(io, text);
    if (isValid) io.stdout.write(output === undefined ? text : `${style.good('written')}: ${plain(output)}\n`);
  }
  if (isValid) return;
  if (json) io.setExitCode(exitCodes.failed);
  else {
    const count = problems.length === 1 ? 'a problem is' : `${problems.length} problems are`;
    throw new CommandFailure(
      `${count} left, and nothing was written:\n${problems.join('\n')}`,
      exitCodes.failed,
      `correct ${plain(file)}, then repeat the command`,
    );
  }
}

/** Files on this host are not validated: the configuration may be for another one. `name`: the file in the messages. */
function validate(io: Io, text: string, name: string): Validated {
  const folder = io.files.mkdtempSync(join(io.temporaryFolder(), 'opengslb-migrate-'));
  const path = join(folder, 'configuration.yaml');
  try {
    io.files.writeFileSync(path, text, { mode: 0o600 });
    const { warnings } = readConfiguration(io, { path, environment: io.env, hostProblems: () => [] });
    return { warnings: warnings.map((line) => line.replace(path, plain(name))), problems: [] };
  } catch (error) {
    if (!(error instanceof ConfigurationError)) throw error;
    // Lines of the new text would not help: the user corrects the original file.
    const problems = error.problems.map(({ path: setting, message, remedy }) =>
      plain(`${setting}: ${message}${remedy === undefined ? '' : `; ${remedy}`}`),
    );
    return { warnings: [], problems };
  } finally {
    io.files.rmSync(folder, { recursive: true });
  }
}

const actions: Readonly<Record<Change['action'], string>> = {
  set: 'changed',
  removed: 'removed',
  lost: style.bad('not available'),
  check: style.odd('check'),
};

function tableOf(changes: readonly Change[]): string {
  if (changes.length === 0) return 'no changes are needed';
  const valuesOf = ({ before, after }: Change) => [before, after].filter((value) => value !== undefined).join(' -> ');
  const rows = changes.map((change) => [plain(change.path), actions[change.action], plain(valuesOf(change)), plain(change.reason)]);
  return columns(['SETTING', 'ACTION', 'VALUE', 'REASON'], rows);
}
