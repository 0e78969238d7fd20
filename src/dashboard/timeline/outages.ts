/**
 * Folds the rows of a timeline that belong to one outage of a host: its failures, the moves of its visitors, the messages about it, and
 * its recovery. Requests of people, groups of many changes and messages that failed keep their rows.
 */
import { getOrCreate } from '../../base/maps.ts';
import { splitHostPort } from '../../base/values/host-port.ts';
import type { ServedName } from '../../history/availability/availability-shapes.ts';
import { priceText } from '../../history/availability/price-text.ts';
import type { HostOf } from '../../projections/hosts/host-labels.ts';
import { differenceOf } from '../parts/answer-shares.ts';
import { type Cause, markOfCause } from '../parts/causes.ts';
import { countText, roundedDurationText } from '../parts/time-text.ts';

type Incident = ServedName['incidents'][number];
/** The newest row comes first. */
type Outage = [Cause, ...Cause[]];

/** A failback, a message or a further failure within this time still belongs to the outage. */
const followMs = 6 * 60_000;
/** The errors of a short failure may end before the row that reports it. */
const detectionMs = 60_000;

const namesOf = ({ names = [], effects }: Cause): readonly string[] => [...names, ...effects.map(({ service }) => service)];
const secondsOf = (all: readonly Incident[]): number => all.reduce((sum, each) => sum + each.error_seconds + each.uncertain_seconds, 0);

/** Only the sentence distinguishes the ejection of an outlier from the return of another one. */
const addressOf = ({ server, text }: Cause): string | undefined =>
  server === undefined ? /(?:^|; )(\S+) is an outlier:/.exec(text)?.[1] : splitHostPort(server.server).host;

const isFailure = (cause: Cause): boolean => cause.server?.failed ?? addressOf(cause) !== undefined;

/** The result and `causes` have the newest first. An outage has the price of its worst name. */
export function withOutages(causes: readonly Cause[], served: readonly ServedName[], hostOf: HostOf): readonly Cause[] {
  const byHost = new Map<string, Outage[]>();
  for (const cause of causes.toReversed()) {
    const { at, server, isMessage, details = [], effects } = cause;
    if ((cause.by ?? cause.change ?? cause.group) !== undefined || (isMessage && markOfCause(cause)[0] !== 'notice')) continue;
    const words = details.flatMap((line) => line.match(/[\w:.-]*\w/g) ?? []);
    const moved = effects.map(({ before, after }) => differenceOf(before, after)).flatMap(({ added, removed }) => [...added, ...removed]);
    const hosts = [addressOf(cause) ?? [...words, ...moved]].flat().map((word) => hostOf(word) ?? word);
    const known = hosts.map((host) => byHost.get(host)?.at(-1));
    const outage = known.find((rows) => rows !== undefined && (server?.failed === false || at - rows[0].at <= followMs));
    if (outage !== undefined) outage.unshift(cause);
    else if (isFailure(cause)) getOrCreate(byHost, hosts[0] as string, () => []).push([cause]);
  }
  const all = [...byHost.values()].flat().map((parts) => rowOf(parts, served));
  const rows = all.filter(({ parts = [], details = [] }) => parts.length + details.length > 1);
  const folded = new Set(rows.flatMap(({ parts }) => parts));
  return [...causes.filter((cause) => !folded.has(cause)), ...rows].sort((a, b) => b.at - a.at);
}

function rowOf(parts: Outage, served: readonly ServedName[]): Cause {
  const [first, failures] = [parts.at(-1) as Cause, parts.filter(isFailure)];
  const names = new Set(failures.flatMap(namesOf));
  const count = Math.max(names.size, first.server?.name_count ?? 0);
  const last = parts.find((part) => addressOf(part) !== undefined) as Cause;
  const end = isFailure(last) ? '' : `, and recovered after ${roundedDurationText(last.at - first.at)}`;
  const text = `${addressOf(first)} failed for ${count === 1 ? [...names][0] : countText(count, 'name')}${end}`;
  const isOwn = ({ from, to }: Incident) =>
    failures.some(({ at }) => at >= Date.parse(from) && (!to || at <= Date.parse(to) + detectionMs));
  const ofNames = served.filter(({ service }) => names.has(service)).map(({ incidents }) => incidents.filter(isOwn));
  const details = ofNames.sort((a, b) => secondsOf(b) - secondsOf(a))[0]?.map(priceText) ?? [];
  const mark = parts.map(markOfCause).find(([severity]) => severity === 'critical') ?? ['warning', 'outage'];
  return { key: `outage ${first.key}`, at: first.at, text, by: undefined, effects: [], details, mark, parts };
}
