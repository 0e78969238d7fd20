/** Notifications about causes: the bodies for programs, and the summary for all other templates. */
import { formatTime } from '../../base/format-time.ts';
import { manualCommandOf } from '../../base/manual-page.ts';
import { truncateWithEllipsis } from '../../platform/truncate-text.ts';
import { counted, textOfWords, type Words } from '../../projections/problems/words.ts';
import type { Recovery } from '../../projections/situation/recovery-text.ts';
import { type CauseChange, followsLostStandby, isFlapping } from './cause-changes.ts';
import type { Draft, UpdateWords } from './draft.ts';
import { rankOf } from './effect-changes.ts';
import { runbookOfCause } from './incidents.ts';
import { digestOfParts } from './monitors/monitor-changes.ts';
import { alertTiming } from './monitors/monitor-templates.ts';
import { type StatedEffect, sentLimits } from './sent-causes.ts';
import { endedSeverities, type Notice, outageText, type Summary, symbols } from './summary.ts';

export interface CauseMessage extends Partial<Pick<Draft, 'effects' | 'updates'>> {
  readonly overwatch: string;
  readonly sentAt: number;
  readonly causes: readonly CauseChange[];
  /** With `{cause}` in place of the key, and `{at}` in place of the moment. */
  readonly link?: string | undefined;
  /** The URL of this node's dashboard, for a webhook without `link`. */
  readonly dashboard?: string | undefined;
  /** By key, the ends of those alerts whose record tells what had failed. */
  readonly recoveries?: ReadonlyMap<string, Recovery> | undefined;
}

type NotifiedCause = Pick<CauseChange, 'key' | 'event' | 'level' | 'labels' | 'text' | 'outage'>;

/** A receiver may reject a large body. */
const effectsMax = 1_000;

export const causeTemplates = { json, alertmanager, summary } as const;

function linkOf({ link, dashboard }: CauseMessage, { key, kind, level, outage, names = [] }: CauseChange): string | undefined {
  if (link !== undefined) return link.replaceAll('{cause}', encodeURIComponent(key)).replaceAll('{at}', formatTime(outage));
  // The past has only the problems that follow from the log.
  if (dashboard === undefined || level === 0 || kind === 'problem' || kind === 'test') return undefined;
  return `${dashboard}#/${names.length === 1 ? `services/${names[0]}` : ''}?at=${formatTime(outage)}`;
}

function severityOf({ level, event }: NotifiedCause): 'info' | 'critical' | 'warning' {
  if (event === 'test') return 'info';
  return level === 2 ? 'critical' : 'warning';
}

function statusOf({ level, event }: CauseChange): 'test' | 'resolved' | 'firing' {
  if (event === 'test') return 'test';
  return level === 0 ? 'resolved' : 'firing';
}

/** Until it was last seen, without the hold time. */
export const outageMsOf = ({ level, outage, before }: CauseChange): number | null =>
  level > 0 || before === undefined ? null : Math.max(0, before.seen.at - outage);

/** Described in docs/reference/notifications.md. Fields are added, and never changed or removed. */
function json(message: CauseMessage): object {
  const { overwatch, sentAt, causes, effects } = message;
  return {
    version: 1,
    id: digestOfParts(causes.length > 0 ? causes.map(({ id }) => id) : [overwatch, String(sentAt)]),
    overwatch,
    sent_at: formatTime(sentAt),
    causes: causes.map((change) => {
      const outageMs = outageMsOf(change);
      return {
        id: change.id,
        key: change.key,
        kind: change.kind,
        subject: change.subject,
        event: change.event,
        status: statusOf(change),
        reminder: change.isReminder === true,
        severity: severityOf(change.level === 0 ? (change.before ?? change) : change),
        text: change.text,
        since: formatTime(change.outage),
        outage_seconds: outageMs === null ? null : Math.round(outageMs / 1_000),
        counts: change.counts ?? null,
        names: change.names ?? [],
        link: linkOf(message, change) ?? null,
        runbook: runbookOfCause(change),
      };
    }),
    effects: effects && [...effects].sort((a, b) => rankOfStated(b) - rankOfStated(a)).slice(0, effectsMax),
  };
}

const rankOfStated = ({ effect, now }: StatedEffect): number => rankOf(now ?? effect);

const openSeverityOf = (cause: NotifiedCause | undefined) => (cause === undefined || cause.level === 0 ? undefined : severityOf(cause));

/** A stored record may have no title. */
function endOf({ recoveries }: CauseMessage, { key, subject, title = subject, before }: CauseChange, duration: string): Recovery {
  const [recovery, failure] = [recoveries?.get(key), truncateWithEllipsis(title, 100)];
  // A problem begins when it is first reported, or at a computed date, so its duration would mislead.
  if (!before?.isMissed) return recovery ?? { title: `Resolved: "${failure}" is over`, effect: '', advice: '', isComplete: true };
  const { title: end = 'That is over', effect = '', advice = '', isComplete = true } = recovery ?? {};
  return { title: `Earlier, for ${duration}: ${failure}`, effect: `${end}. ${effect}`.trim(), advice, isComplete };
}

