/** Whether the loss of any one region would be survived. */
import type { Readable } from 'node:stream';
import { identityOf, isPeerRead } from '../../../api/http/authentication.ts';
import { ApiError } from '../../../api/http/errors.ts';
import type { Rows, WithRows } from '../../../api/http/long-lists.ts';
import type { Api } from '../../../api/http/server.ts';
import { inOrder, readMomentUpToNow } from '../../../api/moment-parameter.ts';
import { compactRowsMax, getReadiness, type ReadinessAnswer, type RegionLossAnswer } from '../../../api/operations/readiness.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import type { Turns } from '../../../api/stream/time-slices.ts';
import { memoize } from '../../../base/memoize.ts';
import { type Assessor, defaultPeriodMs } from '../../../engine/readiness-assessor.ts';
import { timeOf } from '../../../history/moments/find-position.ts';
import { servedDoubt } from '../../../projections/provider/served-doubt.ts';
import type { ServedZone } from '../../../projections/provider/served-zone.ts';
import type { Readiness, RegionLoss } from '../../../projections/readiness/readiness.ts';
import { type RegionLoad, remainingRegions } from '../../../projections/readiness/region-loads.ts';

const listedMax = 100;
/** A response with more rows is sent while it is written. The rows of 4,000 regions would fill 1.6 GB. */
const rowsInMemoryMax = 40_000;
/** A peer takes 64 MiB at most, and a row has 90 bytes at least. */
const rowsForPeerMax = 750_000;

export function readinessRoute(api: Api, context: RouteContext, assessor: Assessor, served: () => ServedZone | undefined): void {
  const { engine, log, scans, generatedAt } = context;
  serve(api, getReadiness, async (request, reply): Promise<WithRows<ReadinessAnswer> | Readable> => {
    const { query } = request;
    const { region, ignore = [], ignore_single_region: ignoreSingleRegion } = query;
    const { regions, domains } = engine.state.configuration ?? {};
    if (region !== undefined && !regions?.has(region))
      throw new ApiError('request-invalid', `there is no region ${region}`, 'see `opengslb regions list`');
    const missing = ignore.find((service) => !domains?.has(service));
    if (missing !== undefined) throw new ApiError('request-invalid', `there is no name ${missing} to ignore`, 'correct or remove the name');
    const to = await timeOf(log, readMomentUpToNow(query.to ?? 'now', context, 'end'));
    const from = query.from === undefined ? to - defaultPeriodMs : await timeOf(log, readMomentUpToNow(query.from, context));
    inOrder({ at: from }, { at: to });

    const closed = new AbortController();
    reply.raw.once('close', () => closed.abort());
    const demand = await assessor.busiestDemand(from, to);
    const readiness = await assessor.assess(demand, { region, ignore: new Set(ignore), ignoreSingleRegion }, closed.signal);
    if (readiness === undefined) throw new ApiError('request-invalid', 'the connection was closed', 'repeat the request');
    const { result, summary, source, queries, assumptions, unknowns, losses } = readiness;
    const found = servedDoubt(served());
    const doubt = found && { ...found, text: `${found.text.replace(/^t/, 'T')}.` };
    const judgement: Omit<ReadinessAnswer, 'losses'> = {
      result: doubt !== undefined && result === 'ready' ? 'unknown' : result,
      summary: doubt === undefined ? summary : `${result === 'not_ready' ? summary : 'Not everything could be judged.'} ${doubt.text}`,
      demand:
        demand === undefined || source === 'weights'
          ? null
          : {
              from: demand.from,
              to: demand.to,
              source,
              queries,
              overwatches: { included: [...demand.overwatches.included], missing: [...demand.overwatches.missing] },
            },
      assumptions: [...assumptions],
      unknowns: [...(doubt ? [doubt] : []), ...unknowns],
      generated_at: generatedAt(),
    };
    const rows = losses.length * readiness.regions.length;
    if (query.compact || rows <= rowsInMemoryMax) return { ...judgement, losses: lossRows(readiness, query.compact) };
    if (rows > rowsForPeerMax && isPeerRead(request))
      throw new ApiError('request-invalid', 'the response is too large for a peer', 'add compact=true');
    const text = await scans.stream(identityOf(request), request.socket, (pause) => textOf(judgement, readiness, pause));
    void reply.type('application/json; charset=utf-8');
    return text;
  });
}

function* lossRows({ regions, losses }: Readiness, isCompact: boolean): Rows<RegionLossAnswer> {
  const changeOf = ({ share, shareBefore }: RegionLoad) => Math.abs(share - shareBefore);
  const worstFirst = (a: RegionLoad, b: RegionLoad) => Number(b.overloaded) - Number(a.overloaded) || changeOf(b) - changeOf(a);
  const isCut = isCompact && regions.length - 1 > compactRowsMax;
  for (const loss of losses) {
    const rows = isCut ? loss.changed.toSorted(worstFirst).slice(0, compactRowsMax) : remainingRegions(regions, loss);
    yield { ...encodeLoss(loss), regions: rows.map(encodeRow) };
  }
}

/** One loss at a time. Most rows are the same for all losses, and are encoded once. */
async function* textOf(judgement: object, { regions, losses }: Readiness, pause: Turns['pause']): AsyncGenerator<string> {
  const unclosed = (fields: object) => JSON.stringify(fields).slice(0, -1);
  const rowText = memoize((row: RegionLoad) => JSON.stringify(encodeRow(row)));
  yield `${unclosed(judgement)},"losses":[`;
  for (const [index, loss] of losses.entries()) {
    await pause();
    yield `${index === 0 ? '' : ','}${unclosed(encodeLoss(loss))},"regions":[${remainingRegions(regions, loss).map(rowText).join()}]}`;
  }
  yield ']}';
}

function encodeRow({ region, shareBefore, share, load, capacity, overloaded }: RegionLoad): RegionLossAnswer['regions'][number] {
  const shares = { share_before: rounded(shareBefore), share: rounded(share) };
  return { region, ...shares, load: rounded(load), capacity: capacity && rounded(capacity), overloaded };
}

function encodeLoss(loss: RegionLoss): Omit<RegionLossAnswer, 'regions'> {
  const { region, result, summary, present, withoutAddress, stranded } = loss;
  const listed = (names: readonly string[]) => ({ count: names.length, names: names.slice(0, listedMax) });
  const namesWith = (holds: (each: (typeof withoutAddress)[number]) => boolean) =>
    listed(withoutAddress.filter(holds).map(({ service }) => service));
  return {
    region,
    result,
    summary,
    share_before: rounded(present.share),
    full_load: rounded(loss.fullLoad),
    capacity: present.capacity && rounded(present.capacity),
    share_unserved: rounded(loss.shareUnserved),
    without_address: namesWith(() => true),
    dead_addresses: namesWith(({ failure }) => failure === 'dead'),
    only_drained: namesWith(({ failure }) => failure === 'drained'),
    single_region: namesWith(({ hasOneRegion }) => hasOneRegion),
    without_allowed_region: { count: stranded.length, clients: stranded.slice(0, listedMax) },
    ignored: listed(loss.ignored),
    move_seconds: loss.moveSeconds ?? null,
  };
}

const rounded = (number: number): number => Math.round(10_000 * number) / 10_000;
