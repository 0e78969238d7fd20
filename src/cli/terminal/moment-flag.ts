/** Moments in the arguments of commands. They are sent on in canonical spellings. */
import { InvalidArgumentError } from 'commander';
import { formatTime } from '../../base/format-time.ts';
import type { MomentProblem } from '../../history/moments/calendar-time.ts';
import { canonicalMoment, type Edge, fixedMoment, parseTime, restorePlus } from '../../history/moments/parse-moment.ts';
import type { Time } from '../../platform/host/time.ts';
import { CommandFailure, exitCodes } from './failure.ts';

/** Checks a moment and returns it unchanged: what "now" is depends on the node or recording. */
export function momentArgument(text: string): string {
  const moment = fixedMoment(text);
  if (moment === undefined || !('problem' in moment)) return text;
  throw new InvalidArgumentError(`${moment.problem.replace(/^./, (first) => first.toUpperCase())}.`);
}

export function acceptedMoment<T>(text: string, read: T | MomentProblem): T {
  if (!(read instanceof Object && 'problem' in read)) return read;
  throw new CommandFailure(`cannot read the moment ${text}: ${read.problem}`, exitCodes.usage, 'correct the moment');
}

/** A moment as it is sent to a node. */
export function nodeMoment<T extends string | undefined>(time: Time, text: T, edge: Edge = 'start'): string | T {
  return text === undefined ? text : acceptedMoment<string>(text, canonicalMoment(text, time.wall(), edge));
}

/** A time by the clock of this machine, in RFC 3339. */
export function canonicalTime(time: Time, text: string, edge?: Edge): string {
  return formatTime(acceptedMoment(text, parseTime(text, time.wall(), edge)).at);
}

/** `from` and `to` of a database URL in RFC 3339. A year or a month is its first day. */
export function withCanonicalTimes(time: Time, url: string): string {
  return url.replace(/(?<=[?&])(from|to)=[^&]*/g, (pair, name: string) => {
    const value = new URLSearchParams(pair).get(name) ?? '';
    const text = /^\d{4}(-\d\d)?$/.test(value) ? `${value}-01-01`.slice(0, 10) : restorePlus(value);
    return `${name}=${canonicalTime(time, text, name === 'to' ? 'end' : 'start')}`;
  });
}
