/** Changes of operators in words, for the command line and the dashboard. The texts contain those of users, unescaped. */
import { durationText } from '../base/values/duration.ts';
import { plainRecordsText, recordsText } from '../base/values/record-text.ts';

export interface ShownConfirmation {
  readonly node: string;
  readonly status: string;
  readonly reason?: string | undefined;
  readonly cause?: string | undefined;
}

/** One line for the overwatches that have applied a change, and one for each other. */
export function confirmationLines(
  overwatches: readonly ShownConfirmation[],
): readonly { readonly isApplied: boolean; readonly text: string }[] {
  const isApplied = ({ status, reason }: ShownConfirmation) => status === 'applied' && reason === undefined;
  const applied = overwatches.filter(isApplied).map(({ node }) => node);
  const others = overwatches.filter((each) => !isApplied(each));
  return [
    ...(applied.length === 0 ? [] : [{ isApplied: true, text: `applied on ${applied.join(', ')}` }]),
    ...others.map((other) => ({
      isApplied: false,
      text: `${confirmationText(other)}${followsLater(other) ? '; it receives the change from its peers later' : ''}`,
    })),
  ];
}

/** Not a node that has the change already, that is too old for it, or whose peers have removed the sender. */
const followsLater = ({ status, cause }: ShownConfirmation) => status === 'missing' && cause === undefined;

export function confirmationText({ node, status, reason }: ShownConfirmation): string {
  return `${status} on ${node}${reason === undefined ? '' : ` (${reason})`}`;
}

interface ShownOrigin {
  readonly way?: string | undefined;
  readonly node: string;
  readonly actor?: { readonly name: string } | undefined;
}

/** Such as `by admin on ns1` for a command, or `reload by admin on ns1`. */
export function originText({ way = 'command', node, actor }: ShownOrigin): string {
  const author = actor === undefined || way === 'start' || way === 'upgrade' ? '' : `by ${actor.name} `;
  return `${way === 'command' ? '' : `${way} `}${author}on ${node}`;
}

export const isOfOwnFile = ({ way }: Pick<ShownOrigin, 'way'>): boolean => way === 'reload' || way === 'start' || way === 'upgrade';

/** As the API returns it. `commands/intent/intent-values.ts` describes the values. */
export interface ShownEntry {
  readonly section: string;
  readonly name: string;
  readonly setting?: string | undefined;
  readonly value: unknown;
  /** Undefined: the change is final. */
  readonly previous?: unknown;
  /** What null stands for. */
  readonly configured?: unknown;
  readonly configured_unknown?: boolean | undefined;
  readonly expires_at?: string | undefined;
}

interface Wording {
  readonly subject: (name: string) => string;
  /** Of the whole subject. */
  readonly value: (value: Readonly<Record<string, unknown>>) => string;
  /** The state of a subject that also exists without a value. */
  readonly none?: string;
}

const withReason = (text: unknown, reason: unknown) => (reason == null ? String(text) : `${text} ("${reason}")`);

function serverText(name: string): string {
  const [service, target] = name.split(' ');
  return `${target} of ${service}`;
}

const override: Wording = {
  subject: (name) => `override ${name.endsWith(' tool') ? 'of a tool ' : ''}on ${serverText(name)}`,
  value: ({ action, reason }) => withReason(action, reason),
};

