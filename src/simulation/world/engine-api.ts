/**
 * As much of the API of Docker Engine as the discovery of an agent requests (`inputs/discovery/docker`): the list of containers, the
 * description of one, and the stream of events. Its user owns the containers and the socket.
 */
import type { RequestListener, ServerResponse } from 'node:http';

export interface EngineContainer {
  readonly id: string;
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  /** Such as `running` or `exited`. */
  readonly state: string;
  /** Undefined: it has no health check. */
  readonly health?: string;
  /** Where its port 80 is published. */
  readonly binding: { readonly HostIp: string; readonly HostPort: string };
}

export interface EngineApi {
  readonly respond: RequestListener;
  /** Sends an event about the container to all streams. */
  notify(action: string, id: string): void;
}

export function createEngineApi(containers: () => readonly EngineContainer[]): EngineApi {
  const streams = new Set<ServerResponse>();

  function bodyAt(path: string): object | undefined {
    const container = containers().find(({ id }) => path === `/containers/${id}/json`);
    if (path !== '/containers/json') return container && inspected(container);
    return containers().flatMap(({ id, labels, state }) => (state === 'exited' ? [] : { Id: id, Labels: labels }));
  }

  return {
    respond({ url = '' }, response) {
      const [path = ''] = url.split('?');
      if (path === '/events') {
        streams.add(response.once('close', () => streams.delete(response)));
        return response.flushHeaders();
      }
      const body = bodyAt(path);
      response.writeHead(body === undefined ? 404 : 200).end(JSON.stringify(body ?? { message: 'not found' }));
    },
    notify(action, id) {
      for (const stream of streams) stream.write(`${JSON.stringify({ Type: 'container', Action: action, Actor: { ID: id } })}\n`);
    },
  };
}

function inspected({ id, name, labels, state, health, binding }: EngineContainer): object {
  return {
    Id: id,
    Name: `/${name}`,
    State: { Status: state, Health: health && { Status: health } },
    Config: { Labels: labels },
    NetworkSettings: { Ports: { '80/tcp': [binding] } },
  };
}
