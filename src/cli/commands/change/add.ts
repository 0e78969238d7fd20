/** `opengslb add`: serves a name from some servers, which a URL checks. The node has the rules: `commands/names`. */

import type { Command } from 'commander';
import { addName, type NameUrl, parseNameUrl } from '../../../api/operations/configuration/names.ts';
import { parseServer, parseTarget } from '../../../api/operations/targets.ts';
import { closestMatch } from '../../../base/closest-match.ts';
import { shellCommand } from '../../../base/shell-command.ts';
import { cachedSecondsOf, type PlainRecord } from '../../../base/values/plain-record.ts';
import { domainSettings } from '../../../events/configuration/runtime-changes.ts';
import { servedAddressesText, servedNotes } from '../../../history/shapes/served-text.ts';
import { type HostOf, withHosts } from '../../../projections/hosts/host-labels.ts';
import { endpointText } from '../../../projections/servers/endpoint.ts';
import { answerLine } from '../../client/answer-text.ts';
import { fetchExplanation, type ServiceAnswers } from '../../client/answers.ts';
import { changeQuery, type NodeClient } from '../../client/client.ts';
import { fetchHostOf, requireHosts } from '../../hosts/named-hosts.ts';
import type { Io } from '../../io.ts';
import { applyToNodes, type ChangeFlags, type Report, withGuardFlags } from '../../terminal/change.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { commandWith } from '../../terminal/node-flags.ts';
import { columns, plain } from '../../terminal/table.ts';
import { settingsIn } from './domains.ts';

interface AddFlags extends ChangeFlags {
  readonly failover?: true;
}

const examples = [
  'opengslb add https://www.example.com/healthz 192.0.2.10 198.51.100.10 --failover',
  'opengslb add www.example.com web3=203.0.113.10,2001:db8:3::10',
  'opengslb add tcp://db.example.com:5432 eu=10.0.1.5 us=10.0.2.5 --failover failback=manual',
];

export function addCommand(io: Io): Command {
  const command = commandWith('add', 'Add a name with its servers and check', ...examples)
    .argument('<url>', 'health check with https, http, tcp, icmp, dns, grpcs or grpc, whose host is the name; or an existing name')
    .argument(
      '[servers...]',
      'HOST, ADDRESS, DNS_NAME or REGION=ADDRESS, with commas between the addresses of one site; also SETTING=VALUE',
    )
    .option('--failover', 'only the first healthy server in answers (default: all healthy servers)');
  return withGuardFlags(command).action((url: string, words: readonly string[], flags: AddFlags) => add(io, url, words, flags));
}

async function add(io: Io, url: string, words: readonly string[], flags: AddFlags): Promise<void> {
  const parsed = parseNameUrl(url);
  if (typeof parsed === 'string') throw new CommandFailure(parsed, exitCodes.usage, `for example: ${examples[0]}`);
  const servers = words.filter((word) => !isSetting(word)).map((word) => serverGroup(word, parsed));
  const settings = settingsIn('domain', [...words.filter(isSetting), ...(flags.failover ? ['routing_algorithm=failover'] : [])]);
  const request = { query: changeQuery(flags), body: { url, servers, settings } };
  const listed = servers.flatMap(({ addresses }) => addresses.flatMap((word) => parseServer(word)?.address ?? []));
  await requireHosts(
    io,
    flags,
    listed.filter((word) => !/[.:]/.test(word)),
  );
  let advice: Advice = { warnings: [], next_step: '' };
  return applyToNodes(io, flags, {
    apply: async (client, key) => {
      const { repeated, change, warnings, next_step, present_records } = await client.call(addName, { ...request, key });
      advice = { warnings, next_step, ...(present_records && { present_records }) };
      if (change === undefined) return 'unchanged';
      return repeated ? 'already added' : 'added';
    },
    preview: (client) => client.preview(addName, request),
    isBrief: true,
    affected: () => [parsed.service],
    report: async (client) =>
      answersReport(parsed.service, await settledAnswers(io, client, parsed.service, isChecked), await fetchHostOf(flags, client), advice),
  });
}

const isSetting = (word: string): boolean => word.includes('=') && Object.hasOwn(domainSettings.shape, word.replace(/[.=].*/s, ''));

