/**
 * Publishes each TCP connection that a check of this process opens, by its source port. Agents need them to tell checks from clients
 * (ADR 58).
 */
import { channel } from 'node:diagnostics_channel';

export interface CheckConnection {
  /** Of the server. */
  readonly address: string;
  readonly port: number;
  readonly sourcePort: number;
}

const connections = channel('opengslb:check-connection');

/** Whether publishing is worth a system call. */
export const hasCheckSubscribers = (): boolean => connections.hasSubscribers;

export const publishCheckConnection = (connection: CheckConnection): void => connections.publish(connection);

/** Returns a function that ends the subscription. */
export function subscribeToCheckConnections(listener: (connection: CheckConnection) => void): () => void {
  const receive = (message: unknown) => listener(message as CheckConnection);
  connections.subscribe(receive);
  return () => void connections.unsubscribe(receive);
}
