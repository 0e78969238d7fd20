/**
 * What a command line asks for, as the manual describes it. The judge reads the words as an operator would, and shares no code with the
 * commands. A scenario can run only the commands of these tables.
 */
import { parseArgs } from 'node:util';
import { durationMs } from '../../base/values/duration.ts';
import { hostOf, joinHostPort, splitHostPort } from '../../base/values/host-port.ts';
import { domain } from '../../events/settings/domains.ts';
import { region } from '../../events/settings/regions.ts';
import { changeHost, overHost, setAddress } from './host-commands.ts';
import { perhaps, type ReadingContext } from './ledger.ts';
import { type AppliedFile, type CommandLine, type Edit, edit, editsOfFile, type Kind, keyOf, placesOf, type Subject } from './subjects.ts';

const withValue = [
  'service',
  'over',
  'reason',
  'expires-in',
  'for',
  'to',
  'percent',
  'steps',
  'every',
  'region',
  'weight',
  'ttl',
  'key',
  'address',
];

/** It reads for the overwatch that receives the command. */
export interface CommandContext extends ReadingContext {
  /** For `apply`. */
  readonly file: AppliedFile | undefined;
}

type Effect = (line: CommandLine, context: CommandContext) => readonly Edit[];

const removal = (subject: Subject): Edit => ({ ...subject, values: [undefined] });

/** A command removes what its overwatch has, and may also end what a cut-off peer has accepted. */
function removals(subjects: readonly Subject[], { reader, ledger, truth }: CommandContext): readonly Edit[] {
  const isUnderway = (subject: Subject): boolean =>
    ledger.entriesOf(subject).some(({ change, values }) => values.some(Boolean) && change.mustBeOn.size < truth.overwatches.length);
  return subjects.filter((each) => reader.possible(each.kind, each.service, each.name).some(Boolean) || isUnderway(each)).map(removal);
}

function expiring(edited: Edit, duration: string | undefined, { truth }: CommandContext): Edit {
  return duration === undefined ? edited : { ...edited, expiresAt: truth.now() + durationMs(duration) };
}

function settingValue(key: string, text: string): unknown {
  if (text === '') return undefined;
  if (['regions', 'allowed_regions', 'nearest', 'aliases', 'countries', 'continents'].includes(key)) return text.split(',');
  if (key === 'asns') return text.split(',').map(Number);
  return /^(true|false|[\d.]+)$/.test(text) ? JSON.parse(text) : text;
}

/** Applies words such as `ttl=5`, `regions=eu,us` and `health_check.path=/`. */
function withSettings(subject: object, settings: readonly string[]): object {
  const changed: Record<string, unknown> = structuredClone({ ...subject });
  for (const setting of settings) {
    const [path = '', text = ''] = setting.split(/=(.*)/);
    const [key = '', inner] = path.split('.');
    const value = settingValue(key, text);
    changed[key] = inner === undefined ? value : { ...Object(changed[key]), [inner]: value };
  }
  return changed;
}

/** A change of some parts of a value. */
const revision = <K extends Kind>(subject: Subject<K>, { reader }: CommandContext, revise: NonNullable<Edit<K>['revise']>): Edit<K> => ({
  ...edit(
    subject.kind,
    subject.service,
    subject.name,
    ...new Set(reader.possible(subject.kind, subject.service, subject.name).map(revise)),
  ),
  revise,
});

function editValues(result: (present: readonly string[], named: readonly string[]) => string[]): Effect {
  return ({ words: [name, type, ...named] }, context) => [
    revision(
      { kind: 'record', service: '', name: `${name} ${type}` },
      context,
      (set) =>
        result(set?.split(' ') ?? [], named)
          .sort()
          .join(' ') || undefined,
    ),
  ];
}

const setDomain: Effect = ({ words: [name = '', ...settings] }, context) => [
  revision(
    { kind: 'domain', service: name, name: '' },
    context,
    (known) => domain.safeParse(withSettings(known ?? { name }, settings)).data,
  ),
];

const setRegion: Effect = ({ words: [name = '', ...settings] }, context) => {
  const known = context.reader.possible('region', '', name);
  const changed = known.map((each) => region.safeParse(withSettings(each ?? { name }, settings)).data);
  const listed = changed.flatMap((each) => (each === undefined ? [] : placesOf(each)));
  const setsPlaces = settings.some((setting) => /^(countries|asns)=/.test(setting));
  return [edit('region', '', name, ...changed), ...(setsPlaces ? doubtPlaces(name, context, listed) : [])];
};

