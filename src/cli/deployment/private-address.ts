/** The address at which the agent of this host reports containers to other hosts. It is read from the file, so the agent need not run. */
import { address } from '../../base/values/addresses.ts';
import { agentSectionIn } from '../../nodes/agent/control/control-socket.ts';
import { machine } from '../../platform/host/machine.ts';
import { machineIo } from '../machine-io.ts';
import { defaultAgentConfiguration } from '../terminal/agent-socket.ts';

/** Undefined: the host has no agent, or that has no `agent.host.private_address`. Throws a `ConfigurationError`. */
export function privateAddressOfHost(): string | undefined {
  const file = defaultAgentConfiguration(machineIo);
  if (file === undefined) return undefined;
  const { host } = agentSectionIn(machine, file, process.env, ['agent.host.private_address']);
  return address.safeParse(Reflect.get(Object(host), 'private_address')).data;
}
