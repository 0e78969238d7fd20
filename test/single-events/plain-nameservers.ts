/** Runs plain failover in the simulated world: one nameserver beside each overwatch, with the same machine and the same times of checks. */
import type { CheckTarget } from '../../src/inputs/health/check.ts';
import type { Resolve } from '../../src/simulation/clients.ts';
import type { Stage } from '../../src/simulation/stage.ts';
import type { SeenCheck } from './phase.ts';
import { createPlainFailover, type PlainFailover } from './plain-failover.ts';

export interface PlainNameservers extends Pick<PlainFailover, 'load' | 'drain'> {
  /** Asks the nameservers in turn, and the next one if a machine is off or the response is SERVFAIL. */
  readonly resolve: Resolve;
}

/** `checks`: of the overwatches. One that has sent none has not joined, and gets no nameserver. */
export function startPlainNameservers(stage: Stage, from: number, checks: readonly SeenCheck[], type: 'A' | 'AAAA'): PlainNameservers {
  const nameservers = [...Map.groupBy(checks, ({ overwatch }) => overwatch)].map(([name, own]) => {
    const { machine } = stage.overwatches.find((overwatch) => overwatch.name === name)!;
    const failover = createPlainFailover({
      ...stage.world.scheduler,
      send: ({ address, port }, { type: checkType, path, host }) =>
        machine.request({ address, port, path, host, check: { type: checkType, verifyTls: true } as CheckTarget }, true),
      phaseOf: (address) => own.filter((check) => check.address === address).map(({ ms }) => from + ms)[0],
      onStatus(address, isHealthy) {
        if (machine.isOn()) stage.note(`plain failover beside ${name}: ${address} is ${isHealthy ? 'healthy' : 'unhealthy'}`);
      },
    });
    return { machine, failover };
  });
  let turn = 0;
  return {
    load(names) {
      for (const { failover } of nameservers) failover.load(names);
    },
    drain(address) {
      for (const { failover } of nameservers) failover.drain(address);
    },
    async resolve(_io, service) {
      turn += 1;
      for (const index of nameservers.keys()) {
        const { machine, failover } = nameservers[(turn + index) % nameservers.length];
        const lookup = machine.isOn() ? failover.answer(service, type) : undefined;
        if (lookup !== undefined) return lookup;
      }
      return undefined;
    },
  };
}
