/** Checks the delegation of the zones, and guards it against a new configuration. Set up before the first configuration is applied. */
import { join } from 'node:path';
import { type DelegationChecker, openDelegationChecker } from '../../../dns/delegation/checker.ts';
import { openSeenRecordsFile } from '../../../dns/delegation/seen-records-file.ts';
import { createWithdrawalGuard } from '../../../dns/delegation/withdrawal-guard.ts';
import { type Consequence, consequencesOf, type Withdrawals, withdrawalsOf } from '../../../dns/delegation/withdrawals.ts';
import type { KeyContext } from '../../../dns/delegation/withheld-ds.ts';
import { peerSettings } from '../../../projections/intent/peers.ts';
import type { FactSources } from '../../fact-sources.ts';
import type { Node } from '../../node.ts';
import type { Recovery } from '../recovery/setup.ts';
import { delegationRoutes } from './routes.ts';

interface NodeDelegation extends Pick<DelegationChecker, 'lastParent'> {
  readonly facts: FactSources<'delegations'>;
  /** Adds the routes, which ask the peers for their keys. */
  serveWith(keySync: KeyContext['keySync']): void;
}

export async function setupDelegation(node: Node, recovery: Pick<Recovery, 'status' | 'onChange'>): Promise<NodeDelegation> {
  const { engine, world, logger } = node;
  const { state } = engine;
  const { overwatch } = node.configuration;
  const learnsNameservers = overwatch.nameserver_address !== undefined && peerSettings(overwatch).peers.length > 0;
  const isConfirmed = (): boolean => recovery.status() === 'complete' || (recovery.status() === 'new' && !learnsNameservers);
  const path = join(node.folder, 'delegated-zones.txt');
  const checker = await openDelegationChecker(node.host, { state, clock: world.clock, logger, path, isConfirmed });
  const stopping = new AbortController();
  node.onStop(() => {
    stopping.abort();
    checker.stop();
  });

  const seen = await openSeenRecordsFile(node.host.files, join(node.folder, 'withdrawn-zones.json'), logger);
  node.guardReload(createWithdrawalGuard(node.host, { state, clock: world.clock, stop: stopping.signal, seen }));

  let pending: Withdrawals | undefined;
  node.beforeReload(async (next) => {
    pending = withdrawalsOf(node.host.network, state, next);
  });
  const warn = ({ message, remedy }: Consequence): void => logger.warn({ reason: message, remedy }, 'configuration may break a delegation');
  /** A forced start or reload does not wait for the parent. */
  function applied(): void {
    if (pending !== undefined)
      void consequencesOf(node.host, pending, stopping.signal).then((found) => stopping.signal.aborted || found.forEach(warn));
    pending = undefined;
    checker.restart();
  }
  node.onStart(() => {
    applied();
    recovery.onChange(checker.restart);
  });
  node.onReload((isApplied) => (isApplied ? applied() : undefined));

  return {
    facts: { delegations: checker.facts },
    lastParent: checker.lastParent,
    serveWith: (keySync) => node.routes((api, context) => delegationRoutes(api, { ...context, keySync }, checker)),
  };
}