/** Each place may join or leave the region. */
function doubtPlaces(name: string, context: CommandContext, listed: readonly string[] = []): readonly Edit[] {
  const places = new Set([...context.ledger.subjects('place').map((place) => place.name), ...listed]);
  return perhaps(
    Array.from(places, (place) => edit('place', '', place, name, undefined)),
    context,
  );
}

const setServer: Effect = ({ words: [service = '', endpoint = ''], options }, { reader, truth }) => {
  const { host: address, port = 80 } = splitHostPort(endpoint);
  const name = joinHostPort(address, port);
  const before = reader.possible('server', service, name);
  const agent = truth.agents.find(({ backends }) => backends.some((each) => each.service === service && each.address === address));
  const doubts = options.weight === '0' ? ['rejected', 'weight 0'] : ['rejected'];
  // The server belongs to its agent, whose reports may restore it.
  if (agent !== undefined && !before.some(Boolean)) return doubts.map((how) => edit('agent-leave', how, agent.name, true, undefined));
  const changed = before.map((known) => ({
    ...known,
    address,
    port,
    region: options.region ?? known?.region ?? '',
    weight: Number(options.weight ?? known?.weight ?? 100),
  }));
  return [edit('server', service, name, ...changed)];
};

const removeServer: Effect = (line, context) => setServer(line, context).map((each) => (each.kind === 'server' ? removal(each) : each));

const removeServerOrHost: Effect = (line, context) => {
  const [service = '', host = ''] = line.words;
  const servers = context.ledger.subjects('server', service);
  const at = (address: string) => servers.filter(({ name }) => hostOf(name) === address);
  return overHost(host, context, (address) => removals(at(address), context)) ?? removeServer(line, context);
};

/** The target may be a host. */
const orOfHost =
  (effect: Effect): Effect =>
  (line, context) =>
    overHost(line.words[0] ?? '', context, (address) => effect({ ...line, words: [address] }, context)) ?? effect(line, context);

const removeDomain: Effect = ({ words: [name = ''] }, context) => [
  edit('domain', name, '', undefined),
  ...removals(context.ledger.subjects('server', name), context),
  ...lostWithName(name, context),
];

/** A scenario has only the form `add NAME REGION=ADDRESS:PORT`, also with a host, which `readCommandLine` checks. */
const addServer: Effect = (line, context) => {
  const [name = '', region = '', endpoint = ''] = line.words.flatMap((word) => word.split('='));
  const domains = context.reader.possible('domain', name, '');
  const { host, port = 80 } = splitHostPort(endpoint);
  const at = (server: string) => setServer({ ...line, words: [name, server], options: { region } }, context);
  const extended = domains.map((known) => known && { ...known, regions: [...new Set([...known.regions, region])] });
  const isOfTeam = (address: string) => context.truth.steps().some(({ step }) => step.team?.command?.includes(`=[${address}]`));
  return [
    ...(context.reader.possible('region', '', region).some(Boolean) ? [] : setRegion({ ...line, words: [region] }, context)),
    ...(domains.some((known) => known?.regions.includes(region) === false) ? [edit('domain', name, '', ...extended)] : []),
    ...(overHost(host, context, (address) => (isOfTeam(address) ? [] : at(joinHostPort(address, port)))) ?? at(endpoint)),
  ];
};

/** The subject has the value of the configuration again, or none if it came from a command or a file. */
function reset(subject: Subject, { ledger }: CommandContext): Edit {
  const [first] = ledger.entriesOf(subject);
  return { ...subject, values: [undefined, ...(first?.values ?? [])] };
}

/** `drain NAME SERVER` sets an override. */
const drain: Effect = ({ words: [target = '', server], options }, context) => {
  const value = options.end === undefined ? 'drain' : undefined;
  const own =
    server === undefined ? edit('drain', options.service ?? '', hostOf(target), true) : edit('override', target, hostOf(server), value);
  return [expiring(own, options.for ?? options['expires-in'], context)];
};

/** It ends the drains of the target "in whatever form", which may include those of the agent at an address, and the reverse. */
const undrain: Effect = ({ words: [target = ''], options }, context) => {
  const { ledger, truth } = context;
  const hosts = truth.agents.map(({ name, backends }) => [name, ...backends.map(({ address }) => address)]);
  // A region may consist of the host of an overwatch.
  const servers = ledger.subjects('server').flatMap((subject) => ledger.valuesOf(subject).flatMap((server) => server ?? []));
  const regions = servers.flatMap(({ address, region: name }) => (truth.overwatchAt(address) === undefined ? [] : [[name, address]]));
  const related = [hostOf(target), ...[...hosts, ...regions].filter((names) => names.includes(hostOf(target))).flat()];
  const isExact = ({ kind, service, name }: Subject): boolean =>
    kind === 'drain' && name === hostOf(target) && service === (options.service ?? '');
  const subjects = [...ledger.subjects('drain'), ...ledger.subjects('override')].filter(({ name }) => related.includes(name));
  const ended = removals(subjects, context);
  const others = ended.filter((each) => !isExact(each));
  return [...ended.filter(isExact), ...perhaps(others, context)];
};

