/** Decides whether a cell is bad, and whether it fails the test. Each finding is a sentence that says what to do. */
import { type Figures, recordCommand } from './record.ts';

export interface Outcome extends Figures {
  /** The event and the set-up, such as `redirect init`. */
  readonly name: string;
  readonly isHarmless: boolean;
}

/** Clients may lose this much more than with plain failover. */
const marginSeconds = 5;
/** The tolerance allows for changes that only shift the times of checks or queries. */
const toleranceSeconds = { lost: 1, message: 2 } as const;
const toleranceShare = 0.05;

export const isBad = ({ isHarmless, lost, plain }: Outcome): boolean => lost > (isHarmless ? 0 : plain + marginSeconds);

const timelineHint = (name: string): string => `See "npm run test:events -- ${name} --timeline"`;

/**
 *     the figure, compared with its record        the finding
 *     higher by more than the tolerance           worse
 *     lower by more than twice the tolerance      better: the record would hide a later loss
 *     any other                                   none
 */
function changeOf(figure: 'lost' | 'message', now: number, recorded: number): 'worse' | 'better' | undefined {
  const tolerance = Math.max(toleranceSeconds[figure], toleranceShare * recorded);
  if (now > recorded + tolerance) return 'worse';
  return now < recorded - 2 * tolerance ? 'better' : undefined;
}

/** A message that is new or missing is worse, because only a person can tell whether the chat should get it. */
function messageChangeOf(now: number | null, recorded: number | null): 'worse' | 'better' | undefined {
  if (now === null || recorded === null) return now === recorded ? undefined : 'worse';
  return changeOf('message', now, recorded);
}

const delayText = (seconds: number | null): string => (seconds === null ? 'no message' : `a message after ${seconds} s`);

export function recordFindings({ name, lost, message }: Outcome, recorded: Figures | undefined): readonly string[] {
  if (recorded === undefined) return [`${name} has no record: run "${recordCommand}"`];
  const remedies = {
    worse: `Correct the rule, or record it and say why in the commit. ${timelineHint(name)}`,
    better: `Keep the gain: run "${recordCommand}"`,
  };
  const changes = [
    [changeOf('lost', lost, recorded.lost), `clients lose ${lost} s, and the record is ${recorded.lost} s`],
    [
      messageChangeOf(message, recorded.message),
      `the webhook gets ${delayText(message)}, and the record has ${delayText(recorded.message)}`,
    ],
  ] as const;
  return changes.flatMap(([change, text]) => (change === undefined ? [] : `${name}: ${text}. ${remedies[change]}`));
}

export function listFindings(outcome: Outcome, listed: readonly string[]): readonly string[] {
  const { name, lost, plain, isHarmless } = outcome;
  if (isBad(outcome) === listed.includes(name)) return [];
  if (!isBad(outcome)) return [`${name} is no longer bad: run "${recordCommand}"`];
  const reason = isHarmless ? 'although no server fails for them' : `and ${plain} s with plain failover`;
  return [`${name} is bad: clients lose ${lost} s, ${reason}. ${timelineHint(name)}`];
}

/** The list that `--record` writes. */
export function nextList(outcomes: readonly Outcome[], listed: readonly string[]): readonly string[] {
  return outcomes.filter((outcome) => isBad(outcome) && listed.includes(outcome.name)).map(({ name }) => name);
}