const wordings: Readonly<Record<string, Wording>> = {
  override,
  'local-override': override,
  cordon: { subject: (name) => `agent ${name}`, value: ({ reason }) => withReason('cordoned', reason), none: 'not cordoned' },
  drain: {
    subject: (name) =>
      name.replace(/^(\S+) (.*)$/s, (_all, service, region) => `region ${region}${service === '*' ? '' : ` for ${service}`}`),
    value: ({ to, over_ms: overMs, reason }) =>
      withReason(`${to === 0 ? 'drained' : 'undrained'}${overMs ? ` over ${durationText(Number(overMs))}` : ''}`, reason),
    none: 'not drained',
  },
  'address-drain': {
    subject: (name) => {
      const [service, target, authority] = name.split(' ');
      return `address ${target}${service === '*' ? '' : ` for ${service}`}${authority === 'tool' ? ', by a tool' : ''}`;
    },
    value: ({ reason }) => withReason('drained', reason),
    none: 'not drained',
  },
  shift: {
    subject: (name) => `shift of ${name}`,
    value: ({ to, steps, every_ms: everyMs, reason }) =>
      withReason(`${valueText(steps)} % to ${Object(to).name}${everyMs ? ` every ${durationText(Number(everyMs))}` : ''}`, reason),
  },
  'shift-abort': { subject: (name) => `shift of ${name.split(' ')[0]}`, value: ({ reason }) => withReason('aborted', reason) },
  freeze: {
    subject: (name) => `health of ${name === '*' ? 'all names' : name}`,
    value: ({ reason }) => withReason('frozen', reason),
    none: 'not frozen',
  },
  mute: {
    subject: (name) => `messages about ${name === '*' ? 'everything' : name}`,
    value: ({ reason }) => withReason('muted', reason),
    none: 'not muted',
  },
  hold: { subject: (name) => `hold of ${serverText(name)}`, value: () => 'ended, if there was one' },
  handover: {
    subject: (name) => `records of ${name} at the provider`,
    value: ({ action, former }) => {
      if (action === 'restore') return plainRecordsText(Array.isArray(former) ? former.map(Object) : []);
      return action === 'take' ? 'managed by opengslb' : 'left as ordinary records, without failover';
    },
  },
  'log-reader': { subject: (name) => `agent ${name}`, value: ({ addresses }) => `reads the logs of ${addresses}`, none: 'reads no logs' },
  primary: {
    subject: (name) => `primary of ${name}`,
    value: ({ primaries, region = 'none' }) => {
      const { A, AAAA } = Object(Object(primaries)[0]);
      return [A, AAAA].filter(Boolean).join(' and ') || String(region);
    },
  },
  revocation: { subject: (name) => `agent ${name.split(' ')[0]}`, value: ({ reason }) => withReason('revoked', reason) },
  'forgotten-agent': { subject: (name) => `agent ${name}`, value: ({ reason }) => withReason('forgotten', reason) },
  'gossip-key': {
    subject: (name) => (name === 'primary' ? 'primary gossip key' : `gossip key ${name}`),
    value: ({ action, fingerprint }) => String(action === 'used' ? fingerprint : action),
  },
  rekey: {
    subject: (name) => (name === 'stage' ? 'rekey of agents' : `rekey of ${name}`),
    value: ({ key, stage = 'sent' }) => `gossip key ${key} ${stage}`,
  },
  webhook: {
    subject: (name) => `webhook ${name}`,
    value: ({ settings, secret }) => `${valueText(settings)} secrets=#${String(secret).slice(0, 8)}`,
  },
  'provider-token': { subject: (name) => `provider token of ${name.split(' ')[0]}`, value: () => 'replaced' },
  'status-page': {
    subject: () => 'status page',
    value: ({ enabled, port, title }) => (enabled ? `on at port ${port}, with the title ${JSON.stringify(title)}` : 'off'),
    none: 'off',
  },
  network: { subject: (name) => `network ${name}`, value: ({ region, comment }) => withReason(`region ${region}`, comment) },
  place: {
    subject: (name) => `region of ${name}`,
    value: ({ settings }) => String(Object(settings).region),
    none: 'the one that lists it',
  },
  latency: { subject: (name) => `latency of ${name.replace(' ', ' to ')}`, value: ({ rttUs }) => `${Number(rttUs) / 1_000} ms` },
  cluster: { subject: (name) => `invitation of cluster ${name}`, value: valueText },
  'forced-check': { subject: (name) => `new health checks in ${name}`, value: () => 'forced', none: 'must prove themselves' },
  challenge: { subject: (name) => `challenge ${name.replace(' ', ' of ')}`, value: () => 'added' },
  'token-rule': { subject: (name) => `token rule ${name}`, value: ({ role, issuer }) => `role ${role} for tokens of ${issuer}` },
  'token-block': { subject: (name) => `subject ${name}`, value: () => 'blocked', none: 'unblocked' },
  'api-token': { subject: (name) => `API token ${name}`, value: ({ role }) => `created with role ${role}` },
  'revoked-api-token': { subject: (name) => `API token ${name}`, value: () => 'revoked' },
  'cancelled-invitations': { subject: () => 'unused join tokens', value: () => 'cancelled' },
  'agent-token': { subject: (name) => `agent token of ${name}`, value: () => 'created', none: 'replaced' },
  setting: { subject: (name) => `setting ${name}`, value: ({ to }) => valueText(to), none: '(default)' },
  domain: { subject: (name) => `name ${name}`, value: (whole) => valueText(whole.settings ?? whole) },
  zone: { subject: (name) => `zone ${name}`, value: () => 'served' },
  record: { subject: (name) => `record ${name}`, value: ({ settings }) => recordsText(Object(settings).records) },
  server: { subject: (name) => `server ${serverText(name)}`, value: ({ settings }) => valueText(settings) },
};

