/** What people see: the problems that `opengslb status` shows, and the messages that a webhook receives. */
import { z } from 'zod';
import type { GuaranteeId, Results } from './laws.ts';
import type { Rest } from './rest.ts';
import type { Truth } from './truth.ts';

const problem = z.object({ code: z.string(), severity: z.string(), subject: z.string(), text: z.string(), command: z.string().nullish() });
export type ShownProblem = z.output<typeof problem>;

/** Undefined: the output is no status. */
export function problemsIn(stdout: string): readonly ShownProblem[] | undefined {
  return stdout.startsWith('{') ? z.object({ problems: z.array(problem) }).safeParse(JSON.parse(stdout)).data?.problems : undefined;
}

const message = z.object({
  overwatch: z.string(),
  causes: z.array(z.object({ key: z.string(), status: z.string(), severity: z.string(), text: z.string(), names: z.array(z.string()) })),
  effects: z.array(z.object({ name: z.string(), effect: z.string() })).default([]),
});
export type Message = z.output<typeof message>;

export const messageIn = (body: string): Message => message.parse(JSON.parse(body));

export const isCritical = ({ severity }: { readonly severity: string }): boolean => severity === 'critical';

/** Judges the last output of `status` on the overwatch. `breachIn` returns what is wrong. */
export type CheckStatus = (
  overwatch: string,
  results: Results,
  guarantee: GuaranteeId,
  breachIn: (problems: readonly ShownProblem[]) => string | undefined | false,
) => void;

/** The command costs as much as several simulated seconds. */
const askedEveryMs = 20_000;

/** The command runs only while a rule needs its output, and an output from before the present rest does not count. */
export function watchStatus(truth: Truth, rest: Rest): CheckStatus {
  const askedAt = new Map<string, number>();
  const outputs = new Map<
    string,
    { readonly at: number; readonly problems: readonly ShownProblem[] | undefined; readonly error: string }
  >();

  async function ask(overwatch: string): Promise<void> {
    const at = truth.now();
    askedAt.set(overwatch, at);
    const { stdout, stderr } = await truth.status(overwatch);
    outputs.set(overwatch, { at, problems: problemsIn(stdout), error: stderr.trim() });
  }

  return (overwatch, results, guarantee, breachIn) => {
    if ((askedAt.get(overwatch) ?? -Infinity) < Math.max(rest.since(), truth.now() - askedEveryMs)) void ask(overwatch);
    const output = outputs.get(overwatch);
    if (output === undefined || output.at < rest.since()) return results.check(guarantee, 'status does not respond');
    results.check(guarantee, output.problems === undefined ? `status fails: ${output.error}` : breachIn(output.problems));
  };
}
