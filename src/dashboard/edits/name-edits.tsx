/** The edits of a name and of its health check. */
import { useEffect } from 'preact/hooks';
import { shellCommand } from '../../base/shell-command.ts';
import { useDashboard } from '../parts/dashboard-context.ts';
import { Warnings } from '../parts/page-elements.tsx';
import type { Call, ResponseTo } from '../sources/routes.ts';
import {
  changedValues,
  choicesOf,
  type Edit,
  type EditField,
  type EditRequest,
  noChange,
  numberOf,
  type Values,
  wordsOf,
  wrongPort,
} from './edit.ts';
import { someName } from './permissions.ts';

export type Domain = ResponseTo<'GET /domains/:name'>['domain'];
export type Settings = Readonly<Record<string, unknown>>;
type Fields = Readonly<Record<string, EditField>>;
type Changed = readonly (readonly [key: string, value: string])[];

const algorithms = [
  ['failover', 'Failover: the first healthy server'],
  ['round-robin', 'Round robin: all healthy servers'],
  ['weighted', 'By weight'],
  ['geolocation', 'By the location of the client'],
  ['sticky', 'Sticky: the same server for each network'],
  ['latency', 'By the latency of checks'],
  ['learned_latency', 'By the latency of clients'],
] as const;

const expectedStatus = { label: 'Expected status', isOptional: true, hint: 'Default: 200-299. Checks follow no redirect.' };
const header = {
  label: 'Header',
  isOptional: true,
  hint: 'Such as X-Monitor: VALUE. The value is stored as a secret. Without a value, the header is removed.',
  errors: /\bheaders\b/,
};
const parsers: Readonly<Record<string, (text: string) => unknown>> = {
  ttl: numberOf,
  public: (text) => text === 'true',
  query_type: (text) => text.toUpperCase(),
  regions: wordsOf,
  expected_status: (text) => wordsOf(text).map(numberOf),
  failure_threshold: numberOf,
  headers(text) {
    const [name = '', ...value] = text.split(':');
    return { [name.trim()]: value.join(':').trim() || null };
  },
  expected_records: (text) => text.match(/(?:"[^"]*"|[^,])+/g)?.map((record) => record.trim()),
};

/** An empty field restores the default. */
function settingsOf(changed: Changed): Settings {
  return Object.fromEntries(changed.map(([key, text]) => [key, text === '' ? null : (parsers[key]?.(text) ?? text)]));
}

/** The value of a header is a secret, so the preview shows a placeholder. */
function settingWords({ headers, ...others }: Settings, prefix = ''): string[] {
  const ofHeaders = Object.entries(Object(headers)).map(([name, value]) => [`headers.${name}`, value && 'VALUE']);
  return [...Object.entries(others), ...ofHeaders].map(([key, value]) => `${prefix}${key}=${value ?? ''}`);
}

function filled(fields: Fields, settings: Settings): Fields {
  return Object.fromEntries(Object.entries(fields).map(([key, field]) => [key, { ...field, initial: [settings[key]].flat().join(', ') }]));
}

function subjectOf(seen: Domain) {
  return { seen, read: async (call: Call) => (await call('GET /domains/:name', { params: { name: seen.name } })).domain };
}

/** `groups`: as on the command line, such as `eu=192.0.2.1,2001:db8::1`. */
export function addRequest(url: string, groups: readonly string[], check: Settings = {}, isFailover = false): EditRequest {
  const servers = groups.map((group) => {
    const [, region, addresses] = /^(?:(.*)=)?(.*)$/s.exec(group) ?? [];
    return { addresses: wordsOf(addresses), ...(region !== undefined && { region }) };
  });
  const settings = { ...(isFailover && { routing_algorithm: 'failover' }), ...(Object.keys(check).length > 0 && { health_check: check }) };
  return {
    request: { route: 'POST /names', body: { url, servers, settings } },
    command: shellCommand`opengslb add ${url} ${groups} ${settingWords(check, 'health_check.')} ${{ failover: isFailover }}`,
  };
}

export const warningsOf = ({ warnings = [] }: Partial<ResponseTo<'POST /names'>>) => <Warnings of={warnings} />;

/** A comma between an IPv4 and an IPv6 address joins them also with a space after it, which is how lists show a host. */
const groupsOf = (text: string) => text.replace(/(\.\d+(?::\d+)?),\s+(?=\[?[\da-f]*:[\da-f]*:)/gi, '$1,').split(/,?\s+/);

export const addName: Edit = {
  title: 'Add a name',
  need: ['domains', someName],
  fields: {
    url: { label: 'URL to check', hint: 'Such as https://www.example.com/healthz. Its host is the name.', errors: /\bzones?\b|\bpath: / },
    servers: {
      label: 'Hosts or addresses',
      hint: 'Such as web1 web2, or DNS names. Join IPv4 and IPv6 of one machine with a comma. With failover, the first is the primary.',
      errors: /server|\bno host\b/,
    },
    routing: { label: 'Routing', initial: 'failover', choices: algorithms.slice(0, 2) },
    expected_status: { ...expectedStatus, isShown: ({ url = '' }) => !url.startsWith('grpc') },
    headers: { ...header, isShown: ({ url = '' }) => /^(?:http|grpc)/.test(url) },
    host: { label: 'Host', hint: 'The site that the check asks for.', isShown: ({ url = '' }) => /^(?:http|grpc)s?:\/\/\*/.test(url) },
  },
  requestOf({ url = '', servers = '', routing, expected_status = '', headers = '', host = '' }) {
    const check = settingsOf(Object.entries({ expected_status, headers, host }).filter(([, text]) => text !== ''));
    return addRequest(url, groupsOf(servers), check, routing === 'failover');
  },
  resultOf: warningsOf,
};

function setRequest(name: string, body: Settings, words = settingWords(body)): EditRequest {
  return { request: { route: 'PATCH /domains/:name', params: { name }, body }, command: shellCommand`opengslb names set ${name} ${words}` };
}

const nameFields: Fields = {
  routing_algorithm: { label: 'Routing', choices: algorithms },
  ttl: { label: 'TTL in seconds', isOptional: true },
  regions: { label: 'Regions', hint: 'With failover, the first is the primary.', errors: /\bregions?\b/ },
  failback: {
    label: 'Return to a recovered primary',
    choices: [
      ['auto', 'At once'],
      ['delay', 'After a delay'],
      ['manual', 'Only by hand'],
    ],
    isShown: (values) => values.routing_algorithm === 'failover',
  },
  failback_delay: { label: 'Delay', isShown: (values) => values.failback === 'delay' },
  public: {
    label: 'On the public status page',
    isOptional: true,
    choices: [
      ['', 'No'],
      ['true', 'Yes'],
    ],
  },
};

export function editName(domain: Domain): Edit {
  const fields = filled(nameFields, domain);
  return {
    title: `Edit ${domain.name}`,
    need: ['domains', domain.name],
    fields,
    subject: subjectOf(domain),
    requestOf(values) {
      const changed = changedValues(fields, values);
      return changed.length === 0 ? noChange() : setRequest(domain.name, settingsOf(changed));
    },
  };
}

export function removeName(domain: Domain): Edit {
  const { name } = domain;
  return {
    title: `Remove ${name}`,
    need: ['domains', name],
    subject: subjectOf(domain),
    requestOf: () => ({ request: { route: 'DELETE /domains/:name', params: { name } }, command: shellCommand`opengslb remove ${name}` }),
    resultOf: () => <ToOverview />,
  };
}

function ToOverview() {
  const { open } = useDashboard();
  useEffect(() => open({ page: 'overview' }), []);
  return null;
}

const ofHttp = { isOptional: true, isShown: ({ type = '' }: Values) => type.startsWith('http') };
const ofGrpc = { isOptional: true, isShown: ({ type = '' }: Values) => type.startsWith('grpc') };
const withHeaders = { isOptional: true, isShown: (values: Values) => ofHttp.isShown(values) || ofGrpc.isShown(values) };
const ofDns = { isShown: ({ type }: Values) => type === 'dns' };
const checkFields: Fields = {
  type: { label: 'Protocol', choices: choicesOf(['https', 'http', 'tcp', 'grpc', 'grpcs', 'icmp', 'dns']) },
  port: { label: 'New port of all servers', isOptional: true, errors: /^body\.url/ },
  host: { label: 'Host', hint: 'The site that the check asks for.', ...withHeaders },
  grpc_service: { label: 'gRPC service', hint: 'Default: the whole server.', ...ofGrpc },
  path: { label: 'Path', ...ofHttp },
  expected_status: { ...expectedStatus, ...ofHttp },
  expected_body: { label: 'Expected text', ...ofHttp },
  headers: { ...header, ...withHeaders },
  query_name: { label: 'Name to query', ...ofDns },
  query_type: { label: 'Record type', isOptional: true, hint: 'Such as MX. Default: A.', ...ofDns },
  expected_records: { label: 'Expected records', isOptional: true, hint: 'As dig +short prints them, with commas between them.', ...ofDns },
  interval: { label: 'Interval', isOptional: true, hint: 'Such as 5s.' },
  timeout: { label: 'Timeout', isOptional: true },
  failure_threshold: { label: 'Failures until unhealthy', isOptional: true },
};

function questionText({ query_name: name, query_type: type, expected_records: records }: Settings): string {
  const answers = [records ?? []].flat().map((each) => ['answer', String(each)]);
  return `/${name ?? ''}?${new URLSearchParams([['type', String(type ?? 'A')], ...answers])}`;
}

/** `check`: with the settings that the name inherits. */
export function editCheck(domain: Domain, check: Settings): Edit {
  const { name } = domain;
  const fields = filled(checkFields, { ...check, headers: undefined });
  return {
    title: `Edit the check of ${name}`,
    need: ['domains', name],
    fields,
    subject: subjectOf(domain),
    requestOf(values) {
      const changed = changedValues(fields, values);
      if (changed.length === 0) return noChange();
      const { port, ...settings } = settingsOf(changed);
      if (port === undefined) return setRequest(name, { health_check: settings }, settingWords(settings, 'health_check.'));
      const { type, host, grpc_service: service, path = service ? `/${service}` : '' } = values;
      const rest = type === 'dns' ? questionText({ ...check, ...settings }) : path;
      return wrongPort(String(port)) ?? addRequest(`${type}://${name}:${port}${rest}`, [], { ...settings, ...(host && { host }) });
    },
    resultOf: warningsOf,
  };
}

export function removeCheck(domain: Domain): Edit {
  return {
    title: `Remove the check of ${domain.name}`,
    need: ['domains', domain.name],
    note: 'Each server then gets the check of its region.',
    subject: subjectOf(domain),
    requestOf: () => setRequest(domain.name, { health_check: null }),
  };
}