function serverGroup(word: string, { service: name }: NameUrl): { region?: string; addresses: string[] } {
  const [, region, list = ''] = /^(?:(.*)=)?(.*)$/s.exec(word) ?? [];
  const addresses = list.split(',');
  // The value of a misspelled setting often looks like the name of a server.
  const settings = Object.keys(domainSettings.shape);
  const meant = region && (settings.find((setting) => setting.startsWith(`${region}_`)) ?? closestMatch(region, settings));
  if (meant && parseTarget(addresses[0] ?? '') === undefined)
    throw new CommandFailure(plain(`${region} is not a setting of a name`), exitCodes.usage, `did you mean ${meant}?`);
  const wrong = addresses.find((address) => parseServer(address) === undefined);
  if (wrong === undefined) return { ...(region !== undefined && { region }), addresses };
  if (region === 'weight') {
    const command = shellCommand`opengslb servers set ${name} ADDRESS --weight ${list}`;
    throw new CommandFailure('weight is a setting of a server', exitCodes.usage, plain(`add the server without it, then run "${command}"`));
  }
  throw new CommandFailure(
    plain(
      `"${wrong}" is not a host, an IP address or a DNS name${region === undefined ? '' : `, and ${region} is not a setting of a name`}`,
    ),
    exitCodes.usage,
    'write a server as 192.0.2.10, and a setting as ttl=60',
  );
}

/** The first checks of new servers end within one interval and its timeout. An overwatch sees the write of a peer within 5 s. */
const settling = { polls: 40, everyMs: 250 } as const;

const isChecked = ({ candidates }: ServiceAnswers): boolean =>
  candidates.every(({ servers }) => servers.every(({ health }) => health.status !== 'unknown'));

/** The writer of a zone at its provider may select other addresses than this overwatch, so only the records show what clients get. */
const isWritten = ({ provider }: ServiceAnswers): boolean =>
  (provider?.wanted ?? provider?.unowned ?? provider?.nameservers) === undefined || provider?.error !== undefined;

export async function settledAnswers(
  { time }: Io,
  client: NodeClient,
  name: string,
  isSettled: typeof isChecked = () => true,
): Promise<ServiceAnswers> {
  for (let poll = 1; ; poll += 1) {
    const answers = await fetchExplanation(time, client, name);
    if ((isSettled(answers) && isWritten(answers)) || poll === settling.polls) return answers;
    await time.sleep(settling.everyMs);
  }
}

interface Advice {
  readonly warnings: readonly string[];
  readonly next_step: string;
  readonly present_records?: readonly Pick<PlainRecord, 'ttl'>[];
}

export function answersReport(
  name: string,
  { families, candidates, ttl, provider }: ServiceAnswers,
  hostOf: HostOf,
  advice?: Advice,
): Report {
  const rows = candidates.flatMap(({ address: ofAll, servers, answers, standby }) => {
    const isServed = provider?.addresses?.includes(ofAll) ?? answers;
    const role = standby ? 'standby' : 'no';
    return servers.map(({ address, port, region, health }) => [
      withHosts(endpointText(address, port), hostOf),
      region,
      health.status,
      isServed ? 'yes' : role,
    ]);
  });
  const table = columns(
    ['server', 'region', 'status', provider?.addresses === null ? 'selected' : 'in answers'],
    rows.map((row) => row.map(plain)),
  );
  const next = advice === undefined ? '' : `\nNext, ${plain(advice.next_step)}`;
  const lines = provider
    ? servedLines(name, provider, advice)
    : [`Clients of ${name} get ${answerLine(families)}, with a TTL of ${ttl} s.`];
  return {
    text: `${table}\n\n${lines.map((line) => plain(withHosts(line, hostOf))).join('\n')}${next}`,
    fields: { name, families, ...(provider && { provider }), ...advice },
    notes: [...(advice?.warnings ?? []), ...(advice && provider ? takeoverWarnings(name, provider) : [])],
  };
}

/** Equal addresses prove no write, and a name without its ownership record looks well until its first failover. */
function takeoverWarnings(name: string, { unowned, nameservers = [] }: NonNullable<ServiceAnswers['provider']>): readonly string[] {
  const lacking = nameservers.flatMap((each) => (each.owned ? [] : each.name));
  const where = unowned ? 'the zone at the provider' : lacking.join(', ');
  const command = shellCommand`opengslb explain ${name}`;
  return where === '' ? [] : [`${name} has no failover in ${where} until its ownership record is there: check that with "${command}"`];
}

function servedLines(name: string, provider: NonNullable<ServiceAnswers['provider']>, advice: Advice | undefined): readonly string[] {
  const { addresses, wanted, unowned, ttl: present, wanted_ttl: next = present } = provider;
  const ttl = wanted === undefined && !unowned ? next : present;
  const former = Math.max(0, ...(advice?.present_records ?? []).map(cachedSecondsOf));
  return [
    addresses === null
      ? `The records of ${name} at the provider are unknown.`
      : `Clients of ${name} get ${servedAddressesText(provider)}, with a TTL of ${ttl} s.`,
    ...servedNotes(provider).map((note) => `  ${note}`),
    ...(former > next && !unowned
      ? [`Caches may keep the former records for their TTL of ${former} s. Until then, a failover misses those clients.`]
      : []),
  ];
}
