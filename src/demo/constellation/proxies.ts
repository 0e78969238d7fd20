/** Selects the reverse proxy of all hosts: Traefik if it is installed, otherwise a small one that reads the same document. */
import { type Child, siblingFile } from '../child.ts';
import { listening, type ProcessGroup } from '../processes.ts';
import type { Host, HostPorts } from './hosts.ts';
import { findProgram, startProgram } from './other-program.ts';

export interface ProxySoftware {
  readonly name: 'Traefik' | 'built-in proxy';
  start(children: ProcessGroup, host: Host, ports: HostPorts): Promise<Child>;
}

export function findProxy(): ProxySoftware {
  const file = findProgram('traefik');
  return file === undefined ? builtIn : traefik(file);
}

const endpointOf = ({ address }: Host, ports: HostPorts) => `http://${address}:${ports.traefik}/api/providers/http`;

const builtIn: ProxySoftware = {
  name: 'built-in proxy',
  start(children, host, ports) {
    const words = [endpointOf(host, ports), host.address, String(ports.proxy)];
    return listening(`the proxy of ${host.name}`, children.start([siblingFile('constellation/reverse-proxy'), ...words], host.within));
  },
};

/** It listens before it has routes, and the agent reports it then. */
const traefik = (file: string): ProxySoftware => ({
  name: 'Traefik',
  async start(children, host, ports) {
    const options = {
      'entryPoints.web.address': `${host.address}:${ports.proxy}`,
      'providers.http.endpoint': endpointOf(host, ports),
      'providers.http.pollInterval': '500ms',
      'providers.providersThrottleDuration': '100ms',
      'global.checkNewVersion': 'false',
      'global.sendAnonymousUsage': 'false',
    };
    const args = Object.entries(options).map(([name, value]) => `--${name}=${value}`);
    return startProgram(children, { file, args, stopSignal: 'SIGKILL' }, host.within);
  },
});
