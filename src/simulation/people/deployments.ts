/** People who change the configuration files of all overwatches, and then reload or restart them. */
import { minuteMs } from '../../base/values/duration.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { Actions } from '../actions.ts';
import { appliedFileOf, withChange } from '../applied-file.ts';
import { watchedMs } from '../judge/addresses.ts';
import { followFiles } from '../judge/files.ts';
import { problemsIn } from '../judge/lights.ts';
import { type AppliedFile, edit } from '../judge/subjects.ts';
import type { NodeFaults } from '../node-faults.ts';
import type { End, ScenarioNode } from '../node-process.ts';
import type { JudgedStage } from '../stage.ts';
import { commandResult } from './people.ts';

/** A node is stopped for this time, and the next one stops as long after its start. */
const restartMs = 3_000;
/** The first overwatch of a deployment still tries its file this long after the last one has started. */
const triedMs = 8 * minuteMs;

type Check = Configuration['domains'][number]['health_check'];

const withCheck = (file: AppliedFile, name: string, checkOf: (check: Check) => Check): AppliedFile => ({
  ...file,
  domains: file.domains.map((domain) => (domain.name === name ? { ...domain, health_check: checkOf(domain.health_check) } : domain)),
});

function withToken(file: Configuration, name: string, token: string): Configuration {
  const written = file.overwatch.agent_tokens?.[name];
  const tokens = { ...file.overwatch.agent_tokens, [name]: typeof written === 'object' ? { ...written, token } : token };
  return { ...file, overwatch: { ...file.overwatch, agent_tokens: tokens } };
}

export function createDeployments(stage: JudgedStage, faults: NodeFaults): Actions<'reload' | 'deploy' | 'new_secret', End> {
  const { world, scenario, overwatches, agents, judge, note, isOver } = stage;
  const { ledger } = judge;
  const follow = followFiles(judge.truth, ledger);
  const pause = (): Promise<void> => new Promise((resolve) => world.scheduler.schedule(world.now() + restartMs, resolve));
  /** The changes of the steps that last, in their order. */
  const changes = new Set<(file: AppliedFile) => AppliedFile>();
  let file = appliedFileOf(stage.configuration);
  let secrets = 0;

  /** Resolves to whether the node has started with its present file. One that does not run reads the file at its next start. */
  async function restart(node: ScenarioNode): Promise<boolean> {
    if (node.runningSince() === undefined || isOver()) return false;
    const start = faults.stop(node.name);
    judge.update();
    await pause();
    void start();
    await pause();
    return node.runningSince() !== undefined;
  }

  async function restartAll(nodes: readonly ScenarioNode[] = overwatches): Promise<boolean> {
    let haveAll = true;
    for (const node of nodes) haveAll = (await restart(node)) && haveAll;
    return haveAll;
  }

  /** A person looks at `status` after a deployment. */
  async function deployAll(): Promise<boolean> {
    const haveAll = await restartAll();
    for (const { name, machine } of overwatches.filter((each) => each.runningSince() !== undefined))
      void commandResult(machine, ['status', '--json']).then(({ stdout }) => {
        const rejection = problemsIn(stdout)?.find(({ code }) => code === 'configuration-rejected');
        if (rejection !== undefined) note(`${name}: ${rejection.text}`);
      });
    return haveAll;
  }

  async function reloadAll(): Promise<boolean> {
    const results = overwatches.map(async ({ name, machine }) => {
      const { code, stderr } = await commandResult(machine, ['config', 'reload']);
      if (code !== 0) note(`${name}: "config reload" exits with ${code}: ${stderr.split('\n')[0]}`);
      return code === 0;
    });
    return (await Promise.all(results)).every(Boolean);
  }

  function publish(load: () => Promise<boolean>): void {
    const next = [...changes].reduce((changed, change) => change(changed), appliedFileOf(stage.configuration));
    const [before, at] = [file, world.now()];
    const onLoaded = follow(before, next);
    file = next;
    for (const overwatch of overwatches) overwatch.editFile((own) => ({ ...own, ...next }));
    void load().then(async (isLoaded) => {
      onLoaded(isLoaded);
      if (isLoaded && load !== reloadAll && !isCalmFrom(at) && (await becomesCalm(next))) follow(before, next)(true);
    });
  }

  const isCalmFrom = (at: number): boolean => judge.truth.isCalm(at, at + watchedMs);

  /** Resolves to whether the faults end while the overwatches still try this file. */
  async function becomesCalm(started: AppliedFile): Promise<boolean> {
    for (const until = world.now() + triedMs; world.now() < until && file === started && !isOver(); await pause())
      if (isCalmFrom(world.now())) return true;
    return false;
  }

  function changeFiles(change: (file: AppliedFile) => AppliedFile, load: () => Promise<boolean>): End {
    changes.add(change);
    publish(load);
    return () => void (changes.delete(change) && publish(load));
  }

  function rotateToken(name: string, token: string): End {
    const own = agents.filter((_, index) => scenario.agents[index]?.backends.some(({ service }) => service === name));
    const record = (...values: (true | undefined)[]): void => {
      const edits = own.map((agent) => edit('agent-leave', `token of ${name}`, agent.name, ...values));
      ledger.acknowledge(ledger.begin(overwatches[0]?.name as string, edits), judge.truth.overwatches);
    };
    const number = secrets;
    record(true, undefined);
    for (const overwatch of overwatches) overwatch.editFile((each) => withToken(each, name, token));
    const rotation = restartAll();
    return () => {
      for (const agent of own) agent.useToken(name, token);
      void Promise.all([rotation, restartAll(own)]).then((results) => results.every(Boolean) && number === secrets && record(undefined));
    };
  }

  return {
    reload: ({ name, health_check: check }) => changeFiles((each) => withCheck(each, name, () => check), reloadAll),
    deploy: (change) => changeFiles((each) => withChange(each, change), deployAll),
    new_secret({ name, of }) {
      const secret = `simulated secret ${++secrets}`;
      if (of === 'agents') return rotateToken(name, secret);
      changeFiles((each) => withCheck(each, name, (check) => ({ ...check, headers: { 'X-Monitor': secret } })), restartAll);
      return () => {};
    },
  };
}
