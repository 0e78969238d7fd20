/**
 * Records once a minute what has changed: a digest of the answers, so that a replay can compare them, and primaries, so that an upgrade
 * after a crash keeps them.
 */

import { type Command, isRejection } from '../../commands/command.ts';
import type { Clock } from '../../platform/clock.ts';
import { primariesOf } from '../../projections/answers/primaries.ts';
import type { KeptViews } from '../../projections/kept-views.ts';
import { digestIntervalMs } from '../../projections/node/recorded-answers.ts';
import { postponed } from '../command-outcomes.ts';
import type { Engine, Listener } from '../engine.ts';

export interface Attester {
  readonly listener: Listener;
  start(engine: Engine): void;
  stop(): void;
}

/** A large attestation gives way to commands only so often, because readers of the past expect a digest within `digestDelayMsMax` of a change. */
const postponementsMax = 2;
const postponementMs = 20_000;

export function createAttester(clock: Clock, views?: KeptViews): Attester {
  let changed = false;
  /** As JSON. */
  let knownPrimaries = new Set<string>();
  let cancel: (() => void) | undefined;
  let isStopped = false;
  return {
    listener: ({ services }) => {
      if (services.length > 0) changed = true;
    },
    start(engine) {
      const execute = (command: Command) => engine.execute({ command, actor: { kind: 'system', name: 'attester' } });
      const schedule = (afterMs: number, postponements: number): void => {
        cancel?.();
        if (!isStopped) cancel = clock.schedule(clock.now() + afterMs, () => void attest(postponements));
      };
      const attest = async (postponements: number): Promise<void> => {
        const primaries = new Map(primariesOf(engine.state).map((primary) => [JSON.stringify(primary), primary.service]));
        const services = [...primaries].filter(([text]) => !knownPrimaries.has(text)).map(([, service]) => service);
        knownPrimaries = new Set(primaries.keys());
        if (services.length > 0) void execute({ kind: 'recordPrimaries', services });
        schedule(digestIntervalMs, 0);
        if (!changed) return;
        changed = false;
        const outcome = await execute({ kind: 'attestAnswers', views, isOverdue: postponements >= postponementsMax });
        changed ||= isRejection(outcome);
        if (outcome === postponed) schedule(postponementMs, postponements + 1);
      };
      schedule(digestIntervalMs, 0);
    },
    stop() {
      isStopped = true;
      cancel?.();
    },
  };
}
