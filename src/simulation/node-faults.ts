/** The faults of nodes in a scenario. They may overlap: a node starts again when its last one ends. */
import { describeError } from '../base/program-error.ts';
import { latencyLimits } from '../projections/clients/latencies.ts';
import type { Installation } from './installation.ts';
import type { Judge } from './judge/judge.ts';
import type { Findings } from './judge/laws.ts';
import { edit } from './judge/subjects.ts';
import type { End, Ending, ScenarioNode } from './node-process.ts';
import type { Scenario } from './scenario.ts';
import type { World } from './world/world.ts';

export interface NodeFaults {
  nodeOf(name: string): ScenarioNode;
  end(name: string, how: Ending): End;
  loseLog(overwatch: string): End;
  join(overwatch: string): undefined;
  stepClock(node: string, byMs: number): End;
  /** No node is started any more. */
  finish(): void;
}

export interface NodeFaultsOptions extends Installation {
  readonly world: World;
  readonly scenario: Scenario;
  readonly judge: Judge;
  readonly findings: Findings;
  readonly arePeers: boolean;
}

/** As `RestartSec=` of the units. */
const restartDelayMs = 2_000;

export function createNodeFaults(options: NodeFaultsOptions): NodeFaults {
  const { world, scenario, overwatches, agents, clusters, judge, findings, arePeers } = options;
  const { ledger } = judge;
  const nodeOf = (name: string): ScenarioNode =>
    [...overwatches, ...agents, ...clusters].find((node) => node.name === name) as ScenarioNode;
  const overwatchOf = (name: string) => overwatches.find((overwatch) => overwatch.name === name);
  const outages = new Map<string, number>();
  for (const { joins } of scenario.steps) if (joins !== undefined) outages.set(joins, (outages.get(joins) ?? 0) + 1);
  let isFinished = false;

  /** A node on a full disk need not start, and systemd tries again. */
  async function start(node: ScenarioNode): Promise<void> {
    if (isFinished || outages.get(node.name) !== 0 || node.runningSince() !== undefined) return;
    const isAgent = overwatchOf(node.name) === undefined;
    const results = findings.resultsOf(node.name, null);
    if (node.machine.clockOffsetMs() !== 0) ledger.doubtTime();
    if (!isAgent && node.machine.clockOffsetMs() >= latencyLimits.lifeMs) ledger.expireMeasurements(node.name);
    try {
      await node.start();
      results.reach('node-starts');
      if (isAgent) ledger.acknowledge(ledger.begin(node.name, [edit('agent-leave', '', node.name, undefined)]));
    } catch (error) {
      const hasSpace = !overwatchOf(node.name)?.hasFullDisk();
      results.check('node-starts', hasSpace && `it does not start: ${describeError(error).message}`);
      world.scheduler.schedule(world.now() + restartDelayMs, () => void start(node));
    }
  }

  function end(name: string, how: Ending): End {
    const node = nodeOf(name);
    const unstoredSince = overwatchOf(name)?.unstoredSince();
    if (how === 'stop' && overwatchOf(name) === undefined) ledger.acknowledge(ledger.begin(name, [edit('agent-leave', '', name, true)]));
    if (unstoredSince !== undefined) judge.loseEvents(name, unstoredSince);
    outages.set(name, (outages.get(name) ?? 0) + 1);
    node.end(how);
    return () => endOutage(name);
  }

  function endOutage(name: string): undefined {
    outages.set(name, (outages.get(name) as number) - 1);
    void start(nodeOf(name));
  }

  return {
    nodeOf,
    end,
    join: endOutage,
    loseLog(name) {
      const restart = end(name, 'crash');
      overwatchOf(name)?.loseLog();
      judge.loseEvents(name, 0);
      return restart;
    },
    stepClock(name, byMs) {
      const { machine } = nodeOf(name);
      // Peers share the end of what expires as a time of the clock.
      if (arePeers) ledger.doubtTime();
      machine.stepClock(byMs);
      return () => machine.stepClock(-byMs);
    },
    finish() {
      isFinished = true;
    },
  };
}