function wordingOf(section: string): Wording {
  const known = Object.hasOwn(wordings, section) && wordings[section];
  return known || { subject: (name) => `${section} ${name}`, value: (whole) => valueText(whole.settings ?? whole) };
}

export const subjectText = (section: string, name: string): string => wordingOf(section).subject(name);

export const absenceText = (section: string): string | undefined => wordingOf(section).none;

/** The entries of tokens and peers are named by an id, which people do not know. */
export function shownName({ section, name, setting, value }: ShownEntry): string {
  if (section === 'peer' && setting === 'planned') return String(Object(value).name ?? name);
  return section.endsWith('api-token') || section === 'token-block' ? String(Object(value).name ?? `#${name}`) : name;
}

/** The value of the entry in words. */
export function stateText({ section, setting, value }: ShownEntry): string {
  const wording = wordingOf(section);
  if (section === 'challenge') return `${setting ?? 'earlier values'} ${value === null ? 'removed' : 'added'}`;
  if (section === 'peer' && setting === 'planned') return plannedText(Object(value).to);
  if (section === 'place' && value === 'removed') return 'none';
  if (setting !== undefined && section !== 'agent-token') return `${setting}=${value === null ? '(as configured)' : settingText(value)}`;
  if (value === null) return wording.none ?? 'removed';
  return typeof value === 'object' ? wording.value(Object(value)) : String(value);
}

/** What an entry states, such as `agent web-1: cordoned`. `changed-values/difference-text.ts` shows what it has changed. */
export function entryText(entry: ShownEntry): string {
  return `${subjectText(entry.section, shownName(entry))}: ${stateText(entry)}`;
}

const plannedText = (to: unknown): string => (Array.isArray(to) && to.length > 0 ? `moves to ${to.join(' and ')}` : 'no planned move');

const settingText = (value: unknown): string => (JSON.stringify(value) === '{}' ? 'the default' : valueText(Object(value).to ?? value));

/** As the command line takes settings: `ttl=30 regions=eu,us health_check.interval=5s`. */
function valueText(value: unknown, prefix = ''): string {
  if (Array.isArray(value)) return value.map((each) => valueText(each)).join(',') || '[]';
  if (typeof value !== 'object' || value === null) return String(value);
  const texts = Object.entries(value).flatMap(([name, inner]) => {
    if (inner === null) return [];
    return typeof inner === 'object' && !Array.isArray(inner)
      ? valueText(inner, `${prefix}${name}.`)
      : `${prefix}${name}=${valueText(inner)}`;
  });
  return texts.join(' ') || (prefix === '' ? 'set' : `${prefix.slice(0, -1)}={}`);
}
