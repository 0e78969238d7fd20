/**
 * Converts the rows of a UptimeOAgent database to monitors. A row that makes no sense becomes a problem with its id, and the others still
 * run.
 *
 *     column                         setting
 *     api_monitors.url, type         url: the type is its scheme if it has none
 *     api_monitors.headers, body     headers, body; a body that is no text is sent as JSON
 *     schedules.interval             interval and timeout, in seconds
 *     schedules.thresholds_warning   warning.total, in milliseconds; 0: none
 *     schedules.thresholds_critical  critical.total
 *     schedules.include_response_body  include_response, for http and https: other monitors can share the schedule
 *
 * As in UptimeOAgent, http and https follow 10 redirects, and their results contain the headers.
 */
import { settingsProblems } from '../../commands/settings/monitors.ts';
import { type MonitorSettings, monitorSettings } from '../../events/settings/monitor.ts';

export interface MonitorRow {
  readonly id: number;
  readonly name: string | null;
  readonly method: string | null;
  readonly type: string | null;
  readonly url: string | null;
  readonly headers: unknown;
  readonly body: unknown;
  /** null: there is no schedule. */
  readonly interval: number | null;
  readonly include_response_body: boolean | null;
  readonly thresholds_warning: number | null;
  readonly thresholds_critical: number | null;
}

export interface RowProblem {
  readonly id: string;
  readonly reason: string;
}

export interface ReadRows {
  readonly monitors: readonly MonitorSettings[];
  readonly problems: readonly RowProblem[];
}

/** `isTaken`: whether the configuration has a monitor with this id. */
export function monitorsOfRows(rows: readonly MonitorRow[], isTaken: (id: string) => boolean): ReadRows {
  const monitors: MonitorSettings[] = [];
  const problems: RowProblem[] = [];
  for (const row of rows) {
    const id = String(row.id);
    const read = isTaken(id) ? 'the configuration has a monitor with this id' : settingsOf(row);
    if (typeof read === 'string') problems.push({ id, reason: read });
    else monitors.push(read);
  }
  return { monitors, problems };
}

const nameCharactersMax = 100;

/** Returns the reason if the row makes no sense. */
function settingsOf(row: MonitorRow): MonitorSettings | string {
  if (row.interval === null) return 'it has no schedule';
  const scheme = schemes[row.type?.toLowerCase() ?? 'http'];
  const url = row.url?.trim() ?? '';
  const completeUrl = url.includes('://') || scheme === undefined ? url : `${scheme}://${url}`;
  const limit = (ms: number | null) => (ms === null || ms <= 0 ? {} : { total: `${ms}ms` });
  const headers = headersOf(row.headers);
  if (headers === undefined) return 'headers: expected an object of texts';
  const body = bodyOf(row);
  const isJson = typeof row.body === 'object' && row.body !== null && !Object.keys(headers).some((name) => /^content-type$/i.test(name));
  const parsed = monitorSettings.safeParse({
    id: String(row.id),
    name: row.name?.trim().slice(0, nameCharactersMax) || undefined,
    url: completeUrl,
    interval: `${row.interval}s`,
    timeout: `${row.interval}s`,
    method: row.method?.trim().toUpperCase() || 'GET',
    headers: { ...headers, ...(isJson && { 'Content-Type': 'application/json' }) },
    ...(body !== undefined && { body }),
    ...(/^https?:/i.test(completeUrl) && { redirects: 10, include_headers: true, include_response: row.include_response_body === true }),
    warning: limit(row.thresholds_warning),
    critical: limit(row.thresholds_critical),
  });
  const issue = parsed.error?.issues[0];
  if (parsed.data === undefined) return `${issue?.path.join('.')}: ${issue?.message}`;
  const [problem] = settingsProblems(parsed.data, []);
  return problem === undefined ? parsed.data : `${problem.path.join('.')}: ${problem.message}`;
}

/** By the column `type`. */
const schemes: Readonly<Record<string, string>> = {
  http: 'http',
  https: 'https',
  tcp: 'tcp',
  ping: 'icmp',
  icmp: 'icmp',
  tls: 'tls',
  dns: 'dns',
};

/** Undefined: they are not an object of texts. */
function headersOf(value: unknown): Readonly<Record<string, string>> | undefined {
  if (value === null || value === undefined || value === '') return {};
  if (typeof value !== 'object' || Array.isArray(value)) return undefined;
  const entries = Object.entries(value).map(([name, text]) => [name, Array.isArray(text) ? text.join(', ') : text] as const);
  if (entries.some(([, text]) => typeof text === 'object')) return undefined;
  return Object.fromEntries(entries.map(([name, text]) => [name, String(text)]));
}

function bodyOf({ body }: MonitorRow): string | undefined {
  if (body === null || body === '') return undefined;
  return typeof body === 'string' ? body : JSON.stringify(body);
}
