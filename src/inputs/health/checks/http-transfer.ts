/**
 * Reads the whole response for a monitor, within limits, and records its size and some of its headers. The size is that of the transferred
 * bytes. Text is decoded only as far as the conditions need it, or the result contains it. With `endsEarly`, the rest is not read.
 */
import type { IncomingHttpHeaders } from 'node:http';
import { truncateText } from '../../../platform/truncate-text.ts';
import type { Attempt } from '../attempt.ts';
import { checkLimits, type FullResult } from '../check.ts';
import type { Evaluation } from './conditions.ts';
import { readText } from './http-body.ts';
import type { HttpResponse } from './http-response.ts';

/** Ends the attempt with the response. */
export function readTransfer(attempt: Attempt, response: HttpResponse, { failure, body }: Evaluation): void {
  const included = attempt.target.monitor?.includesResponse === true ? Buffer.alloc(checkLimits.bodyBytesMax) : undefined;
  let includedBytes = 0;
  let bytes = 0;
  let endedAt: number | undefined;
  let isEvaluating = body !== undefined;
  const endsEarly = attempt.target.monitor?.endsEarly === true;
  let isTextComplete = body === undefined && (included === undefined || endsEarly);
  let isEnded = false;
  let problem: string | null = null;

  const endIfComplete = () => {
    if (endsEarly && isTextComplete) endedAt ??= attempt.elapsedUs();
    if (endedAt === undefined || !isTextComplete || isEnded) return;
    isEnded = true;
    attempt.end(failure ?? body?.finish(problem) ?? null, endedAt);
  };
  const take = (chunk: Buffer) => {
    isEvaluating &&= !isEnded && body?.take(chunk) === true;
    if (included !== undefined) includedBytes += chunk.copy(included, includedBytes);
    return isEvaluating || (!endsEarly && includedBytes < (included?.length ?? 0));
  };
  const textRead = (reason: string | null) => {
    isTextComplete = true;
    problem = reason;
    endIfComplete();
  };
  response.on('data', (chunk: Buffer) => {
    bytes += chunk.length;
  });
  // Before the next listener, so that the conditions receive the chunk that reaches the limit.
  if (!isTextComplete) readText(response, take, textRead);
  response.on('data', () => {
    if (bytes <= checkLimits.transferBytesMax || endedAt !== undefined) return;
    endedAt = attempt.elapsedUs();
    textRead(isTextComplete ? problem : `the response is longer than ${checkLimits.transferBytesMax / 1_048_576} MiB`);
  });
  response.once('end', () => {
    endedAt ??= attempt.elapsedUs();
    attempt.received();
    endIfComplete();
  });
  // Also for an attempt that fails while it reads.
  attempt.atEnd(() =>
    attempt.found({ response: describe(response, bytes, included?.subarray(0, includedBytes), attempt.target.monitor?.includesHeaders) }),
  );
  endIfComplete();
}

/** Length of a header in the result. */
const headerCharactersMax = 200;

function describe(
  { headers }: HttpResponse,
  bytes: number,
  text: Buffer | undefined,
  includesHeaders = false,
): NonNullable<FullResult['response']> {
  const header = (name: string) => {
    const value = headers[name];
    return value === undefined ? null : truncateText(String(value), headerCharactersMax);
  };
  return {
    bytes,
    contentType: header('content-type'),
    server: header('server'),
    cache: header('x-cache') ?? header('cf-cache-status'),
    ...(includesHeaders && { headers: headersWithoutSecrets(headers) }),
    ...(text !== undefined && {
      headers: Object.fromEntries(Object.entries(headers).map(([name, value]) => [name, String(value)])),
      // Without a character that is cut off.
      body: new TextDecoder().decode(text, { stream: true }),
    }),
  };
}

/** Calls `discarded` when the body was read, or is longer than anyone needs. The connection is closed then. */
export function discardBody(attempt: Attempt, response: HttpResponse, discarded: () => void): void {
  let bytes = 0;
  const end = () => {
    response.off('data', read).off('end', end).off('error', attempt.fail);
    attempt.disconnect();
    discarded();
  };
  const read = (chunk: Buffer) => {
    bytes += chunk.length;
    if (bytes > checkLimits.redirectBytesMax) end();
  };
  response.on('data', read).once('end', end);
}

const secretName = /cookie|authorization|token|secret|passw|api-?key|session/;

/** Headers of a response for results that many can read: a session cookie in them would be a login. */
function headersWithoutSecrets(headers: IncomingHttpHeaders): Record<string, string> {
  return Object.fromEntries(Object.entries(headers).map(([name, value]) => [name, secretName.test(name) ? '[redacted]' : String(value)]));
}
