/** The peers of an overwatch: those of its configuration file and those that joined, without the removed ones. */
import { z } from 'zod';
import type { Configuration } from '../events/settings/configuration.ts';
import type { ActiveConfiguration } from './configuration.ts';
import { type Intent, wholeEntry } from './intent.ts';

export interface Member {
  readonly url: string;
  readonly fingerprint: string;
}

/** The value of an entry in the section `peer`, whose name is a fingerprint. */
export const memberValue = z.object({ url: z.url() });

/** `dnssec.key_sync` is the earlier place of these settings, and applies only while DNSSEC is enabled. */
export function peerSettings({ peers = [], peer_address: address, dnssec }: Configuration['overwatch']): {
  readonly listenAddress: string | undefined;
  readonly peers: readonly Member[];
} {
  const keySync = dnssec.enabled ? dnssec.key_sync : undefined;
  return {
    listenAddress: address ?? keySync?.listen_address,
    peers: [...(keySync?.peers ?? []), ...peers].flatMap(({ url, fingerprint }) =>
      fingerprint === undefined ? [] : [{ url, fingerprint }],
    ),
  };
}

/** May contain this node itself. The URL of the file takes precedence. */
export function membersOf({
  configuration,
  intent,
}: {
  readonly configuration: ActiveConfiguration | undefined;
  readonly intent: Intent;
}): readonly Member[] {
  const listed = configuration === undefined ? [] : peerSettings(configuration.configuration.overwatch).peers;
  const members = new Map(listed.map((member) => [member.fingerprint, member]));
  for (const [fingerprint, entries] of intent.get('peer') ?? []) {
    const value = wholeEntry(entries)?.value;
    const joined = memberValue.safeParse(value).data;
    if (value === null) members.delete(fingerprint);
    else if (joined !== undefined && !members.has(fingerprint)) members.set(fingerprint, { url: joined.url, fingerprint });
  }
  return [...members.values()];
}
