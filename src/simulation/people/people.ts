/** What people do in a scenario. They use the command line on the host of an overwatch, and the judge reads their commands and its output. */
import { type Command, isRejection } from '../../commands/command.ts';
import type { Actions } from '../actions.ts';
import { appliedFileOf, partOfTeam, withChange, writeAppliedFile } from '../applied-file.ts';
import type { IdentityProvider } from '../identity-provider.ts';
import { invitationOf } from '../installation.ts';
import { commandWords, readCommandLine } from '../judge/commands.ts';
import { problemsIn } from '../judge/lights.ts';
import { type CommandDetails, isUnknownResult } from '../judge/requests.ts';
import { type AppliedFile, type Edit, edit } from '../judge/subjects.ts';
import type { NodeFaults } from '../node-faults.ts';
import type { End } from '../node-process.ts';
import { allServers, type Scenario, type Step } from '../scenario.ts';
import type { ScenarioOverwatch } from '../scenario-overwatch.ts';
import { serversOfStep } from '../scenario-servers.ts';
import type { JudgedStage } from '../stage.ts';
import type { CommandResult, Machine } from '../world/machine.ts';
import { mistypedPath } from '../world/servers.ts';
import { type Send, workOnHost } from './host-work.ts';
import { enterLatencies } from './latency-requests.ts';

export type People = Actions<'run' | 'slip' | 'team' | 'latency' | 'wrong_token', End> &
  Actions<'apply' | 'follow_advice' | 'override' | 'mistyped_check' | 'drain'>;

interface Sending extends CommandDetails {
  /** Default: the rights of root on the host. */
  readonly token?: string;
  readonly onExit?: (result: CommandResult) => void;
}

/** Never settles if the machine is off, or loses power. */
export function commandResult(machine: Machine, args: readonly string[]): Promise<CommandResult> {
  return new Promise((resolve) => {
    const child = machine.isOn() ? machine.spawn(args) : undefined;
    child?.lifetime.onEnd((ending) => {
      if (ending === 'exit') resolve({ code: child.exitCode as number, stdout: child.stdout, stderr: child.stderr });
    });
  });
}

/** Resolves to the token, or else to why there is none. `rights`: flags. With an `issuer`, the token is a JWT of the subject `name`. */
export async function grantAccess(
  machine: Machine,
  name: string,
  rights: readonly string[],
  issuer: IdentityProvider | undefined,
): Promise<{ readonly token: string } | { readonly failure: string }> {
  const args = issuer?.trustOn(machine, name) ?? ['tokens', 'create', name];
  const { code, stdout } = await commandResult(machine, [...args, ...rights]);
  if (stdout.trim() === '') return { failure: `"tokens ${args[1]}" exits with ${code}` };
  return { token: issuer?.tokenOf(name) ?? stdout.trim() };
}