const apply: Effect = ({ options }, context) => {
  const { ledger, file } = context;
  const listed = file?.regions.flatMap(placesOf) ?? [];
  const unlisted = file?.regions.length ? ledger.subjects('place').filter(({ name }) => !listed.includes(name)) : [];
  const edits = file === undefined ? [] : [...editsOfFile(file), ...unlisted.map(removal)];
  if (options.prune === undefined) return edits;
  const kept = new Set(edits.map(keyOf));
  const others = (['domain', 'region', 'server'] as const)
    .flatMap((kind) => ledger.subjects(kind))
    .filter((each) => !kept.has(keyOf(each)));
  const pruned = removals(others, context);
  return [...edits, ...pruned, ...pruned.flatMap(({ kind, service }) => (kind === 'domain' ? lostWithName(service, context) : []))];
};

/** What was set for a name may end with the name. */
function lostWithName(service: string, context: CommandContext): readonly Edit[] {
  const kinds: readonly Kind[] = ['override', 'drain', 'freeze', 'shift', 'primary'];
  return perhaps(
    kinds.flatMap((kind) => removals(context.ledger.subjects(kind, service), context)),
    context,
  );
}

function lostPlaces(name: string, context: CommandContext): readonly Edit[] {
  const own = context.ledger.subjects('place').filter((place) => context.reader.possible('place', '', place.name).includes(name));
  return perhaps(own.map(removal), context);
}

/** A mapping of the configuration file applies again. After `init`, the file has none, because commands have set the mappings. */
const unmapNetwork: Effect = ({ words: [network = ''] }, { truth }) => {
  const mappings = truth.installation === 'init' ? [] : truth.configuration.overwatch.geolocation.custom_mappings;
  return [edit('network', '', network, mappings.find(({ cidr }) => cidr === network)?.region)];
};

/** Without a manual primary, the command may start a shift to a standby, or end one. */
const failover: Effect = ({ words: [name = ''], options }, context) => {
  const shift = expiring(edit('shift', name, '', options.to, undefined), options.for, context);
  const domains = [name, name.replace(/^[^.]+/, '*')].flatMap((each) => context.reader.possible('domain', each, ''));
  const shifts = domains.some((domain) => domain?.routing_algorithm === 'failover' && domain.failback !== 'manual') ? [shift] : [];
  return [edit('primary', name, '', options.to), ...(options.for ? shifts : perhaps(shifts, context))];
};

/** The agent may never be accepted again. */
const rejectAgent: Effect = ({ words: [agent = ''] }) => [edit('agent-leave', 'rejected', agent, true, undefined)];

