/** Client for the overwatch's REST API, as the demo uses it: overrides and the status of each server. */
import { z } from 'zod';
import { DemoError } from './demo-error.ts';

/** The health status of one server, for display. */
export interface ServerStatus {
  readonly address: string;
  readonly status: string;
  readonly reason: string;
}

export interface OverwatchApi {
  readonly url: string;
  /** Undefined if it does not respond. */
  serverStatuses(service: string): Promise<readonly ServerStatus[] | undefined>;
  setOverride(service: string, address: string, action: 'up' | 'down' | 'drain', reason: string): Promise<void>;
  clearOverride(service: string, address: string): Promise<void>;
}

const server = z.object({ address: z.string(), health: z.object({ status: z.string(), reason: z.string() }) });
/** The demo's servers have one port each, so each candidate has one server. */
const answersBody = z.object({ candidates: z.array(z.object({ servers: z.tuple([server]) })) });

const requestTimeoutMs = 5_000;

export function overwatchApi(origin: string): OverwatchApi {
  const url = `${origin}/api/v1`;

  async function command(method: 'PUT' | 'DELETE', path: string, body?: unknown): Promise<void> {
    const headers = body === undefined ? {} : { 'content-type': 'application/json' };
    const response = await fetch(`${url}${path}`, {
      method,
      headers,
      body: body === undefined ? null : JSON.stringify(body),
      signal: AbortSignal.timeout(requestTimeoutMs),
    }).catch((error: Error) => {
      throw new DemoError('rejected', `the overwatch did not respond to ${method} ${path}`, 'run the demo again', error);
    });
    if (response.ok) return;
    const text = await response.text();
    throw new DemoError(
      'rejected',
      `the overwatch rejected ${method} ${path} with status ${response.status}: ${text}`,
      'check the reason in the response',
    );
  }

  return {
    url,
    async serverStatuses(service) {
      try {
        const response = await fetch(`${url}/services/${service}/answers`, { signal: AbortSignal.timeout(requestTimeoutMs) });
        if (!response.ok) return undefined;
        const { candidates } = answersBody.parse(await response.json());
        return candidates.map(({ servers: [{ address, health }] }) => ({ address, status: health.status, reason: health.reason }));
      } catch {
        return undefined;
      }
    },
    setOverride: (service, address, action, reason) => command('PUT', `/overrides/${service}/${address}`, { action, reason }),
    clearOverride: (service, address) => command('DELETE', `/overrides/${service}/${address}`),
  };
}
