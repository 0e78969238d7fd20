/**
 * `opengslb explain NAME`: shows the DNS answers of a name at any moment, for all clients or one, with the source, time and
 * events of each server's effective status.
 */

import { type Command, InvalidArgumentError, Option } from 'commander';
import { formatTime } from '../../../base/format-time.ts';
import { canonicalAddress, canonicalNetwork, networkOfClient } from '../../../base/values/addresses.ts';
import { hourMs } from '../../../base/values/duration.ts';
import { explanationSchema } from '../../../history/shapes/explanation.ts';
import { doubtText, servedAddressesText, servedNotes, servedTtlText } from '../../../history/shapes/served-text.ts';
import { type HostOf, withHosts } from '../../../projections/hosts/host-labels.ts';
import { clusterObjectText, unlistedText } from '../../../projections/kubernetes/cluster-names.ts';
import { endpointText } from '../../../projections/servers/endpoint.ts';
import { answerLine, familiesText, selectionText, textsByRegion, variantTexts } from '../../client/answer-text.ts';
import { type AnswersCandidate, type AnswersClient, fetchExplanation, type ServiceAnswers } from '../../client/answers.ts';
import { fetchChanges } from '../../client/changes.ts';
import { decaysIfAny, decayText } from '../../client/drain-decay.ts';
import { eventsAt } from '../../client/events.ts';
import { fetchMoves, isFrozenBy, type Moves, type ShownAddressDrain } from '../../client/moves.ts';
import type { ShownEvent } from '../../client/node-api.ts';
import { readResponse } from '../../client/read-response.ts';
import { choiceLines } from '../../drains/primary-text.ts';
import { fetchHostOf, noHosts } from '../../hosts/named-hosts.ts';
import type { Io } from '../../io.ts';
import type { RecordedLog } from '../../recorded-log.ts';
import { dnsNameLines, inactiveRegionsLines } from '../../terminal/answer-text.ts';
import { style } from '../../terminal/colours.ts';
import { changeList } from '../../terminal/effects/differences.ts';
import { causeText } from '../../terminal/event-text.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { momentArgument, nodeMoment } from '../../terminal/moment-flag.ts';
import { addressDrainLines, drainLines, freezeLines, shiftLines } from '../../terminal/move-rows.ts';
import { commandWith, printJson } from '../../terminal/node-flags.ts';
import {
  askPast,
  beyondLogText,
  notRunningText,
  type PastFlags,
  recomputedText,
  recordedEvents,
  storedText,
  withPastFlags,
} from '../../terminal/past.ts';
import { serviceName } from '../../terminal/setting-arguments.ts';
import { filledColumns, momentOf, plain } from '../../terminal/table.ts';
import { explainAll } from './explain-all.ts';

/** Limit of events shown per effective status; the newest are kept. */
const eventsShownMax = 5;
const changesShownMax = 5;

interface ExplainFlags extends PastFlags {
  readonly all?: true;
  readonly at?: string;
  readonly client?: string;
  readonly selection?: number;
}

export function explainCommand(io: Io): Command {
  const examples = [
    'opengslb explain app.example.com',
    'opengslb explain app.example.com --client 192.0.2.70 --at 03:12',
    'opengslb explain app.example.com --at 03:12 --all',
  ];
  return withPastFlags(commandWith('explain', 'Explain a DNS answer at any moment', ...examples))
    .argument('<name>', 'DNS name', serviceName)
    .option('--at <moment>', 'time, duration before now, or position; default: now', momentArgument)
    .option('--client <address>', 'client address or network, such as 192.0.2.0/24', clientOf)
    .option('--selection <number>', 'selection number of a query log entry, with --client', selectionOf)
    .addOption(new Option('--all', 'all nodes and their peers side by side; exit code 4 if they differ').conflicts('log'))
    .action(async (name: string, flags: ExplainFlags) => {
      if (flags.selection !== undefined && flags.client === undefined)
        throw new CommandFailure('--selection requires --client', exitCodes.usage, 'add the client of the query log entry with --client');
      if (flags.all) return explainAll(io, name, flags);
      const { origin, found } = await askPast(
        io,
        flags,
        async (client) => {
          const { at, client: address, selection } = flags;
          const answers = await fetchExplanation(io.time, client, name, { at: nodeMoment(io.time, at), client: address, selection });
          const moves = at === undefined ? movesIn(answers, await fetchMoves(client)) : undefined;
          const [decay] = at === undefined && answers.algorithm !== 'alias' ? await decaysIfAny(client, { service: answers.name }) : [];
          // After a lost log, other events have the positions that a stored explanation cites.
          const positions = answers.beyond_log === undefined ? answers.candidates.flatMap(causePositions) : [];
          const [events, hostOf] = await Promise.all([eventsAt(client, positions), fetchHostOf(flags, client)]);
          const changes = at === undefined ? undefined : await fetchChanges(client, changesShownMax, changesBefore(answers));
          return { answers, moves, decay, events, hostOf, changes };
        },
        (log) => explainRecorded(log, name, flags),
      );
      const { answers, events, moves, decay, changes } = found;
      const isPast = flags.at !== undefined || flags.log !== undefined;
      const hostOf: HostOf = (address) => found.hostOf(address, isPast ? Date.parse(answers.at) || 0 : undefined);
      if (flags.json) printJson(io, { endpoint: origin, answers, ...moves, decay, changes, events: [...events.values()] });
      else io.stdout.write(`${aliasText(name, answers)}${explanation(origin, answers, events, moves, isPast, hostOf)}`);
      if (!flags.json) io.stdout.write(changeList('last changes in the hour before', changes ?? []));
      if (!flags.json && decay !== undefined) io.stdout.write(`\n${decayText(decay)}\n`);
    });
}

