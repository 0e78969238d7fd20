/** Publishes the zones together with the records of ACME challenges. While a large difference is built, the previous zones are served. */

import type { Steps } from '../../base/steps.ts';
import type { ServiceAnswer } from '../../projections/answers/answers.ts';
import type { Challenge } from '../../projections/intent/challenges.ts';
import type { State } from '../../projections/state.ts';
import type { TableWriter } from '../compiled/table-writer.ts';
import type { BuildResult } from '../compiled/zone-builds.ts';
import { withChallenges } from '../zones/challenge-records.ts';
import type { ZonesWithCopies } from '../zones/host-records.ts';
import type { ZoneSet } from '../zones/zone.ts';

export interface ZonePublisher {
  /** `zones`: those that the table has at the start. */
  begin(zones: ZoneSet): void;
  /** `first` runs before the zones are compiled, in the same slices. */
  publishZones(table: TableWriter, zones: ZoneSet, first: Steps<void>): void;
  setChallenges(challenges: readonly Challenge[]): void;
  /** The same if the challenges changed. */
  publishChallenges(table: TableWriter, first: Steps<void>): void;
  challenges(): readonly Challenge[];
  /** Resolves when DNS answers with the current challenges; to false if it stops before. */
  challengesServed(): Promise<boolean>;
  /** Adds a copy of a wildcard's answer for each name that a challenge hides from the wildcard. */
  withCopies(answers: Iterable<ServiceAnswer>): Iterable<ServiceAnswer>;
  /** Adds the names of those copies. */
  withCopiedNames(names: readonly string[]): readonly string[];
  /** Whether the latest zones and challenges are served. */
  isCurrent(): boolean;
  stop(): void;
}

export function createZonePublisher(state: Pick<State, 'at' | 'position'>): ZonePublisher {
  /** The zones without challenges. */
  let baseZones: ZoneSet | undefined;
  let challenges: readonly Challenge[] = [];
  let challengesChanged = false;
  let copies: ZonesWithCopies['copies'] = new Map();
  let runningBuilds = 0;
  let lastBuild: Promise<BuildResult> = Promise.resolve('answered');
  /** Called when the next build starts. */
  const waitingForBuild: (() => void)[] = [];
  let isStopped = false;

  function build(table: TableWriter, first: Steps<void>): void {
    const built = withChallenges(baseZones ?? table.zones, challenges);
    challengesChanged = false;
    copies = built.copies;
    runningBuilds += 1;
    lastBuild = table.replaceZonesInBackground(built.zones, state.at, state.position, withCopiesAfter(table, first));
    for (const started of waitingForBuild.splice(0)) started();
    void lastBuild.finally(() => (runningBuilds -= 1));
  }

  function* withCopiesAfter(table: TableWriter, first: Steps<void>): Steps<void> {
    yield* first;
    for (const [wildcard, services] of copies) {
      const answer = table.answerOf(wildcard);
      if (answer === undefined) continue;
      const copied = services.map((service) => ({ ...answer, service }));
      table.publish(copied, state.at, state.position);
    }
  }

  return {
    begin(zones) {
      baseZones = zones;
    },
    publishZones(table, zones, first) {
      baseZones = zones;
      build(table, first);
    },
    setChallenges(current) {
      challenges = current;
      challengesChanged = true;
    },
    publishChallenges(table, first) {
      if (challengesChanged) build(table, first);
    },
    challenges: () => challenges,
    async challengesServed() {
      if (challengesChanged && !isStopped) await new Promise<void>((resolve) => waitingForBuild.push(resolve));
      return (await lastBuild) === 'answered' && !isStopped;
    },
    withCopies: (answers) => withCopiedAnswers(answers, copies),
    withCopiedNames: (names) => (copies.size === 0 ? names : names.flatMap((name) => [name, ...(copies.get(name) ?? [])])),
    isCurrent: () => !challengesChanged && runningBuilds === 0,
    stop() {
      isStopped = true;
      for (const started of waitingForBuild.splice(0)) started();
    },
  };
}

export function* withCopiedAnswers(answers: Iterable<ServiceAnswer>, copies: ZonesWithCopies['copies']): Generator<ServiceAnswer> {
  for (const answer of answers) {
    yield answer;
    for (const service of copies.get(answer.service) ?? []) yield { ...answer, service };
  }
}
