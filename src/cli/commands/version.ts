/** `opengslb version`: shows the version and platform, and those of a node if one is named. */
import type { Command } from 'commander';
import { version } from '../../platform/version.ts';
import type { Io } from '../io.ts';
import { commandWith, type NodeFlags, printJson, withNodeFlags } from '../terminal/node-flags.ts';
import { plain } from '../terminal/table.ts';

export function versionCommand(io: Io): Command {
  const examples = ['opengslb version --json', 'opengslb version --api http://127.0.0.1:8080'];
  return withNodeFlags(commandWith('version', 'Show the version', ...examples)).action(async (flags: NodeFlags) => {
    const local = { version, node: process.version, platform: `${process.platform}-${process.arch}` };
    const isNamed = flags.api !== undefined || flags.context !== undefined;
    const remote = isNamed ? await remoteVersion(io, flags) : undefined;
    if (flags.json) return printJson(io, remote === undefined ? local : { ...local, server: remote });
    io.stdout.write(`opengslb ${version} (Node ${local.node}, ${local.platform})\n`);
    if (remote !== undefined)
      io.stdout.write(`${plain(`${remote.endpoint}: opengslb ${remote.version} (Node ${remote.node}, ${remote.platform})`)}\n`);
  });
}

/** The node client is loaded only when a node is named, so that the local version is printed immediately. */
async function remoteVersion(io: Io, flags: NodeFlags) {
  const [{ requestOne }, { fetchVersion }] = await Promise.all([
    io.time.waitFor(import('../terminal/node-selection.ts')),
    io.time.waitFor(import('../client/node-api.ts')),
  ]);
  return requestOne(io, flags, async (client) => {
    const { version: its, node_version: node, platform } = await fetchVersion(client);
    return { endpoint: client.endpoint, version: its, node, platform };
  });
}
