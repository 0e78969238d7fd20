/**
 * Reads the parameters of a connection string and of the variables `PG*`, as libpq 18 does. A parameter that libpq has is either
 * supported, or rejected by its name: ignoring one could remove a protection.
 */
import { keywordsToUrl } from '../../base/values/postgres-keywords.ts';
import { PostgresError } from './postgres-error.ts';

const any = /(?:)/;
const none = /^$/;
const tlsVersion = /^(?:TLSv1|TLSv1\.1|TLSv1\.2|TLSv1\.3)$/;
const method = '(?:password|md5|gss|sspi|scram-sha-256|oauth|none)';

type Rule = readonly [variable: string | undefined, supported: RegExp, expected?: string];

/** Without `expected`, the pattern lists the values. */
const rules = {
  host: ['PGHOST', /^(?!(?:.*,)?@)/, 'names, addresses or folders of sockets'],
  hostaddr: ['PGHOSTADDR', any],
  port: ['PGPORT', any],
  dbname: ['PGDATABASE', any],
  user: ['PGUSER', any],
  password: ['PGPASSWORD', any],
  passfile: ['PGPASSFILE', any],
  require_auth: ['PGREQUIREAUTH', new RegExp(`^(!?)${method}(?:,\\1${method})*$`), 'methods such as scram-sha-256,md5 or !password,!md5'],
  channel_binding: ['PGCHANNELBINDING', /^(?:disable|prefer|require)$/],
  connect_timeout: ['PGCONNECT_TIMEOUT', /^\s*[-+]?\d+\s*$/, 'seconds'],
  client_encoding: ['PGCLIENTENCODING', /^(?:UTF8|UTF-8|UNICODE|auto)$/i],
  options: ['PGOPTIONS', any],
  application_name: ['PGAPPNAME', any],
  fallback_application_name: [undefined, any],
  keepalives: [undefined, /^\d+$/, '0 or 1'],
  keepalives_idle: [undefined, /^\d{1,6}$/, 'seconds'],
  keepalives_interval: [undefined, /^0$/],
  keepalives_count: [undefined, /^0$/],
  tcp_user_timeout: [undefined, /^0$/],
  replication: [undefined, /^(?:false|off|no|0)$/i],
  target_session_attrs: ['PGTARGETSESSIONATTRS', /^(?:any|read-write|read-only|primary|standby|prefer-standby)$/],
  load_balance_hosts: ['PGLOADBALANCEHOSTS', /^(?:disable|random)$/],
  min_protocol_version: ['PGMINPROTOCOLVERSION', /^3\.0$/],
  max_protocol_version: ['PGMAXPROTOCOLVERSION', /^(?:3\.0|3\.2|latest)$/],
  sslmode: ['PGSSLMODE', /^(?:disable|allow|prefer|require|verify-ca|verify-full)$/],
  sslnegotiation: ['PGSSLNEGOTIATION', /^(?:postgres|direct)$/],
  sslcompression: ['PGSSLCOMPRESSION', /^0$/],
  sslcert: ['PGSSLCERT', any],
  sslkey: ['PGSSLKEY', any],
  sslpassword: [undefined, any],
  sslcertmode: ['PGSSLCERTMODE', /^(?:disable|allow)$/],
  sslrootcert: ['PGSSLROOTCERT', any],
  sslcrl: ['PGSSLCRL', any],
  sslcrldir: ['PGSSLCRLDIR', none],
  sslsni: ['PGSSLSNI', /^(?:0|1)$/],
  sslkeylogfile: [undefined, none],
  ssl_min_protocol_version: ['PGSSLMINPROTOCOLVERSION', tlsVersion],
  ssl_max_protocol_version: ['PGSSLMAXPROTOCOLVERSION', tlsVersion],
  requirepeer: ['PGREQUIREPEER', none],
  service: ['PGSERVICE', none],
  gssencmode: ['PGGSSENCMODE', /^(?:disable|prefer)$/],
  gssdelegation: ['PGGSSDELEGATION', /^0$/],
  gsslib: ['PGGSSLIB', none],
  krbsrvname: ['PGKRBSRVNAME', /^postgres$/],
  scram_client_key: [undefined, none],
  scram_server_key: [undefined, none],
  oauth_issuer: [undefined, none],
  oauth_client_id: [undefined, none],
  oauth_client_secret: [undefined, none],
  oauth_scope: [undefined, none],
} as const satisfies Readonly<Record<string, Rule>>;

