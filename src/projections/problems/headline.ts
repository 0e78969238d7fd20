/** What the first line of `status` and the banner of the dashboard say about a problem. Clients load this file without the projections. */

import { type Impact, type Severity, severities } from './severities.ts';
import { sentencesOf } from './words.ts';

interface ListedCause {
  readonly kind: string;
  readonly text: string;
  readonly explains?: readonly string[] | undefined;
  readonly counts?: { readonly no_healthy_server: number };
}

/** A problem as the API lists it. */
interface Listed {
  readonly code: string;
  readonly severity: Severity;
  readonly title: string;
  readonly clients?: Impact | undefined;
  readonly since?: string | null | undefined;
  readonly cause?: ListedCause | undefined;
}

/** Each speaks only of its own problem, because another one may harm visitors at the same time. */
const clientsTexts: Readonly<Record<Impact, string>> = {
  harmed: 'Some visitors get errors or delays.',
  moved: 'Visitors are served by other servers than usual.',
  unprotected: 'This does not affect visitors yet, but the next failure may.',
  unaffected: 'This does not affect visitors.',
};

/** Without checks, or in a freeze, it is unknown whether visitors are harmed. */
export const uncheckedEffect = 'visitors may be sent to dead servers';

/** The title has no full stop, and the effect has whole sentences. */
export function headlineOf({ code, title, clients, cause }: Omit<Listed, 'severity'>): { title: string; effect: string } {
  if (code === 'names-unchecked' || code === 'health-frozen') return { title, effect: `Meanwhile, ${uncheckedEffect}.` };
  return cause === undefined ? { title, effect: (clients && clientsTexts[clients]) ?? '' } : sentencesOf(cause.text);
}

/** A headline must not reassure while the effect of a name is worse than its own problem. `visitors`: as the list of problems has it. */
export function effectBeside(
  { code, clients, cause }: Omit<Listed, 'title' | 'severity'>,
  own: string,
  visitors: string | undefined,
): string {
  if (visitors === undefined || clients === 'harmed' || code === 'names-unchecked') return own;
  return cause === undefined ? visitors : `${visitors} ${own}`;
}

export function worstFirst(a: Omit<Listed, 'title'>, b: Omit<Listed, 'title'>): number {
  return severities.indexOf(a.severity) - severities.indexOf(b.severity) || placeOf(a) - placeOf(b) || byLostNames(a, b);
}

/** Of causes that leave equally many names without a server, the later one took the last, where the visitors still are. */
function byLostNames(a: Omit<Listed, 'title'>, b: Omit<Listed, 'title'>): number {
  const [ofA, ofB] = [a.cause?.counts?.no_healthy_server ?? 0, b.cause?.counts?.no_healthy_server ?? 0];
  if (ofA !== ofB || ofA === 0 || a.since === b.since) return ofB - ofA;
  return (a.since ?? '') < (b.since ?? '') ? 1 : -1;
}

/** Among equals, a problem of the view of this overwatch comes first, because it may explain the others. Harm to clients follows. */
function placeOf({ code, cause, clients }: Omit<Listed, 'title'>): number {
  if (cause?.kind === 'view') return 0;
  if (code === 'node-cut-off' || code === 'names-unchecked') return 1;
  // A server counts as flapping for minutes after its last failure, which must not hide a present one.
  if (code === 'server-flapping') return 5;
  if (code === 'checks-late') return 6;
  return (clients === 'harmed' ? 2 : 4) + Number(cause === undefined);
}

/** Returns whether a problem is part of one of the causes, and so has no entry of its own. */
export function explainedBy(causes: readonly (Pick<ListedCause, 'explains'> | undefined)[]) {
  const parts = new Set(causes.flatMap((cause) => cause?.explains ?? []));
  return ({ code, subject }: { readonly code?: string | undefined; readonly subject: string }) => parts.has(`${code}:${subject}`);
}
