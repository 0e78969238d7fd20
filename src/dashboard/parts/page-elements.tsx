/** Elements of the pages that list things: headlines, filters, tables and their pages. */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { Search, Select } from './controls.tsx';
import { useDashboard } from './dashboard-context.ts';
import { Failure } from './elements.tsx';
import type { Loaded } from './loaded.ts';
import { StatusMark } from './marks.tsx';

export type Tone = 'fine' | 'warning' | 'critical' | 'notice';

export function Pill({ tone, text }: { readonly tone: Tone; readonly text: string }) {
  return (
    <span class={`pill ${tone}`}>
      <StatusMark of={tone} />
      {text}
    </span>
  );
}

interface HeadlineProps {
  readonly tone: Tone;
  readonly text: string;
  /** Details below it. */
  readonly children?: ComponentChildren;
}

/** The result of a page in one sentence. */
export function Headline({ tone, text, children }: HeadlineProps) {
  return (
    <section class="headline">
      {tone !== 'notice' && <StatusMark of={tone} />}
      <h1>{text}</h1>
      <div>{children}</div>
    </section>
  );
}

/** Instead of a value that is not loaded. */
export function Pending({ error }: Pick<Loaded<unknown>, 'error'>) {
  return error === undefined ? <p class="loading">Loading</p> : <Failure error={error} />;
}

/** Instead of a page that cannot show an earlier moment. */
export function OnlyNow({ title, reason }: { readonly title: string; readonly reason: string }) {
  const { open } = useDashboard();
  return (
    <Headline tone="notice" text={title}>
      <p>{reason}</p>
      <button type="button" onClick={() => open({ at: undefined })}>
        Show the present
      </button>
    </Headline>
  );
}

interface StatProps {
  readonly name: string;
  readonly tone?: Tone | false;
  readonly children: ComponentChildren;
}

/** One figure of a `dl.stats`. */
export function Stat({ name, tone, children }: StatProps) {
  return (
    <div class={`stat ${tone || ''}`}>
      <dt>{name}</dt>
      <dd>{children}</dd>
    </div>
  );
}

/** The figures of a bar stand beside it, so it is hidden from screen readers. `parts`: shares from 0 to 1, with their colours. */
export function Meter({ parts }: { readonly parts: readonly (readonly [share: number, color: string])[] }) {
  return (
    <span class="meter" aria-hidden="true">
      {parts.map(([share, background], index) => share > 0 && <i key={index} style={{ width: `${100 * share}%`, background }} />)}
    </span>
  );
}

/** Load against capacity, in the unit of the weights of regions. */
export function LoadMeter({ load, capacity }: { readonly load: number; readonly capacity: number }) {
  const share = load === 0 ? 0 : load / capacity;
  const color = colorOfLoad(share);
  return <Meter parts={[[Math.min(1, share), `var(${color})`]]} />;
}

export const amountText = (amount: number): string => amount.toLocaleString('en', { maximumFractionDigits: amount < 10 ? 1 : 0 });

/** With decimals if an overload would otherwise look like the capacity. */
export function loadText(load: number, capacity: number): string {
  const isHidden = load > capacity && amountText(load) === amountText(capacity);
  return isHidden ? (Math.ceil(100 * load) / 100).toLocaleString('en') : amountText(load);
}

interface FiltersProps {
  /** The fields that the search matches. */
  readonly search: string;
  readonly statuses: readonly string[];
  readonly regions?: readonly string[];
}

/** They are part of the address. */
export function Filters({ search, statuses, regions }: FiltersProps) {
  const { address, open } = useDashboard();
  const select = (name: 'status' | 'region', all: string, choices: readonly string[]) => (
    <Select
      aria-label={`Filter by ${name}`}
      value={address[name] ?? ''}
      choices={[...new Set(['', ...choices, address[name] ?? ''])].map((choice) => [choice, choice || all])}
      onChoose={(value) => open({ [name]: value })}
    />
  );
  return (
    <div class="toolbar filters">
      <Search aria-label="Search" placeholder={search} />
      {select('status', 'All statuses', statuses)}
      {regions !== undefined && select('region', 'All regions', regions)}
    </div>
  );
}

