/**
 * Tells a page that hangs from a long poll, which visitors give up all the time. The paths stay in the memory of the agent. The first row
 * that applies decides:
 *
 *     the responses of a path                                            it is
 *     have never been slow, or the last twenty were prompt               a page
 *     had twenty prompt ones in a row, and turned slow only lately       a page: a cold cache or an overload must not hide a hang
 *     anything else, or it has had none                                  a long poll
 */
import { type LoggedRequest, outcomeOf } from './parse-line.ts';

const pathsMax = 1_000;
const pathCharactersMax = 200;
const longWaitMs = 5_000;
const promptInARow = 20;
const slowPageMs = 2 * 60_000;

interface Path {
  isPage: boolean;
  /** The prompt responses since the last slow one. */
  prompt: number;
  /** A slow response from this time on makes the path a long poll. Undefined: the next slow response sets the time. */
  pollFrom: number | undefined;
  /** The moving average of the sizes of prompt responses. */
  usualBytes: number;
  /** Whether the last response seemed truncated. If whole responses follow such ones again and again, they are the timeouts of a poll. */
  wasTruncated: boolean;
}

const unproven = { isPage: true, prompt: 0, pollFrom: Number.NEGATIVE_INFINITY, wasTruncated: false };

/** The function returns the request as it counts: a wait is no sign of a fault on a long poll, and a page may lack most of its body. */
export function createPromptPaths(): (request: LoggedRequest, atMs: number) => LoggedRequest {
  const paths = new Map<string, Path>();

  function learn(key: string, { durationMs = 0, bytes }: LoggedRequest, atMs: number): void {
    const path = paths.get(key) ?? { ...unproven, usualBytes: bytes ?? 0 };
    // The path that has had no response for the longest time leaves first.
    paths.delete(key);
    paths.set(key, path);
    if (paths.size > pathsMax) paths.delete(paths.keys().next().value as string);
    if (durationMs >= longWaitMs || path.wasTruncated) {
      path.wasTruncated = false;
      path.prompt = 0;
      path.pollFrom ??= atMs + slowPageMs;
      path.isPage &&= atMs < path.pollFrom;
      return;
    }
    path.prompt += 1;
    if (bytes !== undefined) path.usualBytes += (bytes - path.usualBytes) / promptInARow;
    if (path.prompt < promptInARow) return;
    path.isPage = true;
    path.pollFrom = undefined;
  }

  return (request, atMs) => {
    if (request.durationMs === undefined && request.body === 'whole') return request;
    const key = keyOf(request);
    const path = paths.get(key);
    if (path !== undefined && isTruncated(request, path)) {
      path.wasTruncated = true;
      return { ...request, body: 'stalled' };
    }
    const outcome = outcomeOf(request);
    if (outcome === 'success') learn(key, request, atMs);
    // An agent that has started while all pages hang knows no path.
    const isPage = path?.isPage ?? paths.size === 0;
    return outcome === 'given-up' && !isPage ? { ...request, durationMs: undefined, body: 'whole' } : request;
  };
}

/** Paths that differ only in their query or in a number, such as an identifier, are one page. */
function keyOf({ host, path }: LoggedRequest): string {
  const segments = path.slice(0, pathCharactersMax).replace(/\?.*/s, '').split('/');
  return [host, ...segments.map((segment) => (/\d/.test(segment) ? '0' : segment))].join('/');
}

/** A long poll also ends with a short response, so only a path with twenty prompt responses in a row is judged by its size. */
function isTruncated({ body, durationMs = 0, bytes = 0 }: LoggedRequest, { isPage, pollFrom, usualBytes }: Path): boolean {
  return body === 'uncertain' && isPage && pollFrom !== unproven.pollFrom && durationMs >= longWaitMs && bytes <= usualBytes / 2;
}
