/** The problems of a node as JSON, for the API and for a recorded log in the dashboard. */

import { z } from 'zod';
import { formatTime } from '../../base/format-time.ts';
import { exact } from '../../base/values/response-marks.ts';
import { isoTime } from '../../base/values/scalars.ts';
import { severities } from '../../projections/problems/severities.ts';
import type { Problem, Problems } from '../../projections/situation/problem-list.ts';
import { detailedCauseSchema, encodeDetailedCause } from './cause-shapes.ts';
import { headlineEffect, redundancyIn, worstFirst } from './reading-order.ts';

/** Not an enum: a newer node may have more. */
const code = z.string().describe('Such as `peer-unreachable`; see docs/problems.md.');
const severity = exact(z.enum(severities));

const problemSchema = z.strictObject({
  code,
  severity,
  clients: z.enum(['harmed', 'moved', 'unprotected', 'unaffected']).describe('What it means for clients; see docs/problems.md.'),
  subject: z.string().describe('A name, a peer or another part; `this node` for the node itself.'),
  since: isoTime.nullable().describe('When it began; null: not known.'),
  title: z.string().describe('A headline.'),
  effect: z.string().optional().describe('Whole sentences about what visitors get.'),
  text: z.string().describe('One sentence about the subject.'),
  remedy: z.string(),
  command: z.string().optional().describe('Solves it, or shows more about it.'),
  runbook: z.string().describe('A page of the manual, such as `docs/runbooks/peer-unreachable.md`.'),
  redundant: z.literal(true).optional().describe('Set if other problems of the list, or a drain, say the same.'),
  cause: detailedCauseSchema.optional().describe('Set if the problem is a cause.'),
  service: z
    .strictObject({
      causes: z.array(z.string()).describe('Keys of its causes.'),
      only_drained: z.boolean().describe('Whether it only repeats the drain or return of a region.'),
      has_solution: z.boolean().describe('Whether `command` solves it, instead of explaining it.'),
    })
    .optional()
    .describe('Set if the problem is that of the answers of a name.'),
});
export type ListedProblem = z.output<typeof problemSchema>;

export const problemListSchema = z.strictObject({
  problems: z.array(problemSchema).describe('The worst first; at most `limit` for each code and severity.'),
  counts: z.array(z.strictObject({ code, severity, count: z.int().positive() })).describe('Of all problems, listed or not.'),
  unlisted: z
    .strictObject({ critical: z.int(), warning: z.int(), notice: z.int() })
    .optional()
    .describe('The problems beyond `limit`, without the names of causes and drains.'),
  headline_effect: z.string().optional().describe('Sentences that follow the title of the first problem, unless that is a notice.'),
  services: z.int().nonnegative().describe('Number of all names.'),
  visitors: z.string().optional().describe('Sentences about the worst effect on visitors. Set while some get errors, or that is unknown.'),
  failed_services: z.int().optional().describe('Number of names with the effect `harmed`. Omitted if 0.'),
  unknown_services: z.int().optional().describe('Number of names with the effect `unknown`. Omitted if 0.'),
  records_unknown: z.literal(true).optional().describe('The zone at its provider has not been read, so it is unknown which names work.'),
});
export type ProblemList = z.output<typeof problemListSchema>;

export function encodeProblems({ problems, counts, services, unusual, visitors }: Problems): ProblemList {
  const [failed, unknown] = (['harmed', 'unknown'] as const).map((wanted) => unusual.filter(({ effect }) => effect === wanted).length);
  const ordered = problems.toSorted(worstFirst);
  const [first] = ordered;
  const isRedundant = redundancyIn(problems);
  const unlisted = { critical: 0, warning: 0, notice: 0 };
  const hasEntry = ({ code }: Pick<Problem, 'code'>) => code !== 'service-affected' && code !== 'service-drained';
  for (const { severity, count } of counts.filter(hasEntry)) unlisted[severity] += count;
  for (const { severity } of problems.filter(hasEntry)) unlisted[severity] -= 1;
  const runbooks = new Map(problems.map(({ cause, runbook }) => [cause?.key, runbook]));
  // An affected name that still has a healthy server needs the runbook of its cause.
  const runbookOf = ({ code, severity, service, runbook }: Problem) =>
    (code === 'service-affected' && severity !== 'critical' && runbooks.get(service?.causes[0] ?? '')) || runbook;
  return {
    problems: ordered.map((each) => ({ ...encodeProblem(each), runbook: runbookOf(each), ...(isRedundant(each) && { redundant: true }) })),
    counts: [...counts],
    unlisted,
    ...(first !== undefined && first.severity !== 'notice' && { headline_effect: headlineEffect(first, visitors) }),
    services,
    ...(visitors !== undefined && { visitors }),
    ...(failed ? { failed_services: failed } : {}),
    ...(unknown ? { unknown_services: unknown } : {}),
  };
}

function encodeProblem({ since, cause, details, service, ...problem }: Problem): ListedProblem {
  const { code, severity, clients, subject, title, effect, text, remedy, command, runbook } = problem;
  return {
    code,
    severity,
    clients,
    subject,
    since: since === undefined ? null : formatTime(since),
    title,
    effect,
    text,
    remedy,
    ...(command !== undefined && { command }),
    runbook,
    ...(cause && details && { cause: encodeDetailedCause(cause, details) }),
    ...(service !== undefined && {
      service: { causes: [...service.causes], only_drained: service.isOnlyDrained, has_solution: service.hasSolution },
    }),
  };
}
