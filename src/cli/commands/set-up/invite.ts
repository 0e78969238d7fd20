/** `opengslb invite`: creates join tokens on one overwatch. Standard output has only the tokens, one on each line. */

import { type Command, InvalidArgumentError } from 'commander';
import { createInvitations } from '../../../api/operations/peers/invitations.ts';
import { shellCommand } from '../../../base/shell-command.ts';
import type { Answer } from '../../client/client.ts';
import type { Io } from '../../io.ts';
import { requireMember } from '../../terminal/confirmations.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { commandWith, durationFlag, hint, type NodeFlags, printJson, warn, withNodeFlags } from '../../terminal/node-flags.ts';
import { requestOne } from '../../terminal/node-selection.ts';
import { serviceName } from '../../terminal/setting-arguments.ts';
import { minuteOf, plain } from '../../terminal/table.ts';
import { cancelCommand, listCommand } from './unused-invitations.ts';

interface Backend {
  readonly service: string;
  readonly port?: number;
}

interface InviteFlags extends NodeFlags {
  readonly count?: number;
  readonly ttl?: string;
  readonly service?: readonly Backend[];
  readonly region?: string;
  readonly healthPath?: string;
  readonly replace?: string;
}

export function inviteCommand(io: Io): Command {
  const examples = ['opengslb invite overwatch --for 10m', 'opengslb invite overwatch --replace ns1'];
  const overwatch = commandWith('overwatch', 'Invite an overwatch', ...examples).option(
    '--replace <peer>',
    'lost overwatch whose name in the NS records it takes',
  );
  const ofAgents = ['opengslb invite agent', 'opengslb invite agent --name app.example.com:443 --count 4'];
  const agent = commandWith('agent', 'Invite agents for names or access logs', ...ofAgents)
    .option('--service <name[:port]>', 'DNS name, and port of its backend (repeatable; default port: 80)', addBackend)
    .option('--region <name>', 'only region (default: selected at the join)')
    .option('--health-path <path>', 'path of the health checks (default: /health)');
  return commandWith('invite', 'Invite nodes and Kubernetes clusters', 'opengslb invite overwatch')
    .addCommand(inviting(io, 'overwatch', overwatch))
    .addCommand(inviting(io, 'agent', agent))
    .addCommand(clusterCommand(io))
    .addCommand(listCommand(io))
    .addCommand(cancelCommand(io));
}

function addBackend(text: string, before: readonly Backend[] = []): readonly Backend[] {
  const [, service = '', port] = /^(.*?)(?::(\d+))?$/s.exec(text) ?? [];
  return [...before, { service: serviceName(service), ...(port !== undefined && { port: Number(port) }) }];
}

function countFlag(text: string): number {
  if (/^(?:[1-9]\d?|100)$/.test(text)) return Number(text);
  throw new InvalidArgumentError('Expected a number from 1 to 100.');
}

function inviting(io: Io, role: 'overwatch' | 'agent', command: Command): Command {
  command
    .option('--count <number>', 'number of tokens, one for each node (default: 1)', countFlag)
    .option('--ttl <duration>', 'lifetime of the tokens, at most 7d (default: 1h)', durationFlag);
  return withNodeFlags(command).action(async (flags: InviteFlags) => {
    const { count, ttl, service: backends, region, healthPath, replace } = flags;
    if (backends === undefined && (region ?? healthPath) !== undefined)
      throw new CommandFailure('--region and --health-path need --name', exitCodes.usage, 'add it, or leave them out for a log reader');
    const body =
      role === 'overwatch'
        ? { role, count, ttl, replace }
        : { role, count, ttl, backends: [...(backends ?? [])], region, health_path: healthPath };
    const isReader = role === 'agent' && backends === undefined;
    const answer = await requestOne(io, flags, (client) => client.call(createInvitations, { body }));
    if (flags.json) printJson(io, answer);
    else printTokens(io, role, answer, isReader);
  });
}

interface ClusterFlags extends NodeFlags {
  readonly region: string;
  readonly names: string[];
  readonly name?: string;
  readonly networks?: string[];
  readonly dnsSuffix?: string[];
  readonly replace?: true;
  readonly ttl?: string;
}

const addItems = (text: string, before: readonly string[] = []): string[] => [...before, ...text.split(',').map((item) => item.trim())];

function clusterCommand(io: Io): Command {
  const command = commandWith('cluster', 'Invite a Kubernetes cluster', "opengslb invite cluster --region eu --names '*.apps.example.com'")
    .requiredOption('--region <name>', 'region of its load balancers')
    .requiredOption('--names <names>', 'names that it may serve; a wildcard includes the names below it (repeatable)', addItems)
    .option('--name <name>', 'name of the cluster and its agent (default: the region)')
    .option('--networks <cidrs>', 'networks of its load balancers (repeatable; default: all ordinary addresses)', addItems)
    .option('--dns-suffix <suffix>', 'suffix of load balancers with a host name, such as elb.amazonaws.com (repeatable)', addItems)
    .option('--replace', 'replace the terms of an invited cluster, and admit an agent that lost its Secret')
    .option('--ttl <duration>', 'lifetime of the token, at most 7d (default: 1h)', durationFlag);
  return withNodeFlags(command).action(async (flags: ClusterFlags) => {
    const { region, name, networks, dnsSuffix, replace, ttl } = flags;
    const body = {
      role: 'cluster',
      region,
      names: flags.names.map(serviceName),
      name,
      networks,
      dns_suffixes: dnsSuffix,
      replace,
      ttl,
    } as const;
    const answer = await requestOne(io, flags, (client) => client.call(createInvitations, { body }));
    if (flags.json) printJson(io, answer);
    else {
      io.stdout.write(`${answer.tokens.map(plain).join('\n')}\n`);
      hint(
        io,
        `the token is a secret, and admits cluster ${name ?? region} until ${minuteOf(answer.expires_at)}: helm install --set token=TOKEN`,
      );
      if (replace)
        warn(
          io,
          'the new terms apply now, and an agent with its Secret needs no token. In another cluster, the token replaces all names: use --name',
        );
    }
    const overwatches = answer.change?.overwatches ?? [];
    requireMember(overwatches, '');
  });
}

function printTokens(
  io: Io,
  role: string,
  { tokens, expires_at: end, replaces }: Answer<typeof createInvitations>,
  isReader: boolean,
): void {
  io.stdout.write(`${tokens.map(plain).join('\n')}\n`);
  const join = shellCommand`opengslb join TOKEN --address IP ${{ 'access-log': isReader && 'PATH' }}`;
  hint(io, `a token is a secret, and admits one ${role} until ${minuteOf(end)}: ${join}`);
  if (replaces === undefined) return;
  const unchanged = replaces.address === null ? '' : `. With --address ${replaces.address}, the parent zone needs no change`;
  warn(io, `the join replaces ${replaces.name} for good${unchanged}`);
}
