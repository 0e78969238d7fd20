/** The part of `opengslb zones check` that concerns a move: its flags, the queries to a destination, and the text of the next step. */

import { InvalidArgumentError } from 'commander';
import { checkMove } from '../../../api/operations/zones.ts';
import { shellCommand } from '../../../base/shell-command.ts';
import { canonicalAddress } from '../../../base/values/addresses.ts';
import { domainName } from '../../../base/values/scalars.ts';
import { observeDestination } from '../../../dns/delegation/destination.ts';
import { delegationLimits } from '../../../dns/delegation/limits.ts';
import { withQueries } from '../../../dns/delegation/observe.ts';
import type { Answer, NodeClient } from '../../client/client.ts';
import type { Io } from '../../io.ts';
import { style } from '../../terminal/colours.ts';
import { plain } from '../../terminal/table.ts';

export interface MoveFlags {
  readonly to?: string | undefined;
  readonly unsigned?: boolean | undefined;
}

type Check = Answer<typeof checkMove>;

export function destinationArgument(text: string): string {
  const server = canonicalAddress(text) ?? domainName.safeParse(text).data;
  if (server === undefined) throw new InvalidArgumentError('Expected the name or IP address of a nameserver, without a port.');
  return server;
}

export async function checkZoneMove(io: Io, client: NodeClient, zone: string, { to, unsigned }: MoveFlags): Promise<Check> {
  const destination = to === undefined ? undefined : await destinationBody(io, zone, to);
  return client.call(checkMove, { params: { zone }, body: { unsigned: unsigned === true, destination } });
}

async function destinationBody(io: Io, zone: string, server: string) {
  const { nameservers, keys, dsRequests, keyTtlSeconds, problem } = await withQueries(
    io,
    [],
    delegationLimits.checkMs,
    new AbortController().signal,
    (queries) => observeDestination(io, zone, server, queries),
  );
  return {
    nameservers: nameservers.map(({ name, addresses }) => ({ name, addresses: [...addresses] })),
    keys: keys.map(({ flags, algorithm, keyTag, publicKey, signsKeys, isEverywhere }) => ({
      flags,
      algorithm,
      key_tag: keyTag,
      public_key: publicKey,
      signs_keys: signsKeys,
      everywhere: isEverywhere,
    })),
    ds_requests: dsRequests?.length ? [...dsRequests] : undefined,
    key_ttl_seconds: keyTtlSeconds,
    problem: problem ?? null,
  };
}

const indent = ' '.repeat(13);

export function recordLines({ add, remove }: Readonly<Record<'add' | 'remove', readonly string[]>>): readonly string[] {
  return [
    ...remove.map((record) => `${indent}${style.dim('remove')}  ${plain(record)}`),
    ...add.map((record) => `${indent}${style.dim('add')}     ${plain(record)}`),
  ];
}

export function moveLines(
  zone: string,
  { resolvers, next_step: step, may_be_leaving: mayBeLeaving }: NonNullable<Check['move']>,
): readonly string[] {
  const safeAt = plain(step.safe_at).replace('T', ' ').replace('.000Z', 'Z');
  const leaving = `if the zone is moving away, skip this step and run: ${shellCommand`opengslb zones check ${zone} --to NAMESERVER`}`;
  return [
    `${style.dim('now')}          ${plain(resolvers)}`,
    ...(mayBeLeaving && step.due ? [`${style.dim('note')}         ${leaving}`] : []),
    ...(step.due
      ? [`${style.strong('next step')}    ${plain(step.text)}`]
      : [
          `${style.strong('next step')}    wait until ${safeAt}, for the caches of resolvers, and check again`,
          `${style.dim('after that')}   ${plain(step.text)}`,
        ]),
    ...step.commands.map((command) => `${indent}${style.dim('run')}     ${plain(command)}`),
    ...recordLines(step),
  ];
}