/** Whether one of the texts contains the search. */
export function matches(search: string | undefined, texts: readonly (string | null | undefined)[]): boolean {
  const wanted = (search ?? '').trim().toLowerCase();
  return texts.some((text) => text?.toLowerCase().includes(wanted));
}

const rowsAtOnce = 50;

/** The first rows of a long list, and the button that shows more. */
export function useRows<T>(all: readonly T[], rowsAtFirst = rowsAtOnce): readonly [readonly T[], ComponentChildren] {
  const [count, setCount] = useState(rowsAtFirst);
  const more = all.length > count && (
    <button type="button" class="more" onClick={() => setCount(count + rowsAtOnce)}>
      Show {Math.min(rowsAtOnce, all.length - count)} more of {all.length.toLocaleString('en')}
    </button>
  );
  return [all.slice(0, count), more];
}

export const pageRows = 25;

/** The beginning of the shown page, which is the first page again when the filter changes. */
export function useOffset(filter: string): readonly [number, (offset: number) => void] {
  const [place, setPlace] = useState({ filter, offset: 0 });
  return [place.filter === filter ? place.offset : 0, (offset) => setPlace({ filter, offset })];
}

interface PagerProps {
  /** What is listed, such as `names`. */
  readonly of: string;
  readonly offset: number;
  readonly count: number;
  readonly onOffset: (to: number) => void;
}

/** The list may have become shorter than `offset`. */
export function Pager({ of, offset, count, onOffset }: PagerProps) {
  if (count === 0 || (count <= pageRows && offset === 0)) return null;
  const [first, last, all] = [offset + 1, Math.min(offset + pageRows, count), count].map((number) => number.toLocaleString('en'));
  const previous = Math.min(offset - pageRows, pageRows * Math.floor((count - 1) / pageRows));
  return (
    <div class="toolbar pager">
      <p role="status">{offset < count ? `${first} to ${last} of ${all}` : `${all} on earlier pages`}</p>
      <button type="button" aria-label={`Previous ${of}`} disabled={offset === 0} onClick={() => onOffset(previous)}>
        Previous
      </button>
      <button type="button" aria-label={`Next ${of}`} disabled={offset + pageRows >= count} onClick={() => onOffset(offset + pageRows)}>
        Next
      </button>
    </div>
  );
}

interface TableProps {
  readonly class?: string;
  /** Empty: a column without a title, such as that of the buttons. False: the column is left out. */
  readonly titles: readonly (string | false)[];
  /** The titles of the columns with numbers. */
  readonly numbers?: readonly string[];
  readonly caption?: string | false;
  readonly children: readonly ComponentChildren[];
}

export function Table({ class: name, titles, numbers = [], caption, children }: TableProps) {
  const heading = (title: string) => (
    <th key={title} scope="col" class={numbers.includes(title) ? 'number' : undefined}>
      {title}
    </th>
  );
  return (
    <table class={name}>
      {caption && <caption>{caption}</caption>}
      <thead>
        <tr>{titles.map((title) => title !== false && (title === '' ? <td key={title} /> : heading(title)))}</tr>
      </thead>
      <tbody>{children}</tbody>
    </table>
  );
}

/** It adds the last column, which has the buttons. `empty`: the text in place of a table without rows; undefined: they are not loaded. */
export function EditableTable({ titles, empty, children }: TableProps & { readonly empty: string | undefined }) {
  if (children.length === 0) return <p class="more">{empty ?? 'Loading'}</p>;
  return (
    <Table class="editable" titles={[...titles, '']}>
      {children}
    </Table>
  );
}

export function Warnings({ of }: { readonly of: readonly string[] }) {
  return (
    <>
      {of.map((line) => (
        <p key={line} class="warning-note">
          <StatusMark of="warning" label="warning" /> {line}
        </p>
      ))}
    </>
  );
}

function colorOfLoad(share: number): string {
  if (share > 1) return '--down';
  return share > 0.85 ? '--degraded' : '--up';
}
