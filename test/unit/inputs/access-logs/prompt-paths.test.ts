import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type LoggedRequest, outcomeOf, parseLine } from '../../../../src/inputs/access-logs/parse-line.ts';
import { createPromptPaths } from '../../../../src/inputs/access-logs/prompt-paths.ts';
import { logLines } from '../../../support/log-lines.ts';

const prompt = logLines.caddy({ durationMs: 20.5 });
const slow = logLines.caddy({ durationMs: 6_000.5 });
const givenUp = logLines.caddy({ status: 0, durationMs: 10_000.5 });
const short = slow.replace('"size":512', '"size":6');
const aborted = short.replace('6.0005', '0').replace('"Server"', '"Content-Length":["512"],"Server"');
const emptyInTraefik = logLines.traefik({ durationMs: 10_000 }).replace('"DownstreamContentSize":512', '"DownstreamContentSize":0');
const times = (count: number, ...lines: string[]) => Array.from({ length: count }, () => lines).flat();
const others = (from: number) => Array.from({ length: 900 }, (_, index) => logLines.caddy({ host: `${from + index}.example.com` }));

/** The path gets one request a second. */
for (const [what, earlier, last, outcome] of [
  ['a wait after one slow response', [...times(20, prompt), slow], givenUp, 'given-up'],
  ['a wait after a slow start', [slow, ...times(20, prompt)], givenUp, 'given-up'],
  ['a wait after a minute of overload', [...times(20, prompt), ...times(60, slow)], givenUp, 'given-up'],
  ['a wait after an overload that has ended', [...times(200, slow), ...times(20, prompt)], givenUp, 'given-up'],
  ['a wait on a page among many paths', [prompt, ...others(0), prompt, ...others(1_000)], givenUp, 'given-up'],
  ['a wait on a poll that is often prompt', times(5, ...times(19, prompt), slow), givenUp, 'other'],
  ['a wait on a poll that has been busy', [...times(20, prompt), ...times(61, slow, prompt)], givenUp, 'other'],
  ['a slow page', times(20, prompt), slow, 'success'],
  ['a slow part of a page', times(20, prompt), short, 'given-up'],
  ['the same after five minutes of them', [...times(20, prompt), ...times(300, short)], short, 'given-up'],
  ['a header without a body in Traefik', times(20, prompt), emptyInTraefik, 'given-up'],
  ['the timeout of a poll', times(19, prompt), short, 'success'],
  ['the timeout of a poll that has been busy', [...times(20, prompt), ...times(62, short, prompt)], short, 'success'],
  ['an aborted page', [prompt], aborted, 'given-up'],
  ['an aborted poll', [slow], aborted, 'success'],
] as const)
  test(`${what} has the outcome ${outcome}`, () => {
    const judgeWait = createPromptPaths();
    const outcomes = [...earlier, last].map((line, second) => outcomeOf(judgeWait(parseLine(line) as LoggedRequest, second * 1_000)));
    assert.equal(outcomes.at(-1), outcome);
  });
