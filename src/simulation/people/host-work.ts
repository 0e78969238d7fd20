/**
 * A person who works on the machine of an overwatch, and does what the output of a command says.
 *
 *     the output                   the person
 *     calls it safe to stop        cuts the power of the machine until the end of the step
 *     names another drain          runs that drain, and follows its output too
 *     names `config set-address`   runs it if the machine has the new addresses, and restarts the overwatch
 */
import { commandWords } from '../judge/commands.ts';
import type { NodeFaults } from '../node-faults.ts';
import type { End } from '../node-process.ts';
import type { JudgedStage } from '../stage.ts';
import type { CommandResult } from '../world/machine.ts';

/** Never settles if the command is not sent, or the machine loses power. */
export type Send = (on: string, args: readonly string[], isAdvised?: boolean) => Promise<CommandResult>;

const restartMs = 2_000;

export function workOnHost(stage: JudgedStage, faults: NodeFaults, send: Send, host: string, on: string, args: readonly string[]): End {
  const { world, judge, note } = stage;
  let [boot, hasEnded]: [End | undefined, boolean] = [undefined, false];

  async function setAddress(words: readonly string[]): Promise<void> {
    const { addresses = [] } = stage.overwatches.find(({ name }) => name === host)?.machine ?? {};
    const lacking = words[3]?.split(',').find((address) => !(addresses as readonly string[]).includes(address));
    if (lacking !== undefined) return note(`${host}: the machine does not have ${lacking}, so its address stays`);
    note(`${host}: an operator runs ${words.join(' ')}, and restarts the overwatch`);
    const { code, stdout } = await send(host, words, true);
    if (code !== 0 || stdout.includes('Do not restart')) return;
    await stage.readFileAgain?.(host);
    world.scheduler.schedule(world.now() + restartMs, faults.stop(host));
    judge.update();
  }

  async function follow({ stdout }: CommandResult): Promise<void> {
    const [drain, change] = [/so run "opengslb (drain .*?)"/.exec(stdout)?.[1], /"opengslb (config set-address .*?)"/.exec(stdout)?.[1]];
    if (change !== undefined) return setAddress(commandWords(change));
    if (hasEnded) return;
    if (/^safe to stop/m.test(stdout)) {
      note(`${host}: an operator switches the machine off`);
      boot = faults.power_cut(host);
      judge.update();
    } else if (drain !== undefined) {
      note(`${on}: an operator runs ${drain}`);
      await follow(await send(on, commandWords(drain), true));
    }
  }

  void send(on, args).then(follow);
  return () => {
    hasEnded = true;
    return boot?.();
  };
}
