/** What a joining agent receives beside the gossip key. An invitation without backends admits a log reader. Each rule throws a `ProgramError`. */
import { formerLogFields } from '../../base/former-fields.ts';
import { ProgramError } from '../../base/program-error.ts';
import { hostsWithoutLog, newReader, requireServed } from '../../commands/agents/log-readers.ts';
import { isRejection } from '../../commands/command.ts';
import type { Configured } from '../../commands/intent/intent-values.ts';
import { agentRegion } from '../../commands/intent/join-rules.ts';
import type { Engine } from '../../engine/engine.ts';
import type { Randomness } from '../../platform/host/randomness.ts';
import { readerEntry } from '../../projections/agents/log-readers.ts';
import { readerTokenName } from '../../projections/agents/reader-tokens.ts';
import { tokenNameOf } from '../../projections/configuration/wildcards.ts';
import { hostsOf } from '../../projections/hosts/hosts.ts';
import { someNames } from '../../projections/waits/drain-status.ts';
import type { Invitation } from '../peers/invitations.ts';
import type { AgentAdmission, JoinRequest } from '../peers/join-protocol.ts';
import type { Sharing } from '../peers/sharing.ts';

interface Parts extends Pick<Sharing, 'origin'> {
  readonly agentToken: (service: string) => Promise<string>;
}

export async function admitAgent(
  randomness: Randomness,
  engine: Engine,
  { origin, agentToken }: Parts,
  { backends, region: invited, healthPath, by }: Invitation,
  { region: wanted, name = '', addresses = [], logs }: Extract<JoinRequest, { role: 'agent' }>,
): Promise<Omit<AgentAdmission, 'gossip'>> {
  const state = engine.state as Configured;
  if (backends.length === 0 && (logs === undefined || wanted !== undefined))
    throw new ProgramError(
      'the token is for an agent that only reads access logs',
      'join with --access-log PATH and without --region; or invite with --name',
    );
  const reader = backends.length === 0 ? newReader(state, addresses, name, logs?.isNamed === true) : undefined;
  const services = reader?.services ?? [...new Set(backends.map(({ service }) => service))];
  const region = reader?.region ?? agentRegion(state, services, invited, wanted);
  requireServed(logs?.names ?? [], services);
  const admission = {
    role: 'agent' as const,
    region,
    healthPath,
    backends,
    hasOverwatch: hostsOf(state).some((each) => each.overwatch !== undefined && each.addresses.some((own) => addresses.includes(own))),
    logs: logs && {
      services: someNames(services),
      siblings: hostsWithoutLog(state, addresses, services),
      ...formerLogFields,
    },
  };
  const tokensFor = (names: readonly string[]) =>
    Promise.all(names.map(async (each): Promise<[string, string]> => [tokenNameOf(state.configuration, each), await agentToken(each)]));
  if (reader === undefined) return { ...admission, tokens: await tokensFor(services) };

  // Each join has a new token, so an earlier agent of this name gains no right from it.
  const token = readerTokenName(randomness.bytes(8).toString('hex'));
  const command = { kind: 'setEntries', entries: [readerEntry(reader.name, { token, addresses: [...addresses] })], force: true } as const;
  const outcome = await engine.execute({ actor: by, origin, reason: `${reader.name} joined`, command });
  if (isRejection(outcome)) throw new ProgramError(outcome.error, outcome.remedy);
  return { ...admission, name: reader.name, tokens: await tokensFor([token]) };
}
