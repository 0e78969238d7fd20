/**
 * Records once a minute what has changed: a digest of the answers, so that a replay can compare them, and primaries, so that an upgrade
 * after a crash keeps them.
 */
import { type Command, isRejection } from '../../commands/command.ts';
import type { Clock } from '../../platform/clock.ts';
import { primariesOf } from '../../projections/answers/primaries.ts';
import { digestIntervalMs } from '../../projections/node/recorded-answers.ts';
import type { Engine, Listener } from '../engine.ts';

export interface Attester {
  readonly listener: Listener;
  start(engine: Engine): void;
  stop(): void;
}

export function createAttester(clock: Clock): Attester {
  let changed = false;
  /** As JSON. */
  let knownPrimaries = new Set<string>();
  let cancel: (() => void) | undefined;
  return {
    listener: ({ services }) => {
      if (services.length > 0) changed = true;
    },
    start(engine) {
      const execute = (command: Command) => engine.execute({ command, actor: { kind: 'system', name: 'attester' } });
      const attest = () => {
        const primaries = new Map(primariesOf(engine.state).map((primary) => [JSON.stringify(primary), primary.service]));
        const services = [...primaries].filter(([text]) => !knownPrimaries.has(text)).map(([, service]) => service);
        knownPrimaries = new Set(primaries.keys());
        if (services.length > 0) void execute({ kind: 'recordPrimaries', services });
        if (changed) void execute({ kind: 'attestAnswers' }).then((outcome) => (changed ||= isRejection(outcome)));
        changed = false;
        cancel = clock.schedule(clock.now() + digestIntervalMs, attest);
      };
      cancel = clock.schedule(clock.now() + digestIntervalMs, attest);
    },
    stop: () => cancel?.(),
  };
}
