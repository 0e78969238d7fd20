/** Client for the overwatch's REST API, as the demo uses it: overrides and the status of each server. */

import { getAnswers } from '../api/operations/answers.ts';
import { type AnyRequest, filledPath, type Operation, type RequestOf, type ResponseOf } from '../api/operations/operation.ts';
import { clearOverride, setOverride } from '../api/operations/override-changes.ts';
import { machine } from '../platform/host/machine.ts';
import { requestJson } from '../platform/http-request.ts';
import { DemoError } from './demo-error.ts';

/** The health status of one server, for display. */
export interface ServerStatus {
  readonly address: string;
  readonly status: string;
  readonly reason: string;
}

export interface OverwatchApi {
  readonly url: string;
  readonly dashboard: string;
  /** Undefined if it does not respond. */
  serverStatuses(service: string): Promise<readonly ServerStatus[] | undefined>;
  allHealthy(service: string): Promise<boolean>;
  setOverride(service: string, address: string, action: 'up' | 'down' | 'drain', reason: string): Promise<void>;
  clearOverride(service: string, address: string): Promise<void>;
}

const limits = { timeoutMs: 5_000, bytesMax: 1_048_576 };

export function overwatchApi(origin: string): OverwatchApi {
  const url = `${origin}/api/v1`;

  async function command<O extends Operation>(operation: O, request: RequestOf<O>): Promise<void> {
    const { params, body } = request as AnyRequest;
    const [method, path] = [operation.method, filledPath(operation.path, params)];
    const { status, bytes } = await requestJson(machine, `${url}${path}`, { method, body, ...limits }).catch((error: Error) => {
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
    dashboard: `${origin}/`,
    async serverStatuses(service) {
      try {
        const response = await requestJson(machine, `${url}${filledPath(getAnswers.path, { service })}`, limits);
        if (response.status !== 200) return undefined;
        const { candidates } = response.json() as ResponseOf<typeof getAnswers>;
        return candidates
          .flatMap(({ servers }) => servers)
          .map(({ address, health }) => ({ address, status: health.status, reason: health.reason }));
      } catch {
        return undefined;
      }
    },
    allHealthy: async (service) => (await api.serverStatuses(service))?.every(({ status }) => status === 'healthy') === true,
    setOverride: (service, target, action, reason) => command(setOverride, { params: { service, target }, body: { action, reason } }),
    clearOverride: (service, target) => command(clearOverride, { params: { service, target } }),
  };
  return api;
}
