/**
 * The command tree; each command is defined in its own file. Building the tree runs nothing. Only the requested
 * command's file is loaded, so that `version` does not wait for the modules of `replay`. `--help --all`, `completion` and
 * unknown commands load all of them.
 */

import { Command, Help, Option, type OutputConfiguration } from 'commander';
import { manualCommandOf } from '../base/manual-page.ts';
import { ignoreFileModes } from '../platform/file-modes.ts';
import { version } from '../platform/version.ts';
import { pageOfCommand } from './command-pages.ts';
import { pathOf } from './command-path.ts';
import type { Io } from './io.ts';
import { relatedLine } from './related-commands.ts';
import { addSpellings } from './spellings.ts';
import type { exitCodes } from './terminal/failure.ts';

/** The type requires a meaning for each exit code, so that the help cannot omit one. */
const exitCodeMeanings: Readonly<Record<(typeof exitCodes)[keyof typeof exitCodes], string>> = {
  0: 'success',
  1: 'failed or rejected',
  2: 'wrong usage',
  3: 'unreachable',
  4: 'difference found or not ready',
  5: 'shift aborted',
  6: 'result unknown',
  7: 'not idle in time',
};
const exitCodeLines = Object.entries(exitCodeMeanings).map(([code, meaning]) => `  ${code} ${meaning}\n`);
const exitCodesHelp = `\nExit codes:\n${exitCodeLines.join('')}`;
const example = '\nExample:\n  opengslb demo\n  opengslb status --api http://127.0.0.1:8080\n';

type Load = () => Promise<Command>;

type Groups = Readonly<Record<string, Readonly<Record<string, Load>>>>;

/** `runCommandLine`, which this file cannot import. `simulate` runs it on its machines. */
type CommandLineRunner = (args: readonly string[], io: Io) => Promise<void>;