/** The first sentence must stay within 140 characters. */
function reminderOf(words: Words, duration: string): Words {
  const note = `Reminder after ${duration}`;
  const title = `${note}: ${words.title}`;
  return title.length < 140 ? { ...words, title } : { ...words, advice: `${words.advice} ${note}.` };
}

const asFlapping = (words: Words): Words => ({
  ...words,
  advice: `${words.advice} This flaps, so short changes send no message until it has been stable for ten minutes.`.trim(),
});

/** The sender comes last. In front, it would read as the affected machine. */
export const senderNote = (overwatch: string): string => ` (reported by ${overwatch})`;

/** A phone shows only the heading, so it names two failed hosts if they fit. */
function headingOf(titles: readonly string[]): string {
  const both = [...new Set(titles)].join('; ');
  return titles.length === 2 && both.length < 140
    ? both
    : `${truncateWithEllipsis(titles[0] ?? '', 110)}; ${counted(titles.length - 1, 'more change')} below`;
}

const levelSymbols = [symbols.up, symbols.degraded, symbols.down] as const;

type WordedNotice = Omit<Notice, 'text'> & { readonly words: Words };

function noticeOf(message: CauseMessage, change: CauseChange): WordedNotice {
  const {
    key,
    event,
    level,
    before,
    isReminder,
    outage,
    text,
    words = { title: `Test of opengslb: ${text}`, effect: '', advice: '' },
  } = change;
  const outageMs = outageMsOf(change);
  const end = outageMs === null ? undefined : endOf(message, change, outageText(outageMs));
  const firing = isFlapping(change) ? asFlapping(words) : words;
  return {
    key: [key, ...Object.values(change.labels ?? {})],
    symbol: event === 'test' ? symbols.test : levelSymbols[end?.isComplete === false ? 1 : level],
    severity: openSeverityOf(change),
    ended: endedSeverities(openSeverityOf(before), before?.isUnclear === true, openSeverityOf(change)),
    words: end ?? (isReminder ? reminderOf(firing, outageText(message.sentAt - outage)) : firing),
    since: outage,
    link: linkOf(message, change),
    manual: statusOf(change) === 'firing' ? manualCommandOf(runbookOfCause(change)) : undefined,
  };
}

function noticeOfUpdate({ sentAt }: CauseMessage, update: UpdateWords): WordedNotice {
  const level = update.effectOfNames === 'harmed' ? 2 : Number(!update.isOver);
  const severity = ([undefined, 'warning', 'critical'] as const)[level];
  const words = update.isFlapping ? asFlapping(update) : update;
  return {
    key: ['effect', update.effectOfNames],
    symbol: levelSymbols[level] as string,
    severity,
    ended: [],
    words,
    since: sentAt,
    link: undefined,
  };
}

/** A phone shows only the beginning, so harm to visitors comes first, and good news last. A long message loses details, and no advice. */
function summary(message: CauseMessage): Summary {
  const { overwatch, causes, updates = [] } = message;
  const all = [...causes.map((change) => noticeOf(message, change)), ...updates.map((update) => noticeOfUpdate(message, update))];
  const order = ['critical', 'warning', 'info', undefined];
  all.sort((a, b) => order.indexOf(a.severity) - order.indexOf(b.severity));
  const titles = all.map(({ words }) => words.title);
  const [isAlone, note] = [all.length === 1, senderNote(overwatch)];
  const notices = all.map(({ words, ...notice }) => ({
    ...notice,
    text: `${textOfWords(words, all.length > 2 ? 0 : sentLimits.textMax)}${isAlone ? note : ''}`,
    briefText: `${words.title}. ${words.advice}`.trim(),
  }));
  return { source: overwatch, title: isAlone ? (titles[0] as string) : `${headingOf(titles)}.${note}`, notices };
}

const alertNames: Readonly<Record<string, string>> = {
  region_down: 'RegionDown',
  no_healthy_server: 'NoHealthyServer',
  failover: 'Failover',
  shift_rolled_back: 'ShiftRolledBack',
  overwatch_blind: 'OverwatchBlind',
  held_server_failed: 'HeldServerFailed',
  no_standby: 'NoStandby',
  problem: 'NodeProblem',
  test: 'NotificationTest',
};

/** The labels identify an alert, so they do not name the overwatch. A change ends the previous alert if its labels differ. */
function alertmanager(message: CauseMessage): object {
  const { sentAt, causes } = message;
  return causes.flatMap((change) => {
    const link = linkOf(message, change);
    const alert = (cause: NotifiedCause, endsAt: number) => ({
      labels: { ...cause.labels, alertname: alertNames[cause.event] ?? cause.event, severity: severityOf(cause), cause: cause.key },
      annotations: { summary: cause.text, runbook: runbookOfCause(cause), manual: manualCommandOf(runbookOfCause(cause)) },
      // The first sender's clock may be ahead.
      startsAt: formatTime(Math.min(cause.outage, sentAt - 1)),
      endsAt: formatTime(endsAt),
      ...(link !== undefined && { generatorURL: link }),
    });
    const { before, level } = change;
    const isSameAlert = before?.level === level && !followsLostStandby(change, before);
    const ended = before === undefined || before.level === 0 || isSameAlert ? [] : [alert(before, sentAt)];
    return level === 0 ? ended : [...ended, alert(change, sentAt + alertTiming.validMs)];
  });
}
