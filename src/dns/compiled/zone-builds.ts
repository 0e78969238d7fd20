/**
 * The contents that are served, and those of newer zones while they are built. Readers get all changes of a build in one publication.
 *
 * | a build is running | the newer zones need      | then                                                           |
 * |--------------------|---------------------------|----------------------------------------------------------------|
 * | no                 | a few names               | they are compiled at once, into the served table               |
 * | no                 | more                      | a build begins, in slices, in another table                    |
 * | yes                | no more than it may add   | they join it                                                   |
 * | yes                | more                      | they wait for its end, so that every build ends                |
 */
import assert from 'node:assert/strict';
import type { Steps } from '../../base/steps.ts';
import type { ServiceAnswer } from '../../projections/answers/answers.ts';
import type { AnswerSource } from '../authority/records-at.ts';
import type { Name } from '../protocol/names.ts';
import { loadBalancedName, type ZoneSet } from '../zones/zone.ts';
import type { AnswerTable } from './answer-table.ts';
import { createTableContents, type TableContents, type TableContentsOptions } from './contents/table-contents.ts';
import { type ZoneView, zoneViews } from './contents/zone-views.ts';
import type { Publications } from './publications.ts';

export type BuildResult = 'answered' | 'cancelled';

/** Runs the steps. Returns a function that cancels the remaining ones. */
export type StepRunner = (steps: Steps<void>, onDone: () => void) => () => void;

/** `position`: the log position of the zones, if known; it must not decrease. The keys of the zones are read again. */
export interface ZoneReplacement {
  replaceZones(zones: ZoneSet, at: number, position?: number): void;
  /**
   * The same, in slices of a few milliseconds, while the previous zones are still served. Changes in the meantime are published to
   * both. Resolves to `answered` when these zones, or newer ones, are served, and to `cancelled` if the writer stops before.
   * `first` runs before, in the same slices, unless newer zones come: it publishes the answers of new names.
   */
  replaceZonesInBackground(zones: ZoneSet, at: number, position?: number, first?: Steps<void>): Promise<BuildResult>;
  /** Cancels a pending build. */
  stop(): void;
}

export interface ZoneBuilds extends ZoneReplacement {
  /** Builds and publishes the zones that the source has at the start. */
  buildFirst(): void;
  served(): TableContents;
  /** The name of a service that only zones have which are not served yet. */
  upcomingName(service: string): Name | undefined;
  /** Stores the answer of such a service. */
  keep(answer: ServiceAnswer): void;
  /** The contents that each change has to reach. */
  allContents(): readonly TableContents[];
  /** The source with the newest zones. */
  latest(): AnswerSource;
}

export interface ZoneBuildsOptions {
  readonly contentsOptions: TableContentsOptions;
  readonly publications: Publications;
  readonly runInBackground: StepRunner;
  /** The most names that are compiled into the served table, without a pause. */
  readonly namesAtOnceMax: number;
  /** Called for each service that the new zones lack, with its last answer, before they are served. */
  readonly onRemoved: (service: string, answer: ServiceAnswer | undefined) => void;
}

/** Zones as of a time and log position, and the callers that wait for them. */
interface Version {
  readonly view: ZoneView;
  readonly at: number;
  readonly position: number;
  readonly callers: readonly ((result: BuildResult) => void)[];
}

interface Request extends Version {
  readonly first: Steps<void> | undefined;
  stage: 'new' | 'begun' | 'waiting';
}

interface Build extends Version {
  readonly contents: TableContents;
  readonly removedServices: readonly string[];
  /** The names that newer zones may still add. */
  readonly allowance: number;
}

