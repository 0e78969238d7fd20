/** Sends probes to one vantage point. Its response is limited in time and size, and validated. */
import { once } from 'node:events';
import { type IncomingMessage, request as requestHttp } from 'node:http';
import { request as requestHttps } from 'node:https';
import { z } from 'zod';
import type { VantagePointSettings } from '../../../events/settings/vantage-points.ts';
import { durationText } from '../../../events/values/duration.ts';
import { printable, reasonOf } from '../../../health/failure-reasons.ts';
import { type Probe, type ProbeResult, probeLimits, probeResult } from '../../../health/probe.ts';
import { parseJson } from '../../../platform/parse-json.ts';
import { readLimited } from '../../../platform/read-limited.ts';
import { createClientContext } from '../../../platform/tls-files.ts';

/** Time for the connection and the response, in addition to the timeout of the probes. */
const transportMsMax = 5_000;

const responseShape = z.object({ results: z.array(probeResult) });
const errorShape = z.object({ error: z.string() });

/** Returns the results, or why there are none as a short sentence. Never rejects. `timeoutMs`: of the slowest probe. */
export async function sendProbes(
  settings: VantagePointSettings,
  probes: readonly Probe[],
  timeoutMs: number,
  stopSignal: AbortSignal,
): Promise<readonly ProbeResult[] | string> {
  const limitMs = timeoutMs + transportMsMax;
  const timeout = AbortSignal.timeout(limitMs);
  try {
    const response = await exchange(settings, JSON.stringify({ probes }), AbortSignal.any([timeout, stopSignal]));
    const body = await readLimited(response, probeLimits.bytesMax);
    return resultsIn(response.statusCode ?? 0, body?.toString(), probes.length);
  } catch (error) {
    return timeout.aborted ? `no response within ${durationText(limitMs)}` : reasonOf(error);
  }
}

async function exchange(
  { url, token, ca_path: caPath }: VantagePointSettings,
  body: string,
  signal: AbortSignal,
): Promise<IncomingMessage> {
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json', 'content-length': Buffer.byteLength(body) };
  // A connection of its own: an older one may be broken by the fault that made the checks fail.
  const options = { method: 'POST', headers, agent: false, signal } as const;
  const target = new URL('/api/v1/probes', url);
  const secureContext = caPath === undefined ? {} : { secureContext: createClientContext({ caPath }) };
  const sent = target.protocol === 'https:' ? requestHttps(target, { ...options, ...secureContext }) : requestHttp(target, options);
  sent.end(body);
  const [response] = (await once(sent, 'response')) as [IncomingMessage];
  return response;
}

function resultsIn(status: number, text: string | undefined, expected: number): readonly ProbeResult[] | string {
  if (text === undefined) return 'response too long';
  const body = parseJson(text);
  if (status !== 200) {
    const { data } = errorShape.safeParse(body);
    return printable(`HTTP status ${status}${data === undefined ? '' : `: ${data.error}`}`);
  }
  const { data } = responseShape.safeParse(body);
  if (data?.results.length !== expected) return 'the response is not that of an opengslb node';
  return data.results.map(({ ok, error }) => ({ ok, error: error === null ? null : printable(error) }));
}
