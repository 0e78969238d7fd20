/** What a test observes of a simulation besides the violations. The judge knows no timer, so the tests assert the documented times themselves. */
import assert from 'node:assert/strict';
import { shownAnswerText } from '../../src/cli/terminal/answer-text.ts';
import { problemsIn, type ShownProblem } from '../../src/simulation/judge/lights.ts';
import { anyClient, createAsker, type Responses } from '../../src/simulation/judge/responses.ts';
import { commandResult } from '../../src/simulation/people/people.ts';
import type { ScenarioOverwatch } from '../../src/simulation/scenario-overwatch.ts';
import type { SimulationReport } from '../../src/simulation/simulation.ts';

interface Move {
  /** Since the beginning of the scenario. */
  readonly seconds: number;
  readonly overwatch: string;
  readonly service: string;
  readonly to: string;
}

/** The changes of answers after the first ones. */
export const movesIn = ({ timeline, from }: SimulationReport): readonly Move[] =>
  timeline.flatMap((entry) =>
    'step' in entry || entry.from === null
      ? []
      : { seconds: (entry.at - from) / 1_000, overwatch: entry.overwatch, service: entry.service, to: shownAnswerText(entry.to) },
  );

/** Fails unless each of the overwatches has removed the address from its answer by that second of the scenario. */
export function assertLeaves(report: SimulationReport, address: string, bySeconds: number, overwatches = ['ow-1', 'ow-2']): void {
  const moves = movesIn(report);
  for (const name of overwatches) {
    const left = moves.find(({ overwatch, to }) => overwatch === name && !to.split(' ').includes(address));
    assert(left !== undefined && left.seconds <= bySeconds, `${name} must remove ${address} by ${bySeconds} s: ${JSON.stringify(moves)}`);
  }
}

/** The DNS responses to a query for the IPv4 addresses of the name. Undefined: the overwatch does not serve DNS. */
export function responsesOf({ machine }: ScenarioOverwatch, name: string, client = anyClient): Responses | undefined {
  const probe = machine.dns();
  return probe && createAsker(() => {})(probe)(name, 'A', client, 32);
}

export interface StatusWatch {
  onSecond(afterMs: number, overwatches: readonly ScenarioOverwatch[]): void;
  /** Of all outputs of this overwatch, or of all overwatches. Fails if a command has printed no status. */
  problems(overwatch?: string): readonly ShownProblem[];
}

/** Runs `opengslb status` on each overwatch at these seconds of the scenario. */
export function watchStatus(seconds: readonly number[]): StatusWatch {
  const outputs: { readonly overwatch: string; problems?: readonly ShownProblem[] | undefined }[] = [];
  return {
    onSecond(afterMs, overwatches) {
      for (const { name, machine } of seconds.includes(afterMs / 1_000) ? overwatches : []) {
        const output: (typeof outputs)[number] = { overwatch: name };
        outputs.push(output);
        void commandResult(machine, ['status', '--json']).then(({ stdout }) => (output.problems = problemsIn(stdout)));
      }
    },
    problems(name) {
      const own = outputs.filter(({ overwatch }) => overwatch === (name ?? overwatch));
      assert(own.length >= seconds.length, 'status has run at each of the seconds');
      return own.flatMap(({ overwatch, problems }) => problems ?? assert.fail(`${overwatch} has printed no status`));
    },
  };
}

/** From the first second to below the last one. */
export const secondsBetween = (first: number, last: number, every: number): readonly number[] =>
  Array.from({ length: Math.ceil((last - first) / every) }, (_, index) => first + index * every);
