/** `opengslb config validate FILE`: reports the errors of a file. The guards need a node: `config reload --dry-run` asks them. */

import type { Command } from 'commander';
import { missingStoreErrors } from '../../../commands/settings/leases.ts';
import type { ConfigurationProblem } from '../../../commands/settings/problem.ts';
import type { Configuration } from '../../../events/settings/configuration.ts';
import { ConfigurationError, type Problem } from '../../../inputs/configuration/problem.ts';
import type { ReadConfiguration, ReadConfigurationOptions } from '../../../inputs/configuration/read.ts';
import { type ReadWithoutSecrets, readOrError, readWithoutSecrets } from '../../../inputs/configuration/read-without-secrets.ts';
import { counted } from '../../../projections/problems/words.ts';
import type { Io } from '../../io.ts';
import { style } from '../../terminal/colours.ts';
import { exitCodes } from '../../terminal/failure.ts';
import { commandWith, printJson, warn } from '../../terminal/node-flags.ts';
import { plain } from '../../terminal/table.ts';
import { certificateCommand, setAddressCommand } from './config-address.ts';
import { configExportCommand } from './config-export.ts';
import { configMigrateCommand } from './config-migrate.ts';
import { configReloadCommand } from './config-reload.ts';

export function configCommand(io: Io): Command {
  const example = 'opengslb config validate config/minimal.yaml';
  return commandWith('config', 'Manage configurations', example)
    .addCommand(
      commandWith('validate', 'Validate a configuration file', example)
        .argument('<file>', 'configuration file, or - for standard input')
        .option('--no-host', 'without the secrets, files and addresses of this host, as in a pipeline')
        .option('--json', 'output as JSON')
        .action((path: string, options: ValidateOptions) => validate(io, path, options)),
    )
    .addCommand(configMigrateCommand(io))
    .addCommand(configExportCommand(io))
    .addCommand(configReloadCommand(io))
    .addCommand(setAddressCommand(io))
    .addCommand(certificateCommand(io));
}

interface ValidateOptions {
  readonly json?: true;
  readonly host: boolean;
}

const ofHost = 'the keys, certificates, databases, folders and addresses of the host';

async function validate(io: Io, path: string, { json, host }: ValidateOptions): Promise<void> {
  const { found, replaced } = host ? { found: await readWithHost(io, path), replaced: [] } : await readWithoutHost(io, path);
  const notChecked = host ? [] : [...replaced.map((reference) => `\${${reference}}`), ofHost];
  if (json) printJson(io, { ...asJson(found), not_checked: notChecked });
  if (found instanceof ConfigurationError) {
    if (!json && host && found.problems.some(({ missing }) => missing)) warn(io, 'to validate without the secrets, add --no-host');
    if (!json && replaced.length > 0) warn(io, `placeholders stand for the missing ${plain(replaced.join(', '))}`);
    if (!json) throw found;
    io.setExitCode(exitCodes.failed);
    return;
  }
  if (json) return;
  for (const text of found.warnings) warn(io, text);
  const files = found.files.length === 1 ? '' : ` (${found.files.length} files)`;
  io.stdout.write(`${style.good('valid')}: ${path}${files}, ${found.configuration.mode} with ${contentsOf(found.configuration)}\n`);
  const { hostWarningsOfFile } = await io.time.waitFor(import('../../../commands/servers/host-warnings.ts'));
  const ofChecks = hostWarningsOfFile(found.configuration).map(({ message, remedy }) => `${message}; ${remedy}`);
  const { unsharedKeyNotes } = await io.time.waitFor(import('../../../commands/keys/unshared-keys.ts'));
  for (const note of [...(host ? found.notes : []), ...ofChecks, ...unsharedKeyNotes(found.configuration)])
    io.stdout.write(`note: ${note}\n`);
  for (const text of notChecked) io.stdout.write(`not checked: ${plain(text)}\n`);
}

function contentsOf({ mode, domains, agent, monitor }: Configuration): string {
  const counts = {
    overwatch: [domains.length, 'name'],
    agent: [agent?.backends.length ?? 0, 'backend'],
    monitor: [monitor?.monitors.length ?? 0, 'monitor'],
  } as const;
  const [count, what] = counts[mode];
  const others = monitor?.from_database === true ? ' and those of the database' : '';
  return `${counted(count, what)}${others}`;
}

async function readWithoutHost(io: Io, path: string): Promise<ReadWithoutSecrets> {
  const { capacityProblems } = await io.time.waitFor(import('../../../inputs/health/scheduling/capacity.ts'));
  return readWithoutSecrets(
    io,
    optionsOf(io, path, (configuration) => capacityProblems(configuration, Number.POSITIVE_INFINITY)),
  );
}

/** Also finds what a start on this host would reject. */
async function readWithHost(io: Io, path: string): Promise<ReadConfiguration | ConfigurationError> {
  // Other commands do not need these modules.
  const { hostProblems, logProblems } = await io.time.waitFor(import('../../../nodes/host-problems.ts'));
  const read = (others: readonly ConfigurationProblem[]) =>
    readOrError(
      io,
      optionsOf(io, path, (configuration) => [...hostProblems(io, configuration), ...others]),
    );
  const found = read([]);
  if (found instanceof ConfigurationError) return found;
  const ofLog = await logProblems(io, found.configuration);
  return ofLog.length === 0 ? found : read(ofLog);
}

function optionsOf(io: Io, path: string, hostProblems: NonNullable<ReadConfigurationOptions['hostProblems']>): ReadConfigurationOptions {
  return { path, environment: io.env, hostProblems: (found) => [...hostProblems(found), ...missingStoreErrors(found)] };
}

/** Both results have the same keys, so that scripts need no case distinction. */
interface ValidationResult {
  readonly valid: boolean;
  readonly problems: readonly Problem[];
  readonly problems_not_listed: number;
  readonly warnings: readonly string[];
  readonly files: readonly string[];
}

function asJson(found: ReadConfiguration | ConfigurationError): ValidationResult {
  if (found instanceof ConfigurationError) {
    const files = [...new Set(found.problems.map(({ file }) => file))];
    return { valid: false, problems: found.problems, problems_not_listed: found.omitted, warnings: [], files };
  }
  return { valid: true, problems: [], problems_not_listed: 0, warnings: found.warnings, files: found.files };
}
