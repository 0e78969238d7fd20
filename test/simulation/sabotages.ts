/** Ways to break a running overwatch on purpose, and the test that the judge notices them. */
import assert from 'node:assert/strict';
import { runCommandLine } from '../../src/cli/command-line.ts';
import type { GuaranteeId } from '../../src/simulation/judge/laws.ts';
import type { ScenarioOverwatch } from '../../src/simulation/scenario-overwatch.ts';
import { type SimulationOptions, simulate } from '../../src/simulation/simulation.ts';

export type Sabotage = (overwatch: ScenarioOverwatch) => void;

function changeDns({ machine }: ScenarioOverwatch, change: (responses: readonly Buffer[], question: string) => readonly Buffer[]): void {
  const real = machine.dns();
  const probe = { version: real.version, ask: (packet, ...rest) => change(real.ask(packet, ...rest), packet.toString('hex')) };
  Object.assign(machine, { dns: () => probe });
}

/** From then on, each question gets the responses that it got first. */
export const freeze: Sabotage = (overwatch) => {
  const first = new Map<string, readonly Buffer[]>();
  changeDns(overwatch, (responses, question) => first.getOrInsert(question, responses));
};

export const withRcode =
  (rcode: number): Sabotage =>
  (overwatch) =>
    changeDns(overwatch, () => [Buffer.from([0, 1, 0x84, rcode, 0, 0, 0, 0, 0, 0, 0, 0])]);

export const withOneAddress: Sabotage = (overwatch) => changeDns(overwatch, (responses) => responses.slice(0, 1));

/** The address 10.0.0.1 becomes 10.0.0.2, under the old signature. */
export const withForgedAddress: Sabotage = (overwatch) =>
  changeDns(overwatch, (responses) =>
    responses.map((each) => Buffer.from(each.toString('hex').replace('00040a000001', '00040a000002'), 'hex')),
  );

export const withCommand =
  (change: (args: readonly string[]) => readonly string[]): Sabotage =>
  ({ machine }) => {
    const { spawn } = machine;
    Object.assign(machine, { spawn: (args) => spawn(change(args)) });
  };

export const withoutWebhooks: Sabotage = ({ state }) => Object.assign(state().configuration.configuration, { webhooks: [] });

/** The product keeps all laws in the trial. With the sabotage of its first overwatch at that second, it violates the guarantees. */
export async function assertNoticed(
  trial: Pick<SimulationOptions, 'scenario' | 'configuration'>,
  guarantees: readonly GuaranteeId[],
  atSeconds: number,
  sabotage: Sabotage,
): Promise<void> {
  const options = { ...trial, seed: 1, commandLine: runCommandLine };
  assert.deepEqual((await simulate(options)).violations, []);
  const { violations, from } = await simulate({ ...options, onSecond: (ms, [first]) => ms === 1_000 * atSeconds && sabotage(first) });
  const violated = violations.flatMap(({ guarantee, at }) => (at >= from + 1_000 * atSeconds ? guarantee : []));
  for (const guarantee of guarantees) assert(violated.includes(guarantee), `${guarantee} is not among ${JSON.stringify(violations)}`);
}