async function explainRecorded(log: RecordedLog, name: string, { at, client, selection }: ExplainFlags) {
  const network = client === undefined ? undefined : networkOfClient(client);
  const explained = await log.explain(await log.moment(at), name, network === undefined ? undefined : { network, selection });
  if (explained === undefined)
    throw new CommandFailure(`there was no name ${name} at that moment`, exitCodes.failed, 'opengslb state --log SOURCE lists the names');
  const answers = readResponse(explanationSchema, explained);
  return {
    answers,
    moves: undefined,
    decay: undefined,
    hostOf: noHosts,
    changes: await log.changes(changesBefore(answers), changesShownMax),
    events: await recordedEvents(log.source, answers.candidates.flatMap(causePositions)),
  };
}

const changesBefore = ({ name, at }: ServiceAnswers) => ({ name, since: formatTime(Date.parse(at) - hourMs), until: at });

/** Those that apply to the name. */
function movesIn({ name, candidates }: ServiceAnswers, { drains, shifts, freezes, address_drains: ofAddresses }: Moves): Moves {
  const endpoints = candidates.flatMap(({ servers }) => servers);
  const covers = ({ service, address, port }: ShownAddressDrain) =>
    (service ?? name) === name && endpoints.some((server) => server.address === address && (port ?? server.port) === server.port);
  const regions = new Set(candidates.flatMap(({ servers }) => servers.map(({ region }) => region)));
  const drainOf = (service: string | null, region: string) => drains.find((drain) => drain.region === region && drain.service === service);
  return {
    drains: [...regions].flatMap((region) => drainOf(name, region) ?? drainOf(null, region) ?? []),
    ...(ofAddresses && { address_drains: ofAddresses.filter(covers) }),
    shifts: shifts.filter(({ service }) => service === name),
    ...(freezes && { freezes: freezes.filter((freeze) => isFrozenBy(freeze, name)) }),
  };
}

function aliasText(asked: string, { name }: ServiceAnswers): string {
  return asked === name ? '' : `${plain(asked)} is an alias of ${plain(name)}\n`;
}

function causePositions({ servers, comparison }: AnswersCandidate): readonly number[] {
  return [...servers.flatMap(({ health }) => health.causes.slice(-eventsShownMax)), ...(comparison?.causes ?? [])];
}

