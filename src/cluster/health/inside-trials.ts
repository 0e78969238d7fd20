/**
 * Lets the overwatch on the host of a server take part in a trial, if its reports would count afterwards (`inside-reports.ts`). A check
 * that fails here and passes there has passed. A peer checks only its own addresses, and takes no setting that names a file or a proxy.
 */
import { z } from 'zod';
import { address } from '../../base/values/addresses.ts';
import { port, serviceName } from '../../base/values/scalars.ts';
import type { NewCheck } from '../../commands/trial/new-checks.ts';
import type { TryChecks } from '../../engine/tried-commands.ts';
import { healthCheck } from '../../events/settings/health-check.ts';
import { domainCheckOf } from '../../projections/health/check-settings.ts';
import { takesInsideReport, untimedResult } from '../../projections/health/inside-reports.ts';
import type { Server } from '../../projections/servers/registry.ts';
import { type State, stateWith } from '../../projections/state.ts';
import { askEach, type Peer } from '../peers/operation.ts';
import type { PeerView } from '../peers/peer-links.ts';
import type { InsideParts } from './inside-reports.ts';

/** A trial takes up to 5.4 s, and the command line waits for 10 s. */
const limits = { requestMsMax: 7_000, checksMax: 1_000 } as const;

const plainSettings = ['type', 'host', 'path', 'method', 'headers', 'interval', 'timeout', 'verify_tls', 'server_name'] as const;
const conditions = ['expected_status', 'expected_body', 'expected_json', 'conditions'] as const;
const takenSettings: ReadonlySet<string> = new Set([...plainSettings, ...conditions]);
const isTaken = (check: object): boolean =>
  Object.keys(check).every((name) => takenSettings.has(name) || /_(threshold|interval)$/.test(name));

const server = z.object({ service: serviceName, address, port, region: z.string(), healthCheck: healthCheck.refine(isTaken) });
const insideTrial = {
  path: '/v1/inside-trial',
  request: z.object({ checks: z.array(z.object({ request: z.string(), server })).max(limits.checksMax) }),
  response: z.object({ passed: z.array(z.string()) }),
  requestBytesMax: 4_096 * limits.checksMax,
  responseBytesMax: 512 * limits.checksMax,
};

interface TrialParts extends InsideParts {
  readonly hostOf: (peer: Peer) => readonly string[];
}

/** Call it before the port of peers opens. */
export function withInsideTrials(
  tryHere: TryChecks,
  { engine: { state }, channel, exchange, ownAddresses, hostOf }: TrialParts,
): TryChecks {
  channel.serve(insideTrial, async ({ checks }) => {
    if (state.configuration === undefined) return { passed: [] };
    const sample = checks
      .filter(({ server }) => ownAddresses().has(server.address))
      .map(({ request, server }): NewCheck => ({ request, group: '', before: 'new', server: { ...server, source: 'api' } as Server }));
    // The request has the new settings of each name, which replace the present ones.
    const results = await tryHere({ ...state.configuration, domains: new Map() }, sample, new AbortController().signal);
    return { passed: [...results].flatMap(([request, error]) => (error === null ? request : [])) };
  });

  async function passedOn(
    { peer, name }: PeerView,
    after: State,
    sample: readonly NewCheck[],
  ): Promise<readonly (readonly [string, string])[]> {
    const addresses = new Set(hostOf(peer).filter((each) => !ownAddresses().has(each)));
    const checks = sample.flatMap(({ request, server }) => {
      const { service, address, port, region, host } = server;
      const check = { ...domainCheckOf(after.configuration, service), ...(host !== undefined && { host }), ...server.healthCheck };
      const isAsked = addresses.has(address) && takesInsideReport(after, server) && isTaken(check);
      return isAsked ? { request, server: { service, address, port, region, healthCheck: check } } : [];
    });
    const { passed } = checks.length === 0 ? { passed: [] } : await peer.request(insideTrial, { checks }, limits.requestMsMax);
    const passing = new Set(passed);
    return checks.flatMap(({ request }) => (passing.has(request) ? [[request, name] as const] : []));
  }

  return async (configuration, sample, signal, measured) => {
    const after = stateWith(state, { configuration });
    const ofPeers = askEach(exchange.views(), (view) => passedOn(view, after, sample));
    const results = new Map(await tryHere(configuration, sample, signal, measured));
    if (signal.aborted || [...results.values()].every((error) => error === null)) return results;
    for (const [request, insidePeer] of await ofPeers) {
      const error = results.get(request);
      if (typeof error !== 'string') continue;
      results.set(request, null);
      measured?.set(request, { ...(measured.get(request) ?? untimedResult(error.slice(0, 200))), insidePeer });
    }
    return results;
  };
}
