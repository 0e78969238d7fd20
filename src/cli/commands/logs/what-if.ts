/**
 * `opengslb replay SOURCE --set PATH=VALUE`, `--config FILE` and `--sweep PATH=VALUES`: replays recorded events under other policies, and
 * compares the answers with those of the recorded one.
 */
import type { Configuration } from '../../../events/settings/configuration.ts';
import { type OtherPolicy, policyOfConfiguration } from '../../../history/what-if/other-policy.ts';
import { policyOf, type Settings } from '../../../history/what-if/policy-settings.ts';
import type { PolicyOutcome, ServiceOutcome, WhatIfReport } from '../../../history/what-if/what-if.ts';
import { encodeWhatIf, whatIfAssumptions } from '../../../history/what-if/what-if-result.ts';
import { detectionMs, detectionMsMax, recoveryMs } from '../../../history/what-if/wrong-answers.ts';
import { ConfigurationError } from '../../../inputs/configuration/problem.ts';
import { readWithoutSecrets } from '../../../inputs/configuration/read-without-secrets.ts';
import type { TimelineEntry } from '../../../projections/explain/timeline.ts';
import type { Io } from '../../io.ts';
import { style } from '../../terminal/colours.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { warn } from '../../terminal/node-flags.ts';
import { settingArguments } from '../../terminal/setting-arguments.ts';
import { columns, moment, plain, seconds } from '../../terminal/table.ts';
import { entryLines } from '../../terminal/timeline-text.ts';

export interface PolicyOptions {
  /** Configuration file of the other policy. */
  readonly config?: string;
  /** `PATH=VALUE` each. */
  readonly set?: readonly string[];
  /** `PATH=1..5` or `PATH=1,2,5`. */
  readonly sweep?: string;
}

const policiesMax = 20;

/** The policies that the options describe; undefined: none, so the log is only replayed. */
export function policiesOf(io: Io, { config, set = [], sweep }: PolicyOptions): readonly OtherPolicy[] | undefined {
  if (config === undefined && set.length === 0 && sweep === undefined) return undefined;
  const base = config === undefined ? undefined : policyOfConfiguration(config, readOther(io, config));
  const written = settingArguments(sweep === undefined ? set : [...set, sweep], 'failure_threshold=2');
  const settings: Settings = Object.fromEntries(written);
  if (sweep === undefined) return [policyOf(settings, base)];
  const [path, values] = [...written].at(-1) as [string, string];
  return valuesOf(values).map((value) => policyOf({ ...settings, [path]: value }, base));
}

/** Secrets do not affect answers, so those in variables need not be set here. */
function readOther(io: Io, path: string): Configuration {
  const { found } = readWithoutSecrets(io, { path, environment: io.env, hostProblems: () => [] });
  if (found instanceof ConfigurationError) throw found;
  const { configuration, warnings } = found;
  for (const text of warnings) warn(io, text);
  if (configuration.mode === 'overwatch') return configuration;
  throw new CommandFailure(
    `${path} is the configuration of a node with mode: ${configuration.mode}`,
    exitCodes.failed,
    'use that of an overwatch',
  );
}

function valuesOf(text: string): readonly string[] {
  const [, from, to] = /^(\d+)\.\.(\d+)$/.exec(text) ?? [];
  const count = from === undefined ? text.split(',').length : Number(to) - Number(from) + 1;
  if (count < 1 || count > policiesMax)
    throw new CommandFailure(
      `${plain(text)} has ${Math.max(0, count)} values`,
      exitCodes.usage,
      `use 1 to ${policiesMax} values, such as 1..5 or 1,2,5`,
    );
  return from === undefined
    ? text.split(',').map((value) => value.trim())
    : Array.from({ length: count }, (_, index) => String(Number(from) + index));
}

const servicesShownMax = 10;
const entriesShownMax = 30;

/** `service`: only this one. */
export function printWhatIf(
  io: Io,
  name: string,
  report: WhatIfReport,
  { json, service }: { readonly json?: true; readonly service?: string },
): void {
  const shown = service === undefined ? report : onlyOf(report, service);
  if (service !== undefined && shown.outcomes.every(({ services }) => services.length === 0))
    throw new CommandFailure(`the log has no name ${plain(service)}`, exitCodes.failed, 'run the command without --name to see all');
  io.stdout.write(json ? `${JSON.stringify({ source: name, ...encodeWhatIf(shown) })}\n` : whatIfText(name, shown, service));
}

function onlyOf(report: WhatIfReport, service: string): WhatIfReport {
  const isIt = (entry: { readonly service: string }) => entry.service === service;
  const only = (outcome: PolicyOutcome) => ({
    ...outcome,
    services: outcome.services.filter(isIt),
    timeline: outcome.timeline.filter(isIt),
  });
  const [recorded, ...others] = report.outcomes;
  return { ...report, outcomes: [only(recorded), ...others.map(only)] };
}

