/**
 * Executes the commands of agents. While the disk fails, the names of a cluster and the leave of an agent still apply, because they change
 * answers. Their outcome is a rejection then, so that nothing is acknowledged as stored.
 */
import type { CommandEnvelope } from '../../commands/command.ts';
import { unavailableRejection } from '../../engine/command-outcomes.ts';
import type { Engine, Outcome } from '../../engine/engine.ts';
import { executeOnBudget, type LogBudget } from './limits.ts';

const mayBuffer = ({ command }: CommandEnvelope): boolean => command.kind === 'receiveNames' || command.kind === 'agentLeft';

export function executeReports(
  engine: Pick<Engine, 'execute' | 'logError'>,
  budget: Pick<LogBudget, 'spend'>,
): (envelope: CommandEnvelope) => Promise<Outcome> {
  const execute = executeOnBudget(budget, (envelope) => engine.execute(envelope, { mayBuffer: mayBuffer(envelope) }));
  return async (envelope) => {
    const outcome = await execute(envelope);
    return mayBuffer(envelope) && engine.logError !== undefined ? unavailableRejection(engine.logError) : outcome;
  };
}
