/**
 * Receives the connection counts of agents, and sends them the source ports of checks. Reports never reach the log. They do not advance
 * the mark of the session either, because one that overtakes a heartbeat would make that look replayed.
 */
import { checkReplay, encodeAuthenticated, isAuthentic, type MessageMac, type MessageOf } from '../../cluster/identity/agent-messages.ts';
import { portionsOf } from '../../cluster/identity/connection-fields.ts';
import type { AgentMessenger, Sender } from './agent-messenger.ts';
import type { Session, Sessions } from './sessions.ts';

export interface ConnectionMessages {
  receive(decoded: { readonly message: MessageOf<'connections'>; readonly mac: MessageMac | undefined }, from: Sender): void;
  /** Sets the function that receives authentic reports. They may be repeated, or out of order. */
  onReport(listener: (report: MessageOf<'connections'>) => void): void;
  /** Sends nothing to an agent that has not reported. */
  sendChecks(agent: string, endpoints: MessageOf<'checks'>['endpoints']): void;
}

export function createConnectionMessages(overwatch: string, sessions: Sessions, messenger: AgentMessenger): ConnectionMessages {
  const latest = new WeakMap<Session, { readonly boot: number; readonly sequence: number; readonly from: Sender }>();
  let listener: (report: MessageOf<'connections'>) => void = () => {};

  return {
    receive(decoded, from) {
      const { message } = decoded;
      const session = sessions.get(message.agent);
      // The heartbeats of an agent with a wrong key are rejected and logged.
      if (session === undefined || checkReplay(session.mark, message) !== 'newer' || !isAuthentic(decoded, session.key)) return;
      const { boot, sequence } = message;
      if (checkReplay(latest.get(session), message) === 'newer') latest.set(session, { boot, sequence, from });
      listener(message);
    },
    onReport(set) {
      listener = set;
    },
    sendChecks(agent, all) {
      const session = sessions.get(agent);
      const report = session && latest.get(session);
      if (session === undefined || report === undefined) return;
      const { boot, sequence, from } = report;
      for (const endpoints of portionsOf(all, ({ address, sourcePorts }) => address.length + 12 + 3 * sourcePorts.length))
        messenger.notify(agent, from, 'checks', encodeAuthenticated({ type: 'checks', overwatch, boot, sequence, endpoints }, session.key));
    },
  };
}