const commandGroups = (io: Io, commandLine: CommandLineRunner | undefined): Groups => ({
  'Everyday work:': {
    status: async () => (await import('./commands/inspect/status.ts')).statusCommand(io),
    add: async () => (await import('./commands/change/add.ts')).addCommand(io),
    remove: async () => (await import('./commands/change/remove.ts')).removeCommand(io),
    explain: async () => (await import('./commands/inspect/explain.ts')).explainCommand(io),
    drain: async () => (await import('./commands/change/drain.ts')).drainCommand(io),
    undrain: async () => (await import('./commands/change/drain.ts')).undrainCommand(io),
    shift: async () => (await import('./commands/change/shift.ts')).shiftCommand(io),
    failover: async () => (await import('./commands/change/failover.ts')).failoverCommand(io),
    freeze: async () => (await import('./commands/change/freeze.ts')).freezeCommand(io),
    apply: async () => (await import('./commands/change/apply.ts')).applyCommand(io),
    changes: async () => (await import('./commands/inspect/changes.ts')).changesCommand(io),
    undo: async () => (await import('./commands/inspect/changes.ts')).undoCommand(io),
  },
  'Set up:': {
    init: async () => (await import('./commands/set-up/init.ts')).initCommand(io),
    invite: async () => (await import('./commands/set-up/invite.ts')).inviteCommand(io),
    join: async () => (await import('./commands/set-up/join.ts')).joinCommand(io),
    peers: async () => (await import('./commands/set-up/peers.ts')).peersCommand(io),
    tokens: async () => (await import('./commands/set-up/tokens.ts')).tokensCommand(io),
  },
  'Run:': {
    overwatch: async () => (await import('./commands/run/overwatch.ts')).overwatchCommand(io),
    agent: async () => (await import('./commands/run/agent.ts')).agentCommand(io),
    monitor: async () => (await import('./commands/run/monitor.ts')).monitorCommand(io),
    demo: async () => (await import('./commands/demo/demo.ts')).demoCommand(),
    config: async () => (await import('./commands/set-up/config.ts')).configCommand(io),
  },
  'Inspect running nodes:': {
    traffic: async () => (await import('./commands/inspect/traffic.ts')).trafficCommand(io),
    uptime: async () => (await import('./commands/inspect/uptime.ts')).uptimeCommand(io),
    readiness: async () => (await import('./commands/inspect/readiness.ts')).readinessCommand(io),
    zones: async () => (await import('./commands/inspect/zones.ts')).zonesCommand(io),
    state: async () => (await import('./commands/inspect/state.ts')).stateCommand(io),
    diff: async () => (await import('./commands/inspect/diff.ts')).diffCommand(io),
    monitors: async () => (await import('./commands/inspect/monitors.ts')).monitorsCommand(io),
    publishers: async () => (await import('./commands/inspect/publishers.ts')).publishersCommand(io),
    events: async () => (await import('./commands/inspect/events.ts')).eventsCommand(io),
    webhooks: async () => (await import('./commands/change/webhooks.ts')).webhooksCommand(io),
    mute: async () => (await import('./commands/change/mute.ts')).muteCommand(io),
    notify: async () => (await import('./commands/inspect/notify.ts')).notifyCommand(io),
  },
  'Change running nodes:': {
    agents: async () => (await import('./commands/change/agents.ts')).agentsCommand(io),
    overrides: async () => (await import('./commands/change/overrides.ts')).overridesCommand(io),
    hosts: async () => (await import('./commands/change/hosts.ts')).hostsCommand(io),
    servers: async () => (await import('./commands/change/servers.ts')).serversCommand(io),
    names: async () => (await import('./commands/change/domains.ts')).domainsCommand(io),
    regions: async () => (await import('./commands/change/domains.ts')).regionsCommand(io),
    records: async () => (await import('./commands/change/records.ts')).recordsCommand(io),
    'status-page': async () => (await import('./commands/change/status-page.ts')).statusPageCommand(io),
    acme: async () => (await import('./commands/change/acme.ts')).acmeCommand(io),
    geo: async () => (await import('./commands/change/geo.ts')).geoCommand(io),
    sync: async () => (await import('./commands/change/sync.ts')).syncCommand(io),
    dnssec: async () => (await import('./commands/change/dnssec.ts')).dnssecCommand(io),
    'gossip-key': async () => (await import('./commands/change/gossip-key.ts')).gossipKeyCommand(io),
  },
  'This host:': {
    backup: async () => (await import('./commands/logs/backup.ts')).backupCommand(io),
    restore: async () => (await import('./commands/logs/backup.ts')).restoreCommand(io),
    deploy: async () => (await import('./commands/run/deploy.ts')).deployCommand(),
    service: async () => (await import('./commands/set-up/service.ts')).serviceCommand(io),
  },
  'Analyze logs:': {
    bundle: async () => (await import('./commands/logs/bundle.ts')).bundleCommand(io),
    replay: async () => (await import('./commands/logs/replay.ts')).replayCommand(io),
    log: async () => (await import('./commands/logs/log.ts')).logCommand(io),
    simulate: async () => (await import('./commands/logs/simulate.ts')).simulateCommand(io, commandLine),
  },
  'This client:': {
    context: async () => (await import('./terminal/context.ts')).contextCommand(io),
    completion: async () => (await import('./commands/completion.ts')).completionCommand(io),
    manual: async () => (await import('./commands/manual.ts')).manualCommand(io),
    version: async () => (await import('./commands/version.ts')).versionCommand(io),
  },
});

/** For the help of commands with moments. */
const momentsHelp = `Moments, in UTC unless they have a zone:
  2026-12-23 03:12:07, 23 Dec 2026 4:12 CET, 03:12, 3pm, yesterday 03:12
  10m, 5 minutes ago, now-5m, now-1d/d, @1797995527, or a position: 1200
  Times from date, journalctl, git and server logs can be pasted in quotes.`;

