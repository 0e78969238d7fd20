/** A scenario while it runs: what its steps, its people and its clients share. */
import type { IdentityProvider } from './identity-provider.ts';
import type { Installation } from './installation.ts';
import type { Judge } from './judge/judge.ts';
import type { Findings } from './judge/laws.ts';
import type { StepPeriod } from './judge/truth.ts';
import type { End } from './node-process.ts';
import type { OutsideNames } from './outside-names.ts';
import type { Parties } from './parties.ts';
import type { Scenario, Step } from './scenario.ts';
import type { AccessLogs } from './visits/access-logs.ts';
import type { SimulatedProcess } from './world/process.ts';
import type { Endpoint, ServiceEndpoint } from './world/servers.ts';
import type { World } from './world/world.ts';

export interface Stage extends Installation {
  readonly world: World;
  readonly scenario: Scenario;
  readonly parties: Parties;
  readonly endpoints: readonly ServiceEndpoint[];
  /** The server that the seed has selected for steps that name none. */
  readonly any: Endpoint | undefined;
  readonly arePeers: boolean;
  /** Of the webhooks. */
  readonly receiver: SimulatedProcess;
  readonly accessLogs: AccessLogs;
  readonly outsideNames: OutsideNames;
  /** The steps that have begun, in that order. */
  readonly periods: StepPeriod[];
  /** The steps whose effect lasts at present. */
  readonly running: Map<Step, End>;
  readonly findings: Findings;
  /** Adds a line to the timeline. */
  readonly note: (text: string) => void;
  /** Whether the time of the scenario has ended. Then no node is started, and no person begins anything. */
  readonly isOver: () => boolean;
}

/** The judge gets its truth from the stage, so it comes later. */
export interface JudgedStage extends Stage {
  readonly judge: Judge;
  /** Undefined: no step has a JWT. */
  readonly issuer: IdentityProvider | undefined;
}
