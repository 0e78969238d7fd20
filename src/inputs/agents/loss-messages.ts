/**
 * Receives the segment counts of agents. Like connection counts, they never reach the log, and do not advance the mark of the session.
 * Their numbers are added up, so each message is accepted only once.
 */
import { checkReplay, isAuthentic, type Mark, type MessageMac, type MessageOf } from '../../cluster/identity/agent-messages.ts';
import type { Session, Sessions } from './sessions.ts';

export interface LossMessages {
  receive(decoded: { readonly message: MessageOf<'loss'>; readonly mac: MessageMac | undefined }): void;
  /** Sets the function that receives authentic reports. */
  onReport(listener: (report: MessageOf<'loss'>) => void): void;
}

export function createLossMessages(sessions: Pick<Sessions, 'get'>): LossMessages {
  const latest = new WeakMap<Session, Mark>();
  let listener: (report: MessageOf<'loss'>) => void = () => {};

  return {
    receive(decoded) {
      const { message } = decoded;
      const session = sessions.get(message.agent);
      if (session === undefined || !isAuthentic(decoded, session.key)) return;
      if ([session.mark, latest.get(session)].some((mark) => checkReplay(mark, message) !== 'newer')) return;
      latest.set(session, { boot: message.boot, sequence: message.sequence });
      listener(message);
    },
    onReport(set) {
      listener = set;
    },
  };
}
