/**
 * What one overwatch reports about servers that leave the answers or return to them. `read-drain-status.ts` computes it, and
 * `wait-result.ts` judges the reports of all overwatches. Its size does not grow with the number of names. Clients load this file.
 */

import { shellCommand } from '../../base/shell-command.ts';
import { counted } from '../problems/words.ts';
import { targetText } from '../servers/endpoint.ts';

export type Direction = 'drain' | 'return';

/** The machines of a wait. `services`: undefined: all names. */
export type WaitScope = (
  | { readonly address: string; readonly port?: number | null | undefined }
  /** `addresses`: those of its backends, for overwatches that do not know the agent. */
  | { readonly agent: string; readonly addresses?: readonly string[] }
  | { readonly region: string }
  | { readonly host: string; readonly addresses: readonly string[] }
) & { readonly services?: readonly string[] | undefined };

export interface SomeNames {
  readonly count: number;
  /** The first ones. */
  readonly names: string[];
}

/** One reason why servers have not left or returned, with the names that it concerns. */
export interface Finding extends SomeNames {
  readonly cause: string;
  /** `fails`: it lasts until an operator acts. `waits`: it may end by itself. `note`: it is no obstacle. */
  readonly effect: string;
  readonly text: string;
  /** Whether the text is about a server of the first name, instead of all names. */
  readonly is_example: boolean;
  readonly remedy: string;
}

/** The cause of a note after which a drain is not known to be safe. */
export const unknownNameserverCause = 'unknown-nameserver';

export interface Progress {
  readonly percent: number;
  readonly seconds: number;
  /** Follows the percentage. */
  readonly text: string;
}

/** A publisher that may have copied one of the addresses of a drain. */
export interface PublisherReport {
  readonly name: string;
  /** Whether another overwatch writes, and knows the records. */
  readonly is_standby: boolean;
  /** Set if clients use only this zone, and this overwatch alone writes it. */
  readonly is_sole_writer?: true | undefined;
  readonly cached_seconds: number;
}

/** The addresses of a host that a drain leaves out, if clients may still get them. */
export interface RestOfHost {
  readonly host: string;
  readonly addresses: string[];
  /** The arguments of the drains that cover them. */
  readonly targets: string[];
}

export interface DrainStatus {
  /** The number of selected names with a server in the scope. */
  readonly services: number;
  readonly addresses: SomeNames;
  readonly findings: Finding[];
  /** Of the move that ends last. */
  readonly moving: Progress | null;
  readonly publishing: boolean;
  readonly ttl_seconds: number;
  /** For how long from now resolvers may have an earlier answer of the selected names. */
  readonly cached_seconds: number;
  /** What else leads to the addresses of a drain. */
  readonly others: { readonly services: SomeNames; readonly records: SomeNames; readonly cached_seconds: number };
  readonly rest_of_hosts: readonly RestOfHost[];
  readonly publishers: readonly PublisherReport[];
  /** Until the first of the addresses returns, because its drain expires. */
  readonly expires_seconds: number | null;
}

const namesListedMax = 100;
const namesShownMax = 3;

export function someNames(names: Iterable<string>, max = namesListedMax): SomeNames {
  const all = [...new Set(names)].sort();
  return { count: all.length, names: all.slice(0, max) };
}

/** Of lists that mostly have the same names. */
export function union(lists: readonly SomeNames[]): SomeNames {
  const names = [...new Set(lists.flatMap((each) => each.names))].sort();
  return { count: Math.max(names.length, ...lists.map((each) => each.count)), names };
}

export function namesText({ count, names }: SomeNames): string {
  return `${names.slice(0, namesShownMax).join(', ')}${count > namesShownMax ? `, and ${count - namesShownMax} more` : ''}`;
}

export function findingText({ text, count, names, is_example: isExample }: Finding): string {
  if (!isExample) return `${text} for ${counted(count, 'name')}: ${namesText({ count, names })}`;
  return count === 1 ? text : `${text} (likewise ${namesText({ count: count - 1, names: names.slice(1) })})`;
}

/** One finding for each cause and effect. No name may have the same cause twice. */
export function mergedFindings(findings: Iterable<Finding>): Finding[] {
  const byCause = Map.groupBy(findings, (each) => `${each.cause} ${each.effect} ${each.is_example || each.text}`);
  return Array.from(byCause.values(), (same) => {
    const { names } = someNames(same.flatMap((each) => each.names));
    const first = same.find((each) => each.names[0] === names[0]) as Finding;
    return { ...first, count: same.reduce((sum, { count }) => sum + count, 0), names };
  });
}

/** Of those that end together, the one with the smallest share: names that move in one step must not hide the progress of the others. */
export function slowest(moves: readonly (Progress | null)[]): Progress | null {
  const running = moves.filter((each): each is Progress => each !== null && each.seconds > 0);
  const [last = null] = running.sort((a, b) => b.seconds - a.seconds || a.percent - b.percent);
  return last;
}

export function firstExpiry(statuses: readonly DrainStatus[]): number | null {
  const seconds = statuses.flatMap((status) => status.expires_seconds ?? []);
  return seconds.length === 0 ? null : Math.min(...seconds);
}

export function waitScopeText(scope: WaitScope): string {
  if ('region' in scope) return `region ${scope.region}`;
  if ('host' in scope) return `host ${scope.host}`;
  return 'agent' in scope ? `host ${scope.agent}` : targetText(scope.address, scope.port ?? null);
}

export function restOfHostText({ host, addresses, targets }: RestOfHost): string {
  const commands = targets.map((target) => `"${shellCommand`opengslb drain ${target} --reason TEXT --wait`}"`);
  return `clients still get ${addresses.join(', ')} of host ${host}, so run ${commands.join(' and ')}`;
}