/** An empty value selects the default, so it is left out. */
export type PostgresParameters = { readonly [Name in keyof typeof rules]?: string };

/** Throws a `PostgresError`, which never contains the password. */
export function readPostgresParameters(text: string, environment: NodeJS.ProcessEnv): PostgresParameters {
  const written = new Map(pairsOfUrl(keywordsToUrl(text)).map(withoutAlias));
  const unknown = [...written.keys()].find((name) => !Object.hasOwn(rules, name));
  if (unknown !== undefined) throw invalidUrl(`unknown parameter ${unknown}`, 'remove it; docs/postgres.md lists the parameters');
  const variables: NodeJS.ProcessEnv = { ...(environment.PGREQUIRESSL?.startsWith('1') && { PGSSLMODE: 'require' }), ...environment };
  const parameters: Record<string, string> = {};
  for (const [name, [variable, supported, expected]] of Object.entries<Rule>(rules)) {
    const value = written.get(name) ?? variables[variable ?? ''] ?? '';
    if (value === '') continue;
    const place = written.has(name) ? name : `${name} (from ${variable})`;
    if (supported === none) throw invalidUrl(`${place} is not supported`, 'remove it');
    const values = expected ?? supported.source.replace(/[$^()?:\\]/g, '').replaceAll('|', ', ');
    if (!supported.test(value)) throw invalidUrl(`this value of ${place} is not supported`, `remove it, or use ${values}`);
    parameters[name] = value;
  }
  return parameters;
}

const usualForm = 'write postgres://user:password@host:5432/database?sslmode=require, and %40 for @ and %2F for / in each part';

export function invalidUrl(reason: string, remedy = usualForm): PostgresError {
  return new PostgresError('postgres-url-invalid', `postgres.url is not valid: ${reason}`, remedy);
}

type Pair = readonly [name: string, value: string];

function withoutAlias([name, value]: Pair): Pair {
  if (name === 'requiressl') return ['sslmode', value.startsWith('1') ? 'require' : 'prefer'];
  return name === 'ssl' && value === 'true' ? ['sslmode', 'require'] : [name, value];
}

/** An @ in the database is from a password with a slash, of which no part may get into a message. */
const form = /^postgres(?:ql)?:\/\/(?:([^:@/]*)(?::([^/]*?))?@)?([^/?@]*)(?:\/([^?@]*))?(?:\?(.*))?$/s;

/** Later ones replace earlier ones. */
function pairsOfUrl(url: string): readonly Pair[] {
  const parts = form.exec(url);
  if (parts === null) throw invalidUrl('unexpected form');
  const [, user = '', password = '', servers = '', dbname = '', query = ''] = parts;
  const places = servers.split(',').map((server) => /^(?:\[([^\]]+)\]|([^:[]*))(?::(.*))?$/s.exec(server));
  if (places.includes(null)) throw invalidUrl('a server without the form host:port');
  const host = places.map((place) => place?.[1] ?? place?.[2]).join(',');
  const port = places.map((place) => place?.[3]).join(',');
  const named = query.split('&').filter((pair) => pair !== '');
  const pairs = [...Object.entries({ user, password, host, port, dbname }).filter(([, value]) => value !== ''), ...named.map(splitPair)];
  return pairs.map(([name, value]) => [decode(name), decode(value)]);
}

function splitPair(pair: string): Pair {
  const [, name, value = ''] = /^([^=]*)=(.*)$/s.exec(pair) ?? [];
  if (name === undefined) throw invalidUrl('a parameter without the form name=value');
  // A plus is no space for libpq, but after `-c` it can be nothing else.
  return [name, name === 'options' && value.startsWith('-c+') ? value.replaceAll('+', ' ') : value];
}

function decode(part: string): string {
  if (/%00|\0/.test(part)) throw invalidUrl('it contains %00');
  try {
    return decodeURIComponent(part);
  } catch {
    throw invalidUrl('a percent sign without two hexadecimal digits');
  }
}
