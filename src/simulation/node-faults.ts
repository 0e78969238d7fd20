/** The faults of nodes in a scenario. They may overlap: a node starts again when its last one ends. */
import { describeError } from '../base/program-error.ts';
import type { Actions } from './actions.ts';
import { edit } from './judge/subjects.ts';
import { loseDatabases } from './location-databases.ts';
import type { End, Ending, ScenarioNode } from './node-process.ts';
import type { JudgedStage } from './stage.ts';

export type NodeFaults = Actions<'crash' | 'stop' | 'power_cut' | 'pause' | 'log_lost' | 'databases_lost' | 'no_ipv6' | 'clock_step', End> &
  Actions<'disk_full' | 'joins'>;

/** As `RestartSec=` of the units. */
const restartDelayMs = 2_000;

export function createNodeFaults(stage: JudgedStage): NodeFaults {
  const { world, scenario, overwatches, agents, clusters, judge, findings, arePeers, periods, isOver } = stage;
  const { ledger } = judge;
  const nodeOf = (name: string): ScenarioNode =>
    [...overwatches, ...agents, ...clusters].find((node) => node.name === name) as ScenarioNode;
  const overwatchOf = (name: string) => overwatches.find((overwatch) => overwatch.name === name);
  const outages = new Map<string, number>();
  for (const { joins } of scenario.steps) if (joins !== undefined) outages.set(joins, (outages.get(joins) ?? 0) + 1);

  /** A node on a full disk need not start, and systemd tries again. */
  async function start(node: ScenarioNode): Promise<void> {
    if (isOver() || outages.get(node.name) !== 0 || node.runningSince() !== undefined) return;
    const isAgent = overwatchOf(node.name) === undefined;
    const results = findings.resultsOf(node.name, null);
    if (node.machine.clockOffsetMs() !== 0) ledger.doubtTime();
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
    crash: (name) => end(name, 'crash'),
    stop: (name) => end(name, 'stop'),
    power_cut: (name) => end(name, 'power-cut'),
    pause: (name) => nodeOf(name).pause(),
    databases_lost: (name) => loseDatabases(nodeOf(name).machine, scenario, periods),
    no_ipv6: (name) => nodeOf(name).machine.loseIpv6(),
    disk_full: (name) => overwatchOf(name)?.fillDisk(),
    joins: endOutage,
    log_lost(name) {
      const restart = end(name, 'crash');
      overwatchOf(name)?.loseLog();
      judge.loseEvents(name, 0);
      return restart;
    },
    clock_step({ node: name, by: byMs }) {
      const { machine } = nodeOf(name);
      // Peers share the end of what expires as a time of the clock.
      if (arePeers) ledger.doubtTime();
      machine.stepClock(byMs);
      return () => machine.stepClock(-byMs);
    },
  };
}
