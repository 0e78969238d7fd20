/** The problems of a node: reads the facts of its features, and judges them with its state (`projections/situation`). */

import { clockOffsetSeconds } from '../../../platform/clock.ts';
import { runInSlices } from '../../../platform/run-in-slices.ts';
import { createKeptViews, type KeptViews } from '../../../projections/kept-views.ts';
import type { DiskFacts, Facts } from '../../../projections/problems/facts.ts';
import { rankingOf } from '../../../projections/problems/rankings.ts';
import type { Causes } from '../../../projections/situation/causes.ts';
import { type Problems, problemsOf } from '../../../projections/situation/problem-list.ts';
import { type Situation, situationOf } from '../../../projections/situation/situation.ts';
import { followCertificates } from '../../certificate-files.ts';
import { diskFactsOf } from '../../disk-facts.ts';
import { type FactSources, readFacts } from '../../fact-sources.ts';
import type { Node } from '../../node.ts';
import { problemMetrics } from './metrics.ts';

type OwnFact =
  'node' | keyof DiskFacts | 'logReach' | 'isReloadRejected' | 'keptAtStart' | 'needRestart' | 'clockOffsetSeconds' | 'certificates';

/** An overwatch has every fact, so one without a source does not compile. */
export type OverwatchFacts = FactSources<Exclude<keyof Facts, OwnFact | 'faults'>>;
export type MonitorFacts = FactSources<'unready' | 'delays' | 'webhooks' | 'leases'>;

export interface NodeProblems {
  /** `limit`: for each code and severity. */
  list(limit: number): Promise<Problems>;
  situation(): Promise<Situation>;
}

/** `ofServices`: omitted on a monitor node, which has none. */
export function setupProblems(
  node: Pick<Node, 'host' | 'folder' | 'engine' | 'world' | 'logLimits' | 'needRestart' | 'logger' | 'onReload' | 'metrics'> &
    Partial<Pick<Node, 'configuration' | 'keptAtStart'>>,
  facts: OverwatchFacts | (MonitorFacts & FactSources<'exports'>),
  ofServices?: { readonly views: KeptViews; readonly causes: () => Promise<Causes> },
): NodeProblems {
  const { engine, world } = node;
  const { views = createKeptViews(engine.state), causes } = ofServices ?? {};
  let isReloadRejected = false;
  node.onReload((applied) => {
    isReloadRejected = !applied;
  });
  const own: FactSources<OwnFact> = {
    node: () => world.log.node,
    isLogWritable: () => diskFactsOf(node).isLogWritable,
    hungFolder: () => diskFactsOf(node).hungFolder,
    isLogBufferFull: () => diskFactsOf(node).isLogBufferFull,
    async logReach() {
      const { position, at } = world.log.oldest;
      if (position === 1) return null;
      // A failing disk is a problem of its own.
      return { bytes: await world.log.size().catch(() => 0), bytesMax: node.logLimits().max_bytes, ms: world.clock.now() - at };
    },
    isReloadRejected: () => isReloadRejected,
    keptAtStart: () => node.keptAtStart?.() ?? null,
    needRestart: node.needRestart,
    clockOffsetSeconds: () => clockOffsetSeconds(world.clock),
    certificates: followCertificates(node),
  };
  let loggedParts = new Set<string>();
  async function readInputs() {
    const known = await readFacts({ ...own, ...facts });
    const faults = [...known.faults];
    // `problemsOf` reports a ranking that throws.
    await runInSlices(node.host.time, views.complete(rankingOf)).catch(() => undefined);
    // Causes last: if they are older than the rankings, they leave services unexplained.
    const current = await causes?.().catch((error: unknown) => void faults.push({ part: 'results of peers', error }));
    return [
      { ...known, faults },
      { views, causes: current },
    ] as const;
  }
  async function situation(): Promise<Situation> {
    const [known, kept] = await readInputs();
    return logged(await runInSlices(node.host.time, situationOf(engine.state, known, kept)));
  }
  async function list(limit: number): Promise<Problems> {
    const [known, kept] = await readInputs();
    return logged(await runInSlices(node.host.time, problemsOf(engine.state, known, limit, kept)));
  }
  function logged<T extends Pick<Situation, 'faults'>>(result: T): T {
    for (const { part, error } of result.faults)
      if (!loggedParts.has(part)) node.logger.error({ err: error, part }, 'problems are incomplete');
    loggedParts = new Set(result.faults.map(({ part }) => part));
    return result;
  }
  node.metrics((exposition) => problemMetrics(exposition, () => list(0)));
  return { situation, list };
}