function whatIfText(name: string, report: WhatIfReport, service?: string): string {
  const { node, events, from, to, outcomes } = report;
  if (from === null || to === null) return `${name}: no events\n`;
  const services = service === undefined ? noteworthyServices(outcomes) : [service];
  const [, ...others] = outcomes;
  const parts = [
    `${style.strong(name)}: ${events.toLocaleString('en')} events of ${plain(node)}, ${moment(from)} to ${moment(to)} (${seconds(to - from)})`,
    ...services.slice(0, servicesShownMax).map((each) => serviceText(each, report, from)),
    ...(services.length === 0 ? ['\nNo answer was wrong or missing, and all policies give the same answers.'] : []),
    ...(services.length > servicesShownMax ? [`\nand ${services.length - servicesShownMax} more names; see --name NAME or --json`] : []),
    ...(others.every(({ parting }) => parting === null) && services.length > 0 ? ['\nThe answers are the same under all policies.'] : []),
    ...(services.length === 0 ? [] : ['\nAssumptions:', ...whatIfAssumptions.map((assumption) => `  ${assumption}`)]),
    ...limitsText(others),
  ];
  return `${parts.join('\n')}\n`;
}

/** Those with the longest time of wrong or no answers first. */
function noteworthyServices(outcomes: WhatIfReport['outcomes']): readonly string[] {
  const worst = new Map<string, number>();
  for (const { services, parting } of outcomes) {
    if (parting !== null) worst.set(parting.service, worst.get(parting.service) ?? 0);
    for (const { service, wrongMs, uncertainMs, noAnswerMs } of services) {
      const ms = wrongMs + uncertainMs + noAnswerMs;
      if (ms > 0) worst.set(service, Math.max(ms, worst.get(service) ?? 0));
    }
  }
  return [...worst].sort(([, a], [, b]) => b - a).map(([service]) => service);
}

const heads = ['policy', 'first wrong', 'detected after', 'back after', 'wrong answers', 'with caches', 'no answer', 'changes'];

function serviceText(service: string, { outcomes }: WhatIfReport, from: number): string {
  const rows = outcomes.map(({ policy, services }) => [plain(policy), ...cellsOf(services.find((outcome) => outcome.service === service))]);
  const [recorded, other] = outcomes;
  const timeline = outcomes.length === 2 && other !== undefined ? comparedTimeline(service, recorded, other, from) : [];
  return [`\n${style.strong(plain(service))}`, columns(heads, rows), ...timeline].join('\n');
}

function cellsOf(outcome: ServiceOutcome | undefined): readonly string[] {
  if (outcome === undefined) return ['not served'];
  const { failures, wrongMs, uncertainMs, cachedMs, uncertainCachedMs, noAnswerMs, changes } = outcome;
  const longest = (durations: readonly (number | null)[]) => {
    const known = durations.filter((ms) => ms !== null);
    return known.length === 0 ? null : Math.max(...known);
  };
  const range = (least: number | null, most = least) => {
    if (least === null || most === null) return '-';
    return least === most ? seconds(least) : `${seconds(least)} to ${seconds(most)}`;
  };
  const [first] = failures;
  return [
    first === undefined ? '-' : moment(first.failedAt).slice(11),
    range(longest(failures.map(detectionMs)), longest(failures.map(detectionMsMax))),
    range(longest(failures.map(recoveryMs))),
    range(wrongMs, wrongMs + uncertainMs || null),
    range(cachedMs, cachedMs + uncertainCachedMs || null),
    range(noAnswerMs || null),
    String(changes),
  ];
}

/** Both timelines as one, from the last common change before they part. */
function comparedTimeline(service: string, recorded: PolicyOutcome, other: PolicyOutcome, from: number): readonly string[] {
  const keyOf = (entry: TimelineEntry) => JSON.stringify([entry.at, entry.from, entry.to]);
  const entriesOf = ({ timeline }: PolicyOutcome) => timeline.filter((entry) => entry.service === service);
  const [before, after] = [entriesOf(recorded), entriesOf(other)];
  const [keys, otherKeys] = [before, after].map((entries) => new Set(entries.map(keyOf))) as [Set<string>, Set<string>];
  const all = [
    ...before.map((entry) => ({ entry, label: otherKeys.has(keyOf(entry)) ? 'both' : recorded.policy })),
    ...after.filter((entry) => !keys.has(keyOf(entry))).map((entry) => ({ entry, label: other.policy })),
  ].sort((a, b) => a.entry.at - b.entry.at);
  const parts = all.findIndex(({ label }) => label !== 'both');
  if (parts < 0) return [];
  const shown = all.slice(Math.max(0, parts - 1));
  const lines = shown.slice(0, entriesShownMax).flatMap(({ entry, label }, index) => {
    const isNew = label !== shown[index - 1]?.label;
    return [...(isNew ? [style.strong(`${plain(label)}:`)] : []), entryLines(entry, from)];
  });
  const where = moment((shown.find(({ label }) => label !== 'both') ?? shown[0])?.entry.at ?? from);
  return [
    `\nThe answers part at ${where}.`,
    ...lines,
    ...(shown.length > entriesShownMax ? [`and ${shown.length - entriesShownMax} more changes; see --json`] : []),
  ];
}

function limitsText(others: readonly PolicyOutcome[]): readonly string[] {
  const limits = new Set(others.flatMap(({ limits }) => limits));
  return limits.size === 0 ? [] : ['\nThe recording cannot tell everything:', ...Array.from(limits, (limit) => `  ${plain(limit)}`)];
}