function explanation(
  origin: string,
  answers: ServiceAnswers,
  events: ReadonlyMap<number, ShownEvent | null>,
  moves: Moves | undefined,
  isPast: boolean,
  hostOf: HostOf,
): string {
  const { name, behind, algorithm, ttl, doubt, provider, families, candidates, client, not_running: notRunning } = answers;
  const hasAnswer = Object.values(families).some(({ tier, variants }) => tier !== null || variants.length > 0);
  const { byDefault, regions } = textsByRegion(families, (each) => withHosts(familiesText(each), hostOf));
  const label = regions.length === 0 ? '' : 'default answer ';
  const own = `${label}${style.strong(plain(byDefault))}${hasAnswer ? `, TTL ${doubt?.ttl ?? ttl} s` : ''}`;
  const served = provider && `${style.strong(plain(withHosts(servedAddressesText(provider), hostOf)))}, TTL ${servedTtlText(provider)}`;
  const head = `${style.strong(plain(name))}: ${served ?? own}, ${plain(algorithm)} (${plain(origin)})`;
  const time = isPast ? [`at ${momentOf(answers.at)}, after event #${answers.position}`] : [];
  const down = notRunning === undefined ? [] : [style.bad(`${notRunningText(notRunning)}: it would have answered as follows`)];
  const recomputed = answers.recomputed === undefined ? [] : [style.odd(recomputedText(answers.recomputed))];
  const stored = answers.stored === undefined ? [] : [plain(storedText(answers.stored))];
  const beyondLog = answers.beyond_log === undefined ? [] : [style.odd(beyondLogText(answers.beyond_log))];
  const records = client === undefined ? answers.records.map((record) => `  ${plain(record)}`) : [];
  const rows = candidates.map(({ address, tier, answers: isAnswered, standby, explanation, servers }) => [
    plain(withHosts(address, hostOf)),
    plain([...new Set(servers.flatMap(({ dns_name: dnsName = [] }) => dnsName))].join(', ')),
    plain([...new Set(servers.map(({ region }) => region))].join(', ')),
    isAnswered ? style.good('yes') : style.odd(standby ? 'standby' : 'no'),
    plain(tier ?? '-'),
    plain(explanation),
  ]);
  const subsets = Object.entries(families).flatMap(([family, { variants, subset_of: all }]) =>
    all === undefined
      ? []
      : [
          `${plain(family)}: each response contains ${variants.reduce((most, { addresses }) => Math.max(most, addresses.length), 0)} of ${all} addresses, in rotation`,
        ],
  );
  const proxies =
    behind === undefined ? [] : [`  clients receive the reverse proxies of ${plain(behind)}; the servers below are behind them`];
  const answered = provider === undefined ? 'answered' : 'selected';
  const parts = [
    head,
    ...time,
    ...down,
    ...recomputed,
    ...stored,
    ...beyondLog,
    ...(provider === undefined ? records : providerLines(provider, byDefault, isPast, hostOf)),
    ...(doubt === undefined ? [] : [style.odd(`  ${plain(withHosts(doubtText(ttl, doubt), hostOf))}`)]),
    ...proxies,
    ...(provider === undefined ? regions : []).map(([region, text]) => `  region ${plain(region)}: ${plain(text)}`),
    ...inactiveRegionsLines(answers),
    ...dnsNameLines(answers),
    ...subsets,
    ...choiceLines(answers.primary),
    ...(answers.primary_wait === undefined ? [] : [style.bad(`  ${plain(answers.primary_wait)}`)]),
    ...(answers.missing_clusters === undefined ? [] : [style.odd(`  ${plain(unlistedText(answers.missing_clusters))}`)]),
    ...drainLines(moves?.drains ?? []),
    ...addressDrainLines(moves?.address_drains ?? [], hostOf),
    ...shiftLines(moves?.shifts ?? []),
    ...freezeLines(moves?.freezes ?? []),
    ...(client === undefined ? [] : ['', ...clientLines(client, hostOf)]),
    ...stageLines(answers),
    '',
    candidates.length === 0
      ? withoutServersText(answers)
      : filledColumns(['address', 'DNS name', 'region', behind === undefined ? answered : 'for proxies', 'tier', 'reason'], rows),
  ];
  for (const candidate of candidates)
    parts.push('', ...serverDetails(name, candidate, events, hostOf), ...comparisonLines(name, candidate, events));
  return `${parts.join('\n')}\n`;
}

function providerLines(
  provider: NonNullable<ServiceAnswers['provider']>,
  selected: string,
  isPast: boolean,
  hostOf: HostOf,
): readonly string[] {
  const { publisher, read_at: readAt, writer } = provider;
  const read = readAt === null ? 'not read yet' : `${isPast ? 'last changed' : 'read'} at ${momentOf(readAt)}`;
  return [
    `  served by ${plain(publisher)}, ${read}${isPast ? '' : `; writer: ${plain(writer ?? 'none')}`}`,
    ...servedNotes(provider).map((note) => style.odd(`  ${plain(withHosts(note, hostOf))}`)),
    `  this overwatch ${isPast ? 'selected' : 'selects'} ${plain(selectionText(selected))}`,
  ];
}

function withoutServersText({ algorithm, dns_names: [target] = [], events: [position] }: ServiceAnswers): string {
  if (algorithm !== 'alias' || target === undefined) return 'no servers';
  const isAwaited = target.addresses.length === 0 && target.problem === undefined;
  const origin = isAwaited ? 'before its first lookup' : 'from the zones of this node';
  return `ALIAS of ${plain(target.name)}, ${position === undefined ? origin : `by the lookup in event #${position}`}`;
}

