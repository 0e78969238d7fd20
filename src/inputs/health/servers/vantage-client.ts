/** Sends probes to one vantage point. Its response is limited in time and size, and validated. */
import { z } from 'zod';
import { durationText } from '../../../base/values/duration.ts';
import type { VantagePointSettings } from '../../../events/settings/vantage-points.ts';
import type { Host } from '../../../platform/host/host.ts';
import { isTimeout, type JsonResponse, requestJson } from '../../../platform/http-request.ts';
import { readClientContext } from '../../../platform/tls-files.ts';
import { publishCheckConnection } from '../connection/check-connections.ts';
import { printableReason, reasonOf } from '../failure-reasons.ts';
import { type Probe, type ProbeResult, probeConnection, probeLimits, probeResult } from '../probe.ts';

/** Time for the connection and the response, in addition to the timeout of the probes. */
const transportMsMax = 5_000;

const responseShape = z.object({
  results: z.array(probeResult),
  connections: z.array(probeConnection).optional(),
});
const errorShape = z.object({ error: z.string() });

/** Returns the results, or why there are none as a short sentence. Never rejects. `timeoutMs`: of the slowest probe. */
export async function sendProbes(
  host: Host,
  { url, token, ca_path: caPath }: VantagePointSettings,
  probes: readonly Probe[],
  timeoutMs: number,
  signal: AbortSignal,
): Promise<readonly ProbeResult[] | string> {
  const limitMs = timeoutMs + transportMsMax;
  try {
    const tls = caPath === undefined ? undefined : readClientContext(host, { caPath }, {});
    const response = await requestJson(host, new URL('/api/v1/probes', url), {
      method: 'POST',
      headers: { authorization: `Bearer ${token}` },
      body: { probes },
      // A connection of its own: an older one may be broken by the fault that made the checks fail.
      agent: false,
      ...(tls && { secureContext: tls.secureContext, ca: tls.options.ca }),
      timeoutMs: limitMs,
      bytesMax: probeLimits.bytesMax,
      signal,
    });
    return resultsIn(response, probes);
  } catch (error) {
    return isTimeout(error) ? `no response within ${durationText(limitMs)}` : reasonOf(error);
  }
}

function resultsIn({ status, bytes, json }: JsonResponse, probes: readonly Probe[]): readonly ProbeResult[] | string {
  if (bytes === undefined) return 'response too long';
  if (status !== 200) {
    const { data } = errorShape.safeParse(json());
    return printableReason(`HTTP status ${status}${data === undefined ? '' : `: ${data.error}`}`);
  }
  const { data } = responseShape.safeParse(json());
  if (data?.results.length !== probes.length) return 'the response is not that of an opengslb node';
  for (const { address, port, source_port: sourcePort } of data.connections ?? [])
    if (probes.some((probe) => probe.address === address && probe.port === port)) publishCheckConnection({ address, port, sourcePort });
  return data.results.map(({ ok, error }) => ({ ok, error: error === null ? null : printableReason(error) }));
}