const effects: Readonly<Record<string, Effect>> = {
  add: addServer,
  remove: (line, context) => (line.words.length > 1 ? removeServerOrHost : removeDomain)(line, context),
  apply,
  drain: orOfHost(drain),
  undrain: orOfHost(undrain),
  'hosts set': changeHost,
  'hosts replace': changeHost,
  'config set-address': setAddress,
  'regions drain': drain,
  'regions undrain': undrain,
  'agents cordon': drain,
  'agents uncordon': undrain,
  'agents revoke': ({ words: [agent = ''] }) => [edit('agent-leave', 'revoked', agent, true)],
  'agents forget': (line, context) => [
    ...rejectAgent(line, context),
    ...perhaps([edit('agent-leave', 'revoked', line.words[0] ?? '', undefined)], context),
  ],
  failover,
  shift: ({ words: [name = ''], options }) => [edit('shift', name, '', options.end === undefined ? (options.to ?? '') : undefined)],
  freeze: ({ options }, context) =>
    options.end === undefined
      ? [expiring(edit('freeze', options.service ?? '', '', true), options.for, context)]
      : removals(context.ledger.subjects('freeze', options.service), context),
  mute: ({ words: [target = ''], options }, context) =>
    options.end === undefined
      ? [expiring(edit('mute', '', target, true), options.for, context)]
      : removals(
          context.ledger.subjects('mute').filter(({ name }) => target === '' || name === target),
          context,
        ),
  'overrides set': ({ words: [service = '', server = '', action], options }, context) => [
    expiring(edit('override', service, hostOf(server), action), options.for ?? options['expires-in'], context),
  ],
  'overrides clear': ({ words: [service = '', server = ''] }, context) =>
    removals([{ kind: 'override', service, name: hostOf(server) }], context),
  'servers add': setServer,
  'servers set': setServer,
  'servers remove': removeServer,
  'domains add': setDomain,
  'domains set': setDomain,
  'domains remove': removeDomain,
  'domains reset': ({ words: [service = ''] }, context) => [
    reset({ kind: 'domain', service, name: '' }, context),
    ...perhaps(
      context.ledger.subjects('server', service).map((server) => reset(server, context)),
      context,
    ),
  ],
  'regions add': setRegion,
  'regions set': setRegion,
  'regions remove': ({ words: [name = ''] }, context) => [edit('region', '', name, undefined), ...lostPlaces(name, context)],
  'regions reset': ({ words: [name = ''] }, context) => [
    reset({ kind: 'region', service: '', name }, context),
    ...doubtPlaces(name, context),
  ],
  'records set': ({ words: [name, type, ...data] }) => [edit('record', '', `${name} ${type}`, data.sort().join(' '))],
  'records add': editValues((present, named) => [...new Set([...present, ...named])]),
  'records remove': editValues((present, named) => present.filter((value) => named.length > 0 && !named.includes(value))),
  'geo set': ({ words: [network = '', to] }) => [edit('network', '', network, to)],
  'geo remove': unmapNetwork,
  'geo move': ({ words: [place = '', to] }) => [edit('place', '', place.toUpperCase(), to)],
  // Only its output names the change that it reverts.
  undo: () => [],
};

/** These must change no address, record or TTL. */
const withoutEffect = [
  ...['status', 'explain', 'readiness', 'changes', 'notify', 'sync', 'backup', 'peers list', 'agents list', 'freeze list', 'mute list'],
  ...['tokens create', 'tokens revoke', 'acme add', 'acme remove', 'zones add', 'zones remove', 'invite overwatch', 'invite agent'],
  ...['invite cancel', 'dnssec rotate', 'dnssec ds-seen', 'dnssec abort', 'dnssec sync', 'agents rekey', 'peers accept-differences'],
];

export const knownCommands: readonly string[] = [...Object.keys(effects), ...withoutEffect];

/** These may move a primary without a word, because they are about traffic. */
export const isAboutTraffic = ({ name }: CommandLine): boolean =>
  /drain|cordon|failover|shift|overrides|freeze|agents|geo|hosts/.test(name);

const quotedPart = /\$'([^']*)'|'([^']*)'|"([^"]*)"|\\(.)/g;

function unquoted(_part: string, escaped?: string, single?: string, double?: string, character?: string): string {
  const decoded = (bytes: string) =>
    new TextDecoder().decode(Uint8Array.from(bytes.slice(1).split('\\'), (byte) => Number.parseInt(byte, 8)));
  return escaped?.replace(/(?:\\[0-7]{3})+/g, decoded) ?? single ?? double ?? character ?? '';
}

/** Splits a command into words as a shell does, with the quotes that printed commands use. */
export const commandWords = (line: string): readonly string[] =>
  Array.from(line.matchAll(/(?:'[^']*'|"[^"]*"|\\.|\S)+/g), ([word]) => word.replace(quotedPart, unquoted));

/** Undefined: the judge does not know the command. */
export function readCommandLine(written: readonly string[]): CommandLine | undefined {
  const args = written.map((word, index) =>
    index === 0 ? word.replace(/^names$/, 'domains') : word.replace(/^--name(?==|$)/, '--service'),
  );
  const name = [args.slice(0, 2).join(' '), args[0] ?? ''].find((each) => knownCommands.includes(each));
  if (name === undefined || (name === 'drain' && /^o(n|ff)$/.test(args[1] ?? ''))) return undefined;
  const options = Object.fromEntries(withValue.map((option) => [option, { type: 'string' } as const]));
  const { values, positionals } = parseArgs({ args: args.slice(name.split(' ').length), options, strict: false, allowPositionals: true });
  if (name === 'add' && (values.failover || !/^[^/\s]+ [^=\s]+=[^,\s]+:\d+$/.test(positionals.join(' ')))) return undefined;
  return { name, words: positionals, options: Object.fromEntries(Object.entries(values).map(([key, value]) => [key, String(value)])) };
}

export function editsOfCommand(line: CommandLine, context: CommandContext): readonly Edit[] {
  return line.options['dry-run'] === undefined ? (effects[line.name]?.(line, context) ?? []) : [];
}