/** The client's answer, by address family if there are several. */
function clientLines({ network, explanation, country_database: database, families }: AnswersClient, hostOf: HostOf): readonly string[] {
  const address = style.strong(plain(network.replace(/\/(?:32|128)$/, '')));
  const lines = Object.entries(families).flatMap(([family, of]) => {
    const { region, nodata, variants, scope, scope_network: within, records, selected: addresses, selected_cname: cname } = of;
    const answer = answerLine({ [family]: { tier: variants.length === 0 ? null : 'healthy', nodata, variants } });
    const regionText = region === null ? 'default answer' : `region ${plain(region)}`;
    const scopeText = scope === 0 ? 'ECS scope 0' : `ECS scope ${plain(within)}`;
    const selected = addresses === undefined ? '' : `; selected: ${style.strong(plain(variantTexts(addresses, cname).join(' ')))}`;
    return [
      `  ${plain(family)}: ${plain(withHosts(answer, hostOf))} (${regionText}; ${scopeText})${selected}`,
      ...records.map((record) => `    ${plain(record)}`),
      ...(of.exploration === undefined ? [] : [`    ${plain(of.exploration)}`]),
    ];
  });
  const note = database === undefined ? [] : [style.odd(`  the country may have been another one: ${plain(database)}`)];
  return [`${address}: ${plain(explanation)}`, ...note, ...lines];
}

function stageLines({ stages = [], client }: ServiceAnswers): readonly string[] {
  const title = client === undefined ? 'regions for clients of an unknown place' : 'regions for this client';
  const lines = stages.map(({ stage, family, explanation }) => plain(`  ${`${family ?? ''} ${stage}`.trim().padEnd(10)} ${explanation}`));
  return lines.length === 0 ? [] : ['', `${title}:`, ...lines];
}

function clientOf(text: string): string {
  const canonical = canonicalAddress(text) ?? canonicalNetwork(text);
  if (canonical !== undefined) return canonical;
  throw new InvalidArgumentError('Expected a client address or network, such as 192.0.2.70 or 2001:db8::/56.');
}

function selectionOf(text: string): number {
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw new InvalidArgumentError('Expected a whole number, as in the query log.');
}

function serverDetails(
  service: string,
  { servers }: AnswersCandidate,
  events: ReadonlyMap<number, ShownEvent | null>,
  hostOf: HostOf,
): readonly string[] {
  return servers.flatMap(
    ({ address, port, agent, kubernetes, overruled, health: { status, decided_by: decidedBy, since, causes, votes = [] } }) => {
      const title = `${style.strong(plain(withHosts(endpointText(address, port), hostOf)))}: ${plain(status)} since ${momentOf(since)}, decided by ${plain(decidedBy)}`;
      const hidden = causes.length - eventsShownMax;
      const earlier = hidden > 0 ? [`  ${hidden} earlier events not shown`] : [];
      return [
        title,
        ...(kubernetes === undefined ? [] : [`  load balancer of ${plain(clusterObjectText(kubernetes))}`]),
        ...votes.map(voteText),
        ...causes
          .slice(-eventsShownMax)
          .map((position) => `  ${causeText(position, events.get(position), { service, address, port, agent })}`),
        ...earlier,
        ...(overruled === undefined
          ? []
          : [style.odd(`  overruled: ${plain(overruled.text)}; reported since ${momentOf(overruled.since)}`)]),
      ];
    },
  );
}

function comparisonLines(service: string, candidate: AnswersCandidate, events: ReadonlyMap<number, ShownEvent | null>): readonly string[] {
  const { address, comparison } = candidate;
  if (comparison === undefined || comparison.causes.length === 0) return [];
  const title = comparison.since === undefined ? 'kept' : `outlier since ${momentOf(comparison.since)}`;
  if (comparison.requests !== undefined) return [`${style.strong(plain(address))}: ${title}, after errors in its access log`];
  const lines = comparison.causes.map((position) => {
    const event = events.get(position);
    return `  ${causeText(position, event, { service, address, port: Number(event?.data.port), agent: undefined })}`;
  });
  return [`${style.strong(plain(address))}: ${title}, after these failed or slow checks`, ...lines];
}

function voteText({ site, ok, error }: NonNullable<AnswersCandidate['servers'][number]['health']['votes']>[number]): string {
  const result = ok ? 'check succeeded' : 'check failed';
  const found = ok === null ? 'no vote' : result;
  return `  vantage point ${plain(site)}: ${found}${error === null ? '' : `: ${plain(error)}`}`;
}
