/**
 * Publishes the zones together with the records of ACME challenges. Large zones take long to build; meanwhile the previous zones are
 * served, and changes are published to both.
 */
import type { Steps } from '../../base/steps.ts';
import type { ServiceAnswer } from '../../projections/answers/answers.ts';
import type { Challenge } from '../../projections/intent/challenges.ts';
import type { State } from '../../projections/state.ts';
import type { TableWriter } from '../compiled/table-writer.ts';
import type { BuildResult } from '../compiled/zone-builds.ts';
import { type ChallengedZones, withChallenges } from '../zones/challenge-records.ts';
import type { ZoneSet } from '../zones/zone.ts';

export interface ZonePublisher {
  /** `zones`: those that the table has at the start. */
  begin(zones: ZoneSet): void;
  /** Starts a build of other zones. `first` runs before it, in the same slices. */
  publishZones(table: TableWriter, zones: ZoneSet, first: Steps<void>): void;
  setChallenges(challenges: readonly Challenge[]): void;
  /** Starts a build if the challenges changed. They wait for a running one: if each restarted it, a series of orders would keep it from ending. */
  publishChallenges(table: TableWriter): void;
  /** Resolves when DNS answers with the current challenges; to false if it stops before. */
  challengesServed(): Promise<boolean>;
  /** Adds a copy of a wildcard's answer for each name that a challenge hides from the wildcard. */
  withCopies(answers: Iterable<ServiceAnswer>): Iterable<ServiceAnswer>;
  /** Whether the latest zones and challenges are served. */
  isCurrent(): boolean;
  stop(): void;
}

/** `onChallengesWaiting` is called when a build ends, and the challenges have changed since its start. */
export function createZonePublisher(state: Pick<State, 'at' | 'position'>, onChallengesWaiting: () => void): ZonePublisher {
  /** The zones without challenges. */
  let baseZones: ZoneSet | undefined;
  let challenges: readonly Challenge[] = [];
  let challengesChanged = false;
  let copies: ChallengedZones['copies'] = new Map();
  let runningBuilds = 0;
  let lastBuild: Promise<BuildResult> = Promise.resolve('answered');
  /** Called when the next build starts. */
  const waitingForBuild: (() => void)[] = [];
  let isStopped = false;

  function build(table: TableWriter, start: (zones: ZoneSet) => Promise<BuildResult>): void {
    const built = withChallenges(baseZones ?? table.zones, challenges);
    challengesChanged = false;
    copies = built.copies;
    runningBuilds += 1;
    lastBuild = start(built.zones);
    for (const started of waitingForBuild.splice(0)) started();
    void Promise.resolve(lastBuild).finally(() => {
      runningBuilds -= 1;
      if (challengesChanged) onChallengesWaiting();
    });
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
      build(table, (challenged) => table.replaceZonesInBackground(challenged, state.at, state.position, first));
    },
    setChallenges(current) {
      challenges = current;
      challengesChanged = true;
    },
    publishChallenges(table) {
      if (!challengesChanged || runningBuilds > 0) return;
      build(table, (challenged) => table.changeNamesInBackground(challenged, state.at, state.position));
    },
    async challengesServed() {
      if (challengesChanged && !isStopped) await new Promise<void>((resolve) => waitingForBuild.push(resolve));
      return (await lastBuild) === 'answered' && !isStopped;
    },
    *withCopies(answers) {
      for (const answer of answers) {
        yield answer;
        for (const service of copies.get(answer.service) ?? []) yield { ...answer, service };
      }
    },
    isCurrent: () => !challengesChanged && runningBuilds === 0,
    stop() {
      isStopped = true;
      for (const started of waitingForBuild.splice(0)) started();
    },
  };
}
