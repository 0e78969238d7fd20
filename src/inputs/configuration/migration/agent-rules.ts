/** Rules for the configuration of an agent of the original. */
import { type Edit, type MigrationRule, mapAt, mapsIn, type Settings } from './edit.ts';

export const agentRules: readonly MigrationRule[] = [shares, loopbackBackends, gossipPort];

/** A reference configuration of the original has shares, although the program expects percent. */
function* shares({ agent }: Settings): Iterable<Edit> {
  for (const signal of ['cpu', 'memory']) {
    const { threshold } = mapAt(agent, 'predictive', signal);
    if (typeof threshold !== 'number' || threshold > 1) continue;
    const value = Math.round(threshold * 10_000) / 100;
    yield { path: ['agent', 'predictive', signal, 'threshold'], action: 'set', value, reason: 'the threshold is in percent' };
  }
}

function* loopbackBackends({ agent }: Settings): Iterable<Edit> {
  for (const [index, { address }] of mapsIn(mapAt(agent).backends).entries()) {
    if (!/^(?:127\.|::1$)/.test(String(address))) continue;
    const reason = 'clients would get this address. Write the address of this host, and set health_check.address to the present one';
    yield { path: ['agent', 'backends', index, 'address'], action: 'check', reason };
  }
}

function* gossipPort({ agent }: Settings): Iterable<Edit> {
  if (mapAt(agent, 'gossip').bind_address !== undefined) return;
  const reason =
    'the agent listens on port 7946, UDP and TCP; the original used a random port. Open it for the overwatches and other agents';
  yield { path: ['agent', 'gossip', 'bind_address'], action: 'check', reason };
}