export function createZoneBuilds(source: AnswerTable, options: ZoneBuildsOptions): ZoneBuilds {
  const { contentsOptions, publications, runInBackground, namesAtOnceMax, onRemoved } = options;
  const kept = new Map<string, ServiceAnswer>();
  const viewOf = zoneViews(source, kept);
  let served = createTableContents(viewOf(source.zones), contentsOptions);
  let pending: Build | undefined;
  /** Zones that no contents have yet: at most those whose `first` has begun, and the newest. */
  const requests: Request[] = [];
  let running: { cancel(): void } | undefined;

  const upcoming = (): readonly Version[] => (pending === undefined ? requests : [pending, ...requests]);

  function upcomingName(service: string): Name | undefined {
    for (const { view } of upcoming()) {
      const location = loadBalancedName(view.zones, service);
      if (location !== undefined) return location.name;
    }
    return undefined;
  }

  function request(zones: ZoneSet, at: number, position: number, callers: Version['callers'], first?: Steps<void>): void {
    publications.checkOrder(position);
    const replaced = requests.at(-1)?.stage === 'begun' ? undefined : requests.pop();
    requests.push({
      view: viewOf(zones),
      at,
      position,
      callers: [...(replaced?.callers ?? []), ...callers],
      first,
      stage: 'new',
    });
    assert(requests.length <= 2, 'I9: only the zones that have begun and the newest ones wait');
  }

  function takeUp(next: Request): void {
    assert(next === requests[0], 'I6: zones are built in the order of their requests');
    const difference = (pending?.contents ?? served).differenceTo(next.view);
    const { cost, removedServices } = difference;
    if (pending !== undefined && cost > pending.allowance) {
      const newer = requests[1];
      next.stage = 'waiting';
      if (newer !== undefined) requests.splice(0, 2, { ...newer, callers: [...next.callers, ...newer.callers] });
      return;
    }
    requests.shift();
    if (pending !== undefined) {
      const { contents, callers, allowance } = pending;
      contents.change(difference);
      const removed = [...pending.removedServices, ...removedServices];
      pending = { ...next, contents, callers: [...callers, ...next.callers], removedServices: removed, allowance: allowance - cost };
    } else if (cost > namesAtOnceMax) {
      pending = { ...next, contents: served.successor(difference), removedServices, allowance: cost };
    } else {
      served.change(difference);
      while (served.buildNext());
      finish({ ...next, contents: served, removedServices, allowance: 0 });
    }
  }

  /** The build is complete: switches readers to it. */
  function finish({ view, contents, removedServices, at, position, callers }: Build): void {
    assert(pending === undefined || pending.contents === contents, 'I6: no zones overtake a pending build');
    const moved = Array.from(new Set([...removedServices, ...kept.keys()]), (service) => [service, view.answerOf(service)] as const);
    source.replaceZones(view.zones, removedServices);
    kept.clear();
    pending = undefined;
    served = contents;
    for (const [service, answer] of moved) {
      if (loadBalancedName(view.zones, service) !== undefined) source.publish(answer === undefined ? [] : [answer]);
      else if (answer !== undefined && upcomingName(service) !== undefined) kept.set(service, answer);
      else onRemoved(service, answer);
    }
    activate(at, position);
    for (const settle of callers) settle('answered');
  }

  function activate(at: number, position: number): void {
    const last = publications.last();
    publications.requireActivation();
    publications.finish(served, Math.max(at, last.at), Math.max(position, last.position));
  }

  /** Advances the oldest request and the pending build, so that neither starves the other. Returns whether work is left. */
  function step(): boolean {
    const [next] = requests;
    if (next !== undefined && (next.stage !== 'waiting' || pending === undefined)) {
      next.stage = 'begun';
      if (next.first?.next().done !== false) takeUp(next);
    }
    if (pending !== undefined && !pending.contents.buildNext()) finish(pending);
    return upcoming().length > 0;
  }

  function* steps(): Steps<void> {
    while (step()) yield;
  }

  function runSoon(): void {
    if (running !== undefined) return;
    const run = { cancel: () => {} };
    running = run;
    run.cancel = runInBackground(steps(), () => (running = undefined));
  }

  return {
    buildFirst() {
      while (served.buildNext());
      activate(0, 0);
    },
    served: () => served,
    upcomingName,
    keep: (answer) => void kept.set(answer.service, answer),
    allContents: () => (pending === undefined ? [served] : [served, pending.contents]),
    latest: () => (requests.at(-1) ?? pending)?.view ?? source,
    replaceZones(zones, at, position = publications.last().position) {
      request(zones, at, position, []);
      while (step());
    },
    replaceZonesInBackground: (zones, at, position = publications.last().position, first = undefined) =>
      new Promise((resolve) => {
        request(zones, at, position, [resolve], first);
        runSoon();
      }),
    stop() {
      running?.cancel();
      for (const { callers } of upcoming()) for (const settle of callers) settle('cancelled');
      [running, pending] = [undefined, undefined];
      requests.length = 0;
    },
  };
}
