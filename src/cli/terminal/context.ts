/** `opengslb context`: lists the contexts of the client's settings file and selects the current one. */
import type { Command } from 'commander';
import { clientSettings } from '../contexts/settings.ts';
import { type ContextSettings, readSettingsFile, type SettingsFile } from '../contexts/settings-file.ts';
import { settingsPath } from '../contexts/settings-path.ts';
import { useContext } from '../contexts/use-context.ts';
import { commandWith, type NodeFlags, printJson, warn, withNodeFlags } from './node-flags.ts';
import { columns, style } from './table.ts';

interface JsonFlag {
  readonly json?: true;
}

export function contextCommand(): Command {
  return commandWith('context', 'Manage contexts', 'opengslb context list', 'opengslb context use production')
    .addCommand(
      commandWith('list', 'List contexts', 'opengslb context list')
        .option('--json', 'output as JSON')
        .action(({ json }: JsonFlag) => list(readSettingsFile(settingsPath(process.env), process.env), json)),
    )
    .addCommand(withNodeFlags(commandWith('show', 'Show the selected nodes', 'opengslb context show')).action(show))
    .addCommand(
      commandWith('use', 'Select the default context', 'opengslb context use production')
        .argument('<name>', 'context name')
        .action((name: string) => {
          useContext(settingsPath(process.env), name, process.env);
          process.stdout.write(`default context: ${name}\n`);
        }),
    );
}

function list(file: SettingsFile, json: true | undefined): void {
  file.warnings?.forEach(warn);
  const shown = [...file.contexts].map(([name, context]) => ({
    name,
    current: name === file.current,
    endpoints: context.endpoints,
    token: tokenSource(context),
    timeout: context.timeout ?? null,
  }));
  if (json) {
    printJson({ file: file.path, contexts: shown });
    return;
  }
  if (shown.length === 0) {
    process.stdout.write(`no contexts in ${file.path}\n`);
    return;
  }
  const rows = shown.map(({ name, current, endpoints, token }) => [current ? style.good('*') : '', name, endpoints.join(' '), token]);
  process.stdout.write(`${columns(['default', 'context', 'nodes', 'token'], rows)}\n`);
}

/** The source of the token, never its value. */
function tokenSource({ token, tokenFile }: ContextSettings): string {
  return tokenFile ?? (token === undefined ? 'none' : 'in the settings file');
}

async function show(flags: NodeFlags): Promise<void> {
  const { endpoints, source, timeoutMs, token, warnings } = await clientSettings(flags, process.env);
  warnings?.forEach(warn);
  if (flags.json) {
    printJson({ source, endpoints, token: token !== undefined, timeout_ms: timeoutMs });
    return;
  }
  const tokenText = token === undefined ? 'none' : 'set';
  process.stdout.write(`${endpoints.join('\n')}\n${style.dim(`source: ${source}; token: ${tokenText}; timeout: ${timeoutMs / 1000} s`)}\n`);
}
