/**
 * `opengslb monitor`: checks URLs at scheduled times until it is stopped. `monitor migrate` creates the tables of its database.
 *
 *     --config   DB_CONN_STRING   default file   configuration
 *     given      -                -              that file
 *     -          set              -              from the environment, as for UptimeOAgent
 *     -          not set          exists         the default file
 *     -          not set          missing        none: an error
 */
import type { Command } from 'commander';
import type { Io } from '../../io.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { commandWith, printJson } from '../../terminal/node-flags.ts';
import { defaultConfiguration, runConfiguredNode } from './run-node.ts';

interface MonitorFlags {
  readonly config?: string;
}

export function monitorCommand(io: Io): Command {
  return commandWith('monitor', 'Run a monitor node', 'opengslb monitor --config config/monitor.yaml')
    .enablePositionalOptions()
    .option('--config <file>', `configuration file (default: ${defaultConfiguration(io.env)}, or DB_CONN_STRING and DATACENTER_ID)`)
    .addCommand(migrateCommand(io))
    .action(async ({ config }: MonitorFlags) => {
      const fromEnvironment = config === undefined ? await configurationOfEnvironment(io) : undefined;
      if (config === undefined && fromEnvironment === undefined && !io.files.existsSync(defaultConfiguration(io.env)))
        throw withoutConfiguration(io.env);
      if (fromEnvironment === undefined) return runConfiguredNode(io, { config: config ?? defaultConfiguration(io.env), mode: 'monitor' });
      const { runMonitor } = await io.time.waitFor(import('./run-monitor.ts'));
      return runMonitor(io, { configuration: fromEnvironment, warnings: [], notes: [] }, undefined);
    });
}

function withoutConfiguration(env: NodeJS.ProcessEnv): CommandFailure {
  const message = `DB_CONN_STRING is not set, and there is no ${defaultConfiguration(env)}`;
  return new CommandFailure(message, exitCodes.usage, 'set DB_CONN_STRING and DATACENTER_ID, or use --config FILE');
}

async function configurationOfEnvironment(io: Io) {
  const { monitorConfiguration } = await io.time.waitFor(import('../../../inputs/configuration/monitor-environment.ts'));
  return monitorConfiguration(io, io.env);
}

interface MigrateFlags extends MonitorFlags {
  readonly triggers?: boolean;
  readonly json?: true;
}

const migrationTimeoutMs = 60_000;

function migrateCommand(io: Io): Command {
  return commandWith('migrate', 'Create missing database tables', 'opengslb monitor migrate')
    .option('--config <file>', 'configuration file with postgres.url (default: DB_CONN_STRING)')
    .option('--triggers', 'triggers on existing tables too, so that nodes load changes at once')
    .option('--json', 'output as JSON')
    .action(async ({ config, triggers = false, json }: MigrateFlags) => {
      const url = config === undefined ? io.env.DB_CONN_STRING : await databaseOf(io, config);
      if (url === undefined || url === '') {
        const missing = config === undefined ? 'DB_CONN_STRING is not set' : `${config} has no postgres.url`;
        throw new CommandFailure(missing, exitCodes.usage, 'set it to the URL of the database');
      }
      const [{ openPostgres }, { migrateTables }] = await Promise.all([
        io.time.waitFor(import('../../../platform/postgres/postgres.ts')),
        io.time.waitFor(import('../../../inputs/monitors/database-tables.ts')),
      ]);
      const postgres = openPostgres(io.network, { url, timeoutMs: migrationTimeoutMs, connectionsMax: 1 });
      try {
        const migration = await migrateTables(postgres, triggers);
        if (json) return printJson(io, migration);
        const created = migration.created.map((table) => `created table ${table}\n`);
        const notifying = migration.notifying.map((table) => `created trigger on ${table}\n`);
        io.stdout.write([...created, ...notifying].join('') || 'all tables exist\n');
      } finally {
        await postgres.close();
      }
    });
}

async function databaseOf(io: Io, path: string): Promise<string | undefined> {
  const { readConfiguration } = await io.time.waitFor(import('../../../inputs/configuration/read.ts'));
  return readConfiguration(io, { path, mode: 'monitor', environment: io.env }).configuration.postgres?.url;
}
