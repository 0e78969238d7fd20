/**
 * Makes the gossip keys of this node follow the changes on its peers. Each entry applies once, because a later configuration file may
 * choose another key. A node that was away applies them in the safe order, install, use, remove, and removes nothing while a key is missing.
 */
import { join } from 'node:path';
import { z } from 'zod';
import { describeError } from '../../base/program-error.ts';
import type { KeyAction } from '../../cluster/gossip/host/gossip-commands.ts';
import { fingerprintOf, type StoredKeys } from '../../cluster/gossip/host/gossip-keys.ts';
import type { SharedSecrets } from '../../cluster/peers/shared-secrets.ts';
import type { Runtime } from '../../engine/runtime.ts';
import { parseJson } from '../../platform/parse-json.ts';
import { readPrivateFile } from '../../platform/secrets-folder.ts';
import { replaceInBackground } from '../../platform/synced-files.ts';
import { rekeyOf } from '../../projections/agents/rekey.ts';
import { changesSection } from '../../projections/intent/intent.ts';
import { keyChangesFor, type SharedKeyChange } from '../../projections/keys/shared-keys.ts';
import type { Agents } from './agents.ts';

const actions = { installed: 'install', used: 'use', removed: 'remove' } as const satisfies Record<string, KeyAction>;
const fileBytesMax = 1_048_576;

export function followSharedKeys(node: Runtime, secrets: SharedSecrets, agents: Agents, stored: StoredKeys): void {
  const { engine, logger } = node;
  const file = join(node.folder, 'secrets', 'gossip.keys.applied');
  const text = readPrivateFile(node.host, file, fileBytesMax)?.toString() ?? '';
  const applied = new Set(z.array(z.string()).safeParse(parseJson(text)).data);
  let running: Promise<void> | undefined;

  /** Returns false if its key has not arrived yet. */
  async function apply({ action, fingerprint, secret, actor }: SharedKeyChange): Promise<boolean> {
    const own = stored.texts().find((key) => fingerprintOf(key) === fingerprint);
    const key = own ?? (secret === undefined ? undefined : secrets.get(secret));
    if (key === undefined) return action === 'removed';
    const steps = action === 'used' ? (['installed', 'used'] as const) : [action];
    for (const step of steps) {
      const outcome = await agents.gossip.keys[actions[step]](key);
      if ('error' in outcome) {
        logger.warn({ fingerprint, reason: outcome.error.message, remedy: outcome.error.remedy }, 'gossip key change of peer failed');
        // A primary key is not removed later either: by then, agents may still encrypt with it.
        return action === 'removed' && key === stored.texts()[0];
      }
      if (!outcome.changed) continue;
      const command = { kind: 'recordGossipKey', action: step, fingerprint, keys: outcome.keys.map((each) => each.fingerprint) } as const;
      await engine.execute({ actor: actor ?? { kind: 'system', name: 'peer' }, command });
    }
    if (action === 'removed') secrets.remove(key);
    return true;
  }

  async function applyAll(): Promise<void> {
    const changes = keyChangesFor(engine.state.intent, stored.texts().map(fingerprintOf));
    const due = changes.filter(({ id }) => !applied.has(id));
    for (const change of due) {
      if (!(await apply(change))) return;
      applied.add(change.id);
      const ids = changes.map(({ id }) => id).filter((id) => applied.has(id));
      await replaceInBackground(node.host.files, file, Buffer.from(JSON.stringify(ids)));
    }
    // The recipients of a rekey need not wait for their next heartbeat.
    if (due.length > 0 && rekeyOf(engine.state.intent) !== undefined)
      for (const agent of engine.state.trust.keys()) agents.announcer.refresh(agent);
  }

  function follow(): void {
    running = running
      ?.then(applyAll)
      .catch((error) => logger.warn({ reason: describeError(error).message }, 'gossip key change of peer failed'));
  }

  node.onChange(({ cause }) => void ('event' in cause && changesSection(cause.event, 'gossip-key') && follow()));
  secrets.onReceived(follow);
  node.onStart(
    () => {
      running = Promise.resolve();
      follow();
    },
    async () => {
      const last = running;
      running = undefined;
      await last;
    },
  );
}
