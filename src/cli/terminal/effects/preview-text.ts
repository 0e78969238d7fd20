/** The dry runs of several nodes, for a terminal. */
import { cachedSecondsOf, type PlainRecord } from '../../../base/values/plain-record.ts';
import { plainRecordsText } from '../../../base/values/record-text.ts';
import { hasSettings } from '../../../history/changed-values/change-differences.ts';
import { answerLine } from '../../client/answer-text.ts';
import type { NodeOutcome } from '../../client/many-nodes.ts';
import type { DryRun } from '../../client/node-api.ts';
import { style } from '../colours.ts';
import { columns, plain } from '../table.ts';
import { valueRows } from './differences.ts';

/** The nodes are named only if they differ. Each node computes its own expiries, so those do not count. */
export function previewedValues(outcomes: readonly NodeOutcome<DryRun>[]): readonly string[] {
  const accepted = outcomes.filter((outcome) => outcome.ok);
  const versions = new Set(accepted.map(({ value }) => JSON.stringify(value.differences?.map((each) => ({ ...each, expires_at: 0 })))));
  if (versions.size > 1) return [distinctTexts(accepted, (value) => valueRows(value).join('\n') || 'nothing to change')];
  return accepted.slice(0, 1).flatMap(({ value }) => valueRows(value));
}

/** Each text once. If there are several, each is below the nodes that it applies to. */
export function distinctTexts<T>(outcomes: readonly NodeOutcome<T>[], textOf: (value: T) => string): string {
  const nodes = new Map<string, string[]>();
  for (const outcome of outcomes)
    nodes
      .getOrInsertComputed(outcome.ok ? textOf(outcome.value) : style.bad(plain(outcome.error.message)), () => [])
      .push(outcome.endpoint);
  if (nodes.size === 1 && outcomes[0]?.ok) return [...nodes.keys()].join();
  return Array.from(nodes, ([text, endpoints]) => `${style.dim(endpoints.join(', '))}\n${text}`).join('\n\n');
}

/** Only `add` reads the records that a new name has at its provider. */
type Preview = DryRun & { readonly present_records?: readonly (PlainRecord & { readonly name: string })[] | undefined };

/** The nodes are named only if they differ. */
export function previewTable(outcomes: readonly NodeOutcome<Preview>[]): string {
  const heads = ['new events', 'answer before', 'answer after'];
  const ofNodes = outcomes.map((outcome) => ({ endpoint: outcome.endpoint, rows: previewRows(outcome) }));
  const isAgreed = outcomes.every(({ ok }) => ok) && new Set(ofNodes.map(({ rows }) => JSON.stringify(rows))).size === 1;
  if (isAgreed) return columns(heads, ofNodes[0]?.rows ?? []);
  const rows = ofNodes.flatMap(({ endpoint, rows: own }) => own.map((row) => [endpoint, ...row]));
  return columns(['node', ...heads], rows);
}

function previewRows(outcome: NodeOutcome<Preview>): string[][] {
  if (!outcome.ok) return [[style.bad(plain(outcome.error.message)), '', '']];
  const { events, changes, present_records: present } = outcome.value;
  const eventTypes = events.length === 0 ? 'none' : events.map(({ type }) => plain(type)).join(', ');
  if (changes.length === 0) return [[eventTypes, otherEffect(outcome.value), '']];
  return changes.map(({ service, before, after }) => {
    const records = present?.filter(({ name }) => name === service);
    return [eventTypes, `${plain(service)}: ${records ? plain(recordsText(records)) : answerLine(before)}`, answerLine(after)];
  });
}

function recordsText(records: readonly PlainRecord[]): string {
  return records.length === 0 ? 'no records' : `${plainRecordsText(records)}, TTL ${Math.max(...records.map(cachedSecondsOf))} s`;
}

/** Only the answers of load-balanced names are previewed. The events and the differences show other effects. */
function otherEffect({ events, differences = [] }: DryRun): string {
  if (events.some(({ type, data }) => type === 'configuration.changed' && Object(data).records !== undefined)) return 'records change';
  const hasEvent = events.some(({ type }) => /^(?:configuration|domain|server|geo_mapping)\.|^region\.(?:changed|reset)/.test(type));
  return hasEvent || differences.some(({ section }) => hasSettings(section)) ? 'settings change' : 'unchanged';
}