export function createPeople(stage: JudgedStage, faults: NodeFaults): People {
  const { world, overwatches, endpoints, any, configuration, judge, note } = stage;
  const { ledger } = judge;
  const overwatchOf = (name: string): ScenarioOverwatch => overwatches.find((overwatch) => overwatch.name === name) as ScenarioOverwatch;
  const file = appliedFileOf(configuration);
  let teams = 0;

  /** The command runs beside later steps. `failure`: for the timeline. */
  function start(on: string, args: readonly string[], { token, onExit, ...details }: Sending = {}, failure?: string): void {
    const { machine, runningSince } = overwatchOf(on);
    const line = readCommandLine(args);
    if (runningSince() === undefined || line === undefined) return void note(failure ?? `${on} does not run, so the command is not sent`);
    const followed = judge.followCommand(on, line, details);
    const child = machine.spawn(args, token === undefined ? undefined : { env: { OPENGSLB_TOKEN: token } });
    child.onLine(followed.print);
    child.lifetime.onEnd((ending) => {
      const code = child.exitCode as number;
      followed.end(code);
      const reason = /^opengslb: (.*)/m.exec(child.stderr)?.[1];
      if (code !== 0) note(failure ?? `${on}: "${line.name}" exits with ${code}${reason === undefined ? '' : `: ${reason}`}`);
      if (ending === 'exit') onExit?.({ code, stdout: child.stdout, stderr: child.stderr });
    });
  }

  const send: Send = (on, args, isAdvised = false) => new Promise((onExit) => start(on, args, { isAdvised, onExit }));

  function applyFile(on: string, applied: AppliedFile, flags: readonly string[], failure?: string): void {
    const { machine, runningSince } = overwatchOf(on);
    const path = runningSince() === undefined ? '' : writeAppliedFile(machine, applied);
    start(on, ['apply', path, ...flags, '--reason', 'applied by the scenario'], { file: applied }, failure);
  }

  /** The token is created beside later steps. It is of a person, because the judge knows only the precedence of people. */
  function team({ on, name, ttl, without, also, force, command, jwt }: NonNullable<Step['team']>): End {
    const { machine, runningSince } = overwatchOf(on);
    teams += 1;
    const tokenName = `team-${teams}`;
    let [token, hasEnded]: [string | undefined, boolean] = [undefined, false];
    function applyPart(part: AppliedFile, isForced: boolean, fileName: string): void {
      if (token === undefined || runningSince() === undefined) return;
      const flags = ['--prune', ...(isForced ? ['--force'] : []), '--reason', 'applied by the team'];
      start(on, ['apply', writeAppliedFile(machine, part, fileName), ...flags], { file: part, services: [name], token });
    }
    const limits = ['--role', 'operator', '--kind', 'human', '--services', name, '--actions', 'apply', 'overrides', 'domains', 'servers'];
    void grantAccess(machine, tokenName, limits, jwt ? stage.issuer : undefined).then((access) => {
      if ('failure' in access) return note(`${on}: ${access.failure}`);
      if (hasEnded) return;
      token = access.token;
      if (command !== undefined) start(on, commandWords(command), { services: [name], token });
      else applyPart(withChange(partOfTeam(file, [name, also ?? name], ttl), { without }), force === true, tokenName);
    });
    return () => {
      hasEnded = true;
      applyPart(partOfTeam(file, [name]), true, `${tokenName}-end`);
    };
  }

  async function followAdvice(on: string): Promise<void> {
    const { stdout } = await commandResult(overwatchOf(on).machine, ['status', '--json']);
    const advised = (problemsIn(stdout) ?? []).map(({ command }) => commandWords(command ?? '').slice(1));
    const args = advised.find((words) => !['explain', 'status', undefined].includes(readCommandLine(words)?.name));
    if (args === undefined) return;
    note(`${on}: an operator runs the advice of status: ${args.join(' ')}`);
    start(on, args, { isAdvised: true });
  }

  /** Overwatches need not be peers, so the command goes to each of them. Resolves to the rejections. */
  async function executeEverywhere(command: Command, by: string, edits: readonly Edit[]): Promise<readonly string[]> {
    const rejections: string[] = [];
    for (const overwatch of overwatches) {
      const change = ledger.begin(overwatch.name, edits);
      const outcome = await overwatch.execute(command, { kind: 'human', name: by });
      if (outcome !== undefined && isRejection(outcome) && isUnknownResult(outcome.error)) change.isPending = false;
      else if (outcome === undefined || isRejection(outcome)) ledger.withdraw(change);
      else ledger.acknowledge(change);
      if (outcome !== undefined && isRejection(outcome)) rejections.push(`${overwatch.name} rejects the change: ${outcome.rejected}`);
    }
    return rejections;
  }

  async function changeRegions(region: string, change: Extract<Command, { kind: 'changeAtRunTime' }>['change']): Promise<void> {
    for (const name of region === allServers ? configuration.regions.map((each) => each.name) : [region]) {
      const rejections = await executeEverywhere(
        { kind: 'changeAtRunTime', subject: 'region', name, change, force: false },
        'operator',
        [],
      );
      if (change.action === 'update') rejections.forEach(note);
    }
  }

  return {
    run({ on, command, at_end: atEnd, works_on: host }) {
      const end =
        host === undefined ? void start(on, commandWords(command)) : workOnHost(stage, faults, send, host, on, commandWords(command));
      return () => {
        void end?.();
        if (atEnd !== undefined) start(on, commandWords(atEnd));
      };
    },
    slip(slip) {
      applyFile(slip.on, withChange(file, slip), ['--prune', ...(slip.force ? ['--force'] : [])]);
      return () => applyFile(slip.revert_on ?? slip.on, file, ['--prune', '--force']);
    },
    team,
    apply({ node, ttl }) {
      const domains = file.domains.map((domain) => ({ ...domain, ttl }));
      applyFile(node, { domains, regions: [] }, ['--force'], `${node} does not accept the file`);
    },
    follow_advice: (on) => void followAdvice(on),
    async override({ server, service: only, action, by, reason, expires_in: expires }) {
      const servers = serversOfStep(server, endpoints, any).filter(({ service }) => only === undefined || service === only);
      const rest = { authority: 'human', force: true } as const;
      for (const { service, address, port } of servers) {
        const command = { kind: 'setOverride', service, address, port, action, reason, expiresInMs: expires ?? null, ...rest } as const;
        await executeEverywhere(command, by, [
          { ...edit('override', service, address, action), expiresAt: expires && world.now() + expires },
        ]);
      }
      return async () => {
        for (const { service, address, port } of servers) {
          const command = { kind: 'clearOverride', service, address, port, reason: null, ...rest } as const;
          await executeEverywhere(command, by, [edit('override', service, address, undefined)]);
        }
      };
    },
    async mistyped_check(region) {
      await changeRegions(region, { action: 'update', settings: { health_check: { path: mistypedPath } } });
      return () => changeRegions(region, { action: 'reset' });
    },
    async drain(agent) {
      await setDrained(stage, agent, true);
      return () => setDrained(stage, agent, false);
    },
    latency: (step) => enterLatencies(step, stage),
    wrong_token: (step) => useWrongToken(step, stage),
  };
}

async function setDrained({ agents, judge: { ledger }, note }: JudgedStage, name: string, isDrained: boolean): Promise<void> {
  const agent = agents.find((each) => each.name === name);
  if (agent?.runningSince() === undefined) return;
  const change = ledger.begin(name, [edit('agent-drain', '', name, isDrained || undefined)]);
  try {
    await agent.setDrained(isDrained);
    ledger.acknowledge(change);
  } catch (error) {
    if (!agent.machine.disk.isHung()) throw error;
    change.isPending = false;
    note(`${name} rejects the command: ${(error as Error).message}`);
  }
}

/** The invitation runs beside later steps. */
function useWrongToken({ cluster, of }: NonNullable<Step['wrong_token']>, stage: JudgedStage): End {
  const { scenario, configuration, overwatches, clusters, judge, note } = stage;
  const args = invitationOf(scenario.clusters.find(({ name }) => name === of) as Scenario['clusters'][number], configuration);
  let end: End | undefined;
  void commandResult((overwatches[0] as ScenarioOverwatch).machine, [...args, '--replace']).then(({ code, stdout }) => {
    if (code !== 0) return note(`"invite cluster" exits with ${code}`);
    end ??= clusters.find(({ name }) => name === cluster)?.useToken(stdout.trim());
    judge.update();
  });
  return () => (end ??= () => {})();
}
