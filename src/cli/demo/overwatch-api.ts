/** Client for the overwatch's REST API, as the demo uses it: overrides and the status of each server. */
import { z } from 'zod';
import { requestJson } from '../../platform/http-request.ts';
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
  allHealthy(service: string): Promise<boolean>;
  setOverride(service: string, address: string, action: 'up' | 'down' | 'drain', reason: string): Promise<void>;
  clearOverride(service: string, address: string): Promise<void>;
}

const server = z.object({ address: z.string(), health: z.object({ status: z.string(), reason: z.string() }) });
/** The demo's servers have one port each, so each candidate has one server. */
const answersBody = z.object({ candidates: z.array(z.object({ servers: z.tuple([server]) })) });

const limits = { timeoutMs: 5_000, bytesMax: 1_048_576 };

export function overwatchApi(origin: string): OverwatchApi {
  const url = `${origin}/api/v1`;

  async function command(method: 'PUT' | 'DELETE', path: string, body?: unknown): Promise<void> {
    const { status, bytes } = await requestJson(`${url}${path}`, { method, body, ...limits }).catch((error: Error) => {
      throw new DemoError('rejected', `the overwatch did not respond to ${method} ${path}`, 'run the demo again', error);
    });
    if (status < 300) return;
    throw new DemoError(
      'rejected',
      `the overwatch rejected ${method} ${path} with status ${status}: ${bytes ?? ''}`,
      'check the reason in the response',
    );
  }

  const api: OverwatchApi = {
    url,
    async serverStatuses(service) {
      try {
        const response = await requestJson(`${url}/services/${service}/answers`, limits);
        if (response.status !== 200) return undefined;
        const { candidates } = answersBody.parse(response.json());
        return candidates.map(({ servers: [{ address, health }] }) => ({ address, status: health.status, reason: health.reason }));
      } catch {
        return undefined;
      }
    },
    allHealthy: async (service) => (await api.serverStatuses(service))?.every(({ status }) => status === 'healthy') === true,
    setOverride: (service, address, action, reason) => command('PUT', `/overrides/${service}/${address}`, { action, reason }),
    clearOverride: (service, address) => command('DELETE', `/overrides/${service}/${address}`),
  };
  return api;
}
