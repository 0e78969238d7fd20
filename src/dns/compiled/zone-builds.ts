/**
 * The contents that are served, and those of newer zones while they are built. A complete build replaces the served contents in one
 * publication; a newer build cancels a pending one, and takes over its answers and its callers.
 */
import { runSteps, type Steps } from '../../base/steps.ts';
import type { ServiceAnswer } from '../../projections/answers/answers.ts';
import type { AnswerSource } from '../authority/records-at.ts';
import type { ZoneSet } from '../zones/zone.ts';
import type { AnswerTable } from './answer-table.ts';
import { createTableContents, type TableContents, type TableContentsOptions } from './contents/table-contents.ts';
import { type PendingZones, preparePendingZones, withFixedKeyState } from './pending-zones.ts';
import type { Publications } from './publications.ts';

export type BuildResult = 'answered' | 'cancelled';

/** Runs the steps. Returns a function that cancels the remaining ones. */
export type StepRunner = (steps: Steps<void>, onDone: () => void) => () => void;

/** `position`: the log position of the zones, if known; it must not decrease. */
export interface ZoneReplacement {
  replaceZones(zones: ZoneSet, at: number, position?: number): void;
  /**
   * The same, in slices of a few milliseconds, while the previous zones are still served. Changes in the meantime are published to
   * both. Resolves to `answered` when these zones, or newer ones, are served, and to `cancelled` if the writer stops before.
   * `first` runs before the build, in the same slices: it publishes the answers of new names.
   */
  replaceZonesInBackground(zones: ZoneSet, at: number, position?: number, first?: Steps<void>): Promise<BuildResult>;
  /** The same for zones that differ from the current ones by some added and removed nodes, and have the same objects for all others. Much faster. */
  changeNamesInBackground(zones: ZoneSet, at: number, position?: number): Promise<BuildResult>;
  /** Cancels a pending build. */
  stop(): void;
}

export interface ZoneBuilds extends ZoneReplacement {
  /** Builds and publishes the zones that the source has at the start. */
  buildFirst(): void;
  served(): TableContents;
  /** The zones that are being built to replace the served ones. */
  pending(): Pick<PendingZones, 'view' | 'kept'> | undefined;
  /** The contents that each change has to reach. */
  allContents(): readonly TableContents[];
  /** The newest source: of the pending zones, or the current one. */
  latest(): AnswerSource;
}

export interface ZoneBuildsOptions {
  readonly contentsOptions: TableContentsOptions;
  readonly publications: Publications;
  readonly runInBackground: StepRunner;
  /** Called for each service that the new zones lack, with its last answer, before they are served. */
  readonly onRemoved: (service: string, answer: ServiceAnswer | undefined) => void;
}

/** Pending zones, as of a time and log position. */
interface PendingBuild extends PendingZones {
  readonly at: number;
  readonly position: number;
  /** Cancels the build. */
  cancel: () => void;
}

export function createZoneBuilds(source: AnswerTable, options: ZoneBuildsOptions): ZoneBuilds {
  const { contentsOptions, publications, runInBackground, onRemoved } = options;
  let served = createTableContents(withFixedKeyState(source), contentsOptions);
  let pending: PendingBuild | undefined;
  /** Callers that wait for the new zones to be served. */
  const waiting: ((result: BuildResult) => void)[] = [];

  /** Starts a build of these zones and cancels a pending one. */
  function begin(zones: ZoneSet, at: number, position = publications.last().position, previous?: TableContents): PendingBuild {
    publications.checkOrder(position);
    pending?.cancel();
    const prepared = preparePendingZones(zones, source, pending?.kept ?? new Map(), contentsOptions, previous);
    pending = { ...prepared, at, position, cancel: () => {} };
    return pending;
  }

  /** The build is complete: switches readers to it. */
  function finish(build: PendingBuild): void {
    const removed = build.gone.map((service) => ({ service, answer: source.answerOf(service) }));
    source.replaceZones(build.view.zones);
    source.publish(build.kept.values());
    build.kept.clear();
    pending = undefined;
    served = build.contents;
    for (const { service, answer } of removed) onRemoved(service, answer);
    activate(build.at, build.position);
    for (const settle of waiting.splice(0)) settle('answered');
  }

  function activate(at: number, position: number): void {
    const last = publications.last();
    publications.requireActivation();
    publications.finish(served, Math.max(at, last.at), Math.max(position, last.position));
  }

  function runBuild(build: PendingBuild, first = inSequence()): Promise<BuildResult> {
    return new Promise((resolve) => {
      waiting.push(resolve);
      build.cancel = runInBackground(inSequence(first, build.steps), () => finish(build));
    });
  }

  return {
    buildFirst() {
      runSteps(served.build());
      activate(0, 0);
    },
    served: () => served,
    pending: () => pending,
    allContents: () => (pending === undefined ? [served] : [served, pending.contents]),
    latest: () => pending?.view ?? source,
    replaceZones(zones, at, position) {
      const build = begin(zones, at, position);
      runSteps(build.steps);
      finish(build);
    },
    replaceZonesInBackground: async (zones, at, position, first) => runBuild(begin(zones, at, position), first),
    // A pending build has changes that the served contents lack, such as new keys.
    changeNamesInBackground: async (zones, at, position) =>
      runBuild(begin(zones, at, position, pending === undefined ? served : undefined)),
    stop() {
      pending?.cancel();
      pending = undefined;
      for (const settle of waiting.splice(0)) settle('cancelled');
    },
  };
}

function* inSequence(...all: readonly Steps<void>[]): Steps<void> {
  for (const steps of all) yield* steps;
}
