/**
 * The problems of a node in the form of causes, for webhooks with `problems: true`: one for each code, at its worst severity. Notices are
 * left out, and so is what the causes tell.
 */
import type { ProblemCode, Problems } from '../../projections/problems/problems.ts';
import { thisNode } from '../../projections/problems/words.ts';
import type { NotifiableCause } from './cause-changes.ts';
import { shortenedCause } from './sent-causes.ts';

export function notifiedProblems({ problems, counts }: Problems, node: string, now: number): readonly NotifiableCause[] {
  const byCode = new Map<ProblemCode, NotifiableCause>();
  for (const { code, severity, subject, title, text, since = now, cause } of problems) {
    if (severity === 'notice' || cause !== undefined || code === 'service-affected' || byCode.has(code)) continue;
    const others = counts.reduce((sum, each) => (each.code === code && each.severity !== 'notice' ? sum + each.count : sum), -1);
    const sentence = subject === thisNode ? `${node}: ${text}` : `${subject}: ${text} (at ${node})`;
    byCode.set(code, {
      key: `problem:${code}`,
      kind: 'problem',
      event: 'problem',
      subject: shortenedCause(title),
      text: others === 0 ? sentence : `${sentence}, and ${others} more`,
      level: severity === 'critical' ? 2 : 1,
      since,
    });
  }
  return [...byCode.values()];
}
