/** A node that shares its keys, for tests: with a real listener for peers, and peers that it polls. */

import type { TestContext } from 'node:test';
import { pino } from 'pino';
import { type OwnIdentity, openIdentity } from '../../../src/cluster/identity/own-certificate.ts';
import { openChannel } from '../../../src/cluster/peers/channel.ts';
import { createKeyConflicts, type KeyConflicts } from '../../../src/dns/dnssec/key-sync/key-conflicts.ts';
import { type KeySync, openKeySync } from '../../../src/dns/dnssec/key-sync/key-sync.ts';
import { machine } from '../../../src/platform/host/machine.ts';
import type { Member } from '../../../src/projections/intent/peers.ts';
import { applying } from '../../support/given.ts';
import { type KeyNode, newFolder, runNode, start, withDnssec } from './node.ts';

export interface SyncNode extends KeyNode {
  readonly sync: KeySync;
  readonly conflicts: KeyConflicts;
  readonly folder: string;
  /** Its entry in the configuration of peers. */
  readonly peer: Member;
  /** Sets its peers. */
  knows(...peers: readonly Member[]): Promise<void>;
}

export interface SyncOptions {
  readonly name: string;
  readonly folder?: string;
  readonly peers?: readonly Member[];
  readonly at?: number;
  readonly timeout?: string;
  /** More settings of `overwatch.dnssec`. */
  readonly dnssec?: object;
  readonly isConfirmed?: boolean;
  /** Runs while the key sync opens. */
  readonly opening?: (node: KeyNode) => Promise<unknown>;
}

/** A parent that never responds. The tests confirm the DS instead. */
const silentParent = [{ zone: 'com', servers: ['127.0.0.1:9'] }];

export async function runSyncNode(
  test: TestContext,
  { name, folder = newFolder(test), peers = [], at = start, timeout = '5s', dnssec = {}, isConfirmed = true, opening }: SyncOptions,
): Promise<SyncNode> {
  const configured = (named: readonly Member[]) =>
    withDnssec({
      parents: silentParent,
      key_sync: { listen_address: '127.0.0.1:0', peers: [...named], poll_interval: '10m', timeout },
      ...dnssec,
    });
  const node = await runNode(test, { folder, configuration: configured(peers), at });
  const { engine, clock, keys } = node;
  const logged = node.logged as string[];
  const logger = pino({ level: 'debug' }, { write: (line) => logged.push(line) });
  const channel = openChannel(machine, { state: engine.state, clock, secrets: `${folder}/secrets`, node: name, logger });
  const conflicts = createKeyConflicts(machine, engine.state, () => isConfirmed);
  const opened = openKeySync({ engine, clock, random: () => 0, keys, channel, node: name, logger, yieldsTo: conflicts.yieldsTo });
  await opening?.(node);
  const sync = await opened;
  await channel.listen();
  node.closing(() => sync.stop());
  return {
    ...node,
    sync,
    conflicts,
    folder,
    peer: { url: `https://127.0.0.1:${sync.port()}`, fingerprint: sync.fingerprint() as string },
    knows: async (...named) => void (await node.give(applying(configured(named), { force: true }))),
  };
}

/** A peer's certificate, created in the given folder. */
export function identityIn(folder: string, name = 'another'): OwnIdentity {
  const secrets = `${folder}/secrets`;
  return openIdentity(
    machine,
    { role: 'overwatch', id: name, certPath: `${secrets}/overwatch.crt`, keyPath: `${secrets}/overwatch.key` },
    start,
  );
}
