/** Sums up the last lines of an access log, so that `join` can show what an agent will understand. The result has no data of a client. */
import type { Files } from '../../platform/host/files.ts';
import { createLineSplitter, openToRead, statRegular } from './follow-file.ts';
import { type LogProblem, logProblems, unreadable } from './log-problems.ts';
import { hasCheckAgent } from './own-checks.ts';
import { isServerError, type LogFormat, parseLine } from './parse-line.ts';
import { createProxySigns } from './proxy-signs.ts';

export interface LogInspection {
  /** The format of the last request. Undefined: no line was understood. */
  readonly format: LogFormat | undefined;
  readonly lines: number;
  /** The lines with a request, including those of our own checks. */
  readonly understood: number;
  /** The errors and the networks of clients. */
  readonly errors: number;
  readonly networks: number;
  readonly hasHostNames: boolean;
  readonly isProxied: boolean;
  /** Undefined: nothing is wrong, or the file is empty. */
  readonly problem: LogProblem | undefined;
}

const tailBytes = 1024 * 1024;
const linesMax = 1_000;

/** Never rejects: a file that cannot be read has no lines, and a problem with the state `unreadable`. */
export async function inspectAccessLog(files: Files, path: string): Promise<LogInspection> {
  try {
    return inspectLines(await lastLines(files, path));
  } catch (error) {
    return { ...inspectLines([]), problem: unreadable(error) };
  }
}

async function lastLines(files: Files, path: string): Promise<readonly string[]> {
  const from = Math.max(0, (await statRegular(files, path)).size - tailBytes);
  const handle = await openToRead(files, path);
  try {
    const { buffer, bytesRead } = await handle.read(Buffer.alloc(tailBytes), 0, tailBytes, from);
    const lines = createLineSplitter(from > 0)(buffer.toString('latin1', 0, bytesRead));
    return lines.filter((line) => line !== '').slice(-linesMax);
  } finally {
    await handle.close();
  }
}

function inspectLines(lines: readonly string[]): LogInspection {
  const parsed = lines.map((line) => parseLine(line));
  const isForgeable = parsed.at(-1) === 'forgeable';
  const requests = isForgeable ? [] : parsed.filter((line) => typeof line === 'object');
  const ofClients = requests.filter((request) => !hasCheckAgent(request));
  const signs = createProxySigns();
  // Without times, the requests must not seem to have come at once.
  for (const [index, request] of ofClients.entries()) signs.add(request, request.at ?? index * 1_000);
  const isUnknown = parsed.filter((line) => line === 'unknown').length > requests.length;
  const { forgeable, unknown, proxy } = logProblems;
  return {
    format: requests.at(-1)?.format,
    lines: lines.length,
    understood: requests.length,
    errors: ofClients.filter(({ status }) => isServerError(status)).length,
    networks: new Set(ofClients.map(({ network }) => network)).size,
    hasHostNames: requests.at(-1)?.host !== undefined,
    isProxied: signs.isProxy(),
    problem: (isForgeable && forgeable) || (isUnknown && unknown) || (signs.isProxy() && proxy) || undefined,
  };
}
