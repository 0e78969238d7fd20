/** Notifications about causes: the bodies for programs, and the summary for all other templates. */
import { formatTime } from '../../base/format-time.ts';
import { manualCommandOf } from '../../base/manual-page.ts';
import { truncateWithEllipsis } from '../../platform/truncate-text.ts';
import type { Failure, Recovery } from '../../projections/causes/recovery-text.ts';
import { counted, sentencesOf } from '../../projections/problems/words.ts';
import { type CauseChange, followsLostStandby, type NotifiedCause } from './cause-changes.ts';
import type { Telling } from './effects/account.ts';
import { rankOf } from './effects/told-effects.ts';
import { digestOfParts } from './monitor-changes.ts';
import { alertTiming } from './monitor-templates.ts';
import { endedSeverities, type Notice, outageText, type Summary, symbols } from './summary.ts';
import { runbookOfCause } from './views/notified-problems.ts';

export interface CauseMessage extends Partial<Telling> {
  readonly overwatch: string;
  readonly sentAt: number;
  readonly causes: readonly CauseChange[];
  /** With `{cause}` in place of the key, and `{at}` in place of the moment. */
  readonly link?: string | undefined;
  /** The URL of this node's dashboard, for a webhook without `link`. */
  readonly dashboard?: string | undefined;
  /** Describes the end of a failure by the present state. */
  readonly recoveryOf?: ((failure: Failure, duration: string) => Recovery) | undefined;
  readonly hasVisitors?: ((address: string) => boolean | undefined) | undefined;
}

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
const outageMsOf = ({ level, outage, before }: CauseChange) =>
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
    effects: effects && [...effects].sort((a, b) => rankOf(b.effect) - rankOf(a.effect)).slice(0, effectsMax),
  };
}

const openSeverityOf = (cause: NotifiedCause | undefined) => (cause === undefined || cause.level === 0 ? undefined : severityOf(cause));

const withoutEffect = (title: string): string => title.replace(/; visitors [^;]+$/, '');

/** The record of a problem does not tell, and a stored record may not tell, what has failed. */
function endOf({ recoveryOf, hasVisitors }: CauseMessage, { key, kind, text, before }: CauseChange, duration: string): Recovery {
  const title = truncateWithEllipsis(withoutEffect(sentencesOf(text).title), 100);
  const recovery = before?.failure && recoveryOf?.(before.failure, duration);
  if (before?.isMissed) {
    const { text: end = 'That is over.', isComplete = true } = recovery ?? {};
    return { text: `Earlier, for ${duration}: ${title}. ${end} This webhook was unreachable meanwhile.`, isComplete };
  }
  // Errors in an access log also end because the visitors have left.
  const address = /^problem:(?:standby-worse|server-errors)\S*:server (\S+)$/.exec(key)?.[1];
  if (address !== undefined && hasVisitors?.(address) === false)
    return {
      text: `No longer observed: "${title}". That server has no visitors now, so try it yourself, and repair it if it still fails.`,
      isComplete: false,
    };
  // A problem begins when it is first reported, or at a computed date, so its duration would mislead.
  return recovery ?? { text: `Resolved${kind === 'problem' ? '' : ` after ${duration}`}: "${title}" is over.`, isComplete: true };
}

function textOf({ sentAt }: CauseMessage, { event, text, isReminder, outage }: CauseChange): string {
  if (event === 'test') return `Test of opengslb: ${text}`;
  return isReminder ? reminderOf(text, outageText(sentAt - outage)) : text;
}

/** The first sentence must stay within 140 characters. */
function reminderOf(text: string, duration: string): string {
  const note = `Reminder after ${duration}`;
  return `${note}: ${sentencesOf(text).title}.`.length <= 140 ? `${note}: ${text}` : `${text} ${note}.`;
}

/** The sender comes last. In front, it would read as the affected machine. */
export const senderNote = (overwatch: string): string => ` (reported by ${overwatch})`;

/** A phone shows only the heading, so it names two failed hosts if they fit. */
function headingOf(titles: readonly string[]): string {
  const [first = '', second] = titles.map(withoutEffect);
  const both = `${first}${titles.some((title) => /^(?:Resolved|Visitors|It is|The alert|No longer|Earlier)/.test(title)) ? ';' : ', and'} ${second}`;
  return titles.length === 2 && both.length < 140
    ? both
    : `${truncateWithEllipsis(first, 110)}; ${counted(titles.length - 1, 'more change')} below`;
}

const levelSymbols = [symbols.up, symbols.degraded, symbols.down] as const;

function noticeOf(message: CauseMessage, change: CauseChange): Notice {
  const { key, event, level, before } = change;
  const outageMs = outageMsOf(change);
  const end = outageMs === null ? undefined : endOf(message, change, outageText(outageMs));
  return {
    key: [key, ...Object.values(change.labels ?? {})],
    symbol: event === 'test' ? symbols.test : levelSymbols[end?.isComplete === false ? 1 : level],
    severity: openSeverityOf(change),
    ended: endedSeverities(openSeverityOf(before), before?.isUnclear === true, openSeverityOf(change)),
    text: end?.text ?? textOf(message, change),
    since: change.outage,
    link: linkOf(message, change),
    manual: statusOf(change) === 'firing' ? manualCommandOf(runbookOfCause(change)) : undefined,
  };
}

function noticeOfAccount({ sentAt }: CauseMessage, { effect, text }: Telling['account'][number]): Notice {
  const level = ({ usual: 0, moved: 1, unknown: 1, harmed: 2 } as const)[effect];
  const severity = ([undefined, 'warning', 'critical'] as const)[level];
  return { key: ['effect', effect], symbol: levelSymbols[level], severity, ended: [], text, since: sentAt, link: undefined };
}

/** A phone shows only the beginning, so harm to visitors comes first, and good news last. */
function summary(message: CauseMessage): Summary {
  const { overwatch, causes, account = [] } = message;
  const all = [...causes.map((change) => noticeOf(message, change)), ...account.map((line) => noticeOfAccount(message, line))];
  const order = ['critical', 'warning', 'info', undefined];
  all.sort((a, b) => order.indexOf(a.severity) - order.indexOf(b.severity));
  const titles = all.map(({ text }) => sentencesOf(text).title);
  const [isAlone, note] = [all.length === 1, senderNote(overwatch)];
  const notices = all.map((notice, index) => ({ ...notice, text: `${notice.text}${isAlone ? note : ''}`, briefText: `${titles[index]}.` }));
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