/** The command tree needed for a command line; without words, the complete tree. */
export async function program(io: Io, args: readonly string[] = [], commandLine?: CommandLineRunner): Promise<Command> {
  const root = new Command('opengslb')
    .description('Global server load balancer: authoritative DNS that answers with healthy servers')
    .version(`opengslb ${version}`, '-v, --version')
    // An option before a subcommand belongs to the program, one after it to the subcommand: both have a --config.
    .enablePositionalOptions()
    .option('--mode <mode>', 'node type: overwatch, agent or monitor')
    .option('--config <file>', 'configuration file')
    .addHelpText('after', `${example}${exitCodesHelp}`)
    .action(async (options: { readonly mode?: string; readonly config?: string }) => {
      if (options.mode === undefined && options.config === undefined) root.help({ error: true });
      const { runConfiguredNode, defaultConfiguration } = await io.time.waitFor(import('./commands/run/run-node.ts'));
      await runConfiguredNode(io, { config: options.config ?? defaultConfiguration(io.env), mode: options.mode });
    });
  const groups = commandGroups(io, commandLine);
  const isNeeded = neededFor(args, groups);
  for (const [heading, commands] of Object.entries(groups)) {
    const needed = Object.entries(commands).filter(([name]) => isNeeded(name));
    if (needed.length === 0) continue;
    const loaded = await io.time.waitFor(Promise.all(needed.map(([, load]) => load())));
    for (const command of loaded) root.addCommand(command.helpGroup(heading), { hidden: command.name() === 'notify' });
  }
  for (const command of withAllBelow(root)) if (command.commands.length > 0) rejectUnknownCommands(command);
  for (const command of withAllBelow(root))
    if (command.options.some(({ flags }) => flags.endsWith('<moment>'))) command.addHelpText('after', momentsHelp);
  for (const command of withAllBelow(root)) addRelatedCommands(command);
  for (const command of withAllBelow(root)) addManualPage(command);
  for (const command of withAllBelow(root)) addSpellings(command);
  root.hook('preAction', (_root, command) => {
    io.invocation.command = pathOf(command);
  });
  for (const command of withAllBelow(root)) command.exitOverride().configureOutput(commanderOutput(io)).showSuggestionAfterError(false);
  for (const command of withAllBelow(root)) addFileModesOption(io.env, command);
  return root;
}

/** Without a terminal, help has the width that commander selects for a pipe. */
function commanderOutput(io: Io): OutputConfiguration {
  return {
    writeOut: (text) => io.stdout.write(text),
    writeErr: (text) => io.stderr.write(text),
    getOutHelpWidth: () => io.stdout.columns ?? 80,
    getErrHelpWidth: () => io.stderr.columns ?? 80,
  };
}

function addRelatedCommands(command: Command): void {
  const line = relatedLine(pathOf(command));
  if (line !== undefined) command.addHelpText('after', `\n${line}`);
}

function addManualPage(command: Command): void {
  const page = pageOfCommand(pathOf(command));
  if (page !== undefined) command.addHelpText('after', `Manual: ${manualCommandOf(page)}`);
}

/** Any command may read a file with a mode check, such as `cli.yaml`. The help lists the option where a configuration is read. */
function addFileModesOption(env: NodeJS.ProcessEnv, command: Command): void {
  const isListed = command.parent?.name() === 'config' || command.options.some(({ long }) => long === '--config');
  const option = new Option(ignoreFileModes.flag, 'no checks of file permissions, for mounts without modes').hideHelp(!isListed);
  command.addOption(option).on(`option:${option.name()}`, () => {
    env[ignoreFileModes.variable] = 'true';
  });
}

/**
 * Which commands a command line needs.
 *
 *     first argument               needed
 *     -v, --version                none
 *     completion                   all: the script contains them
 *     any other command            that one
 *     anything else, or nothing    all: for the help, or to suggest the closest one
 */
function neededFor([first = '']: readonly string[], groups: Groups): (name: string) => boolean {
  if (first === 'domains') return (name) => name === 'names';
  if (first === '-v' || first === '--version') return () => false;
  const isAlone = first !== 'completion' && Object.values(groups).some((commands) => Object.hasOwn(commands, first));
  return (name) => !isAlone || name === first;
}

/** Whether the word stands where only a subcommand can, and names none. */
export function isUnknownCommand(parent: Command, word: string): boolean {
  if (parent.commands.length === 0 || parent.registeredArguments.length > 0 || word.startsWith('-')) return false;
  // Only the list of the help has the `help` that commander adds to a group.
  const children = [...parent.commands, ...new Help().visibleCommands(parent)];
  return !children.some((child) => child.name() === word || child.aliases().includes(word));
}

/** For a command with an action of its own or a default subcommand, commander would report too many arguments or an unknown option. */
function rejectUnknownCommands(command: Command): void {
  const parse = command.parseOptions.bind(command);
  command.parseOptions = (args) => {
    const parsed = parse(args);
    const [word] = parsed.operands;
    if (word !== undefined && isUnknownCommand(command, word) && !args.includes('--help') && !args.includes('-h'))
      command.error(`error: unknown command '${word}'`);
    return parsed;
  };
}

/** A command and all its descendants. */
export function withAllBelow(command: Command): readonly Command[] {
  return [command, ...command.commands.flatMap(withAllBelow)];
}
