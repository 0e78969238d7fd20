/**
 * `opengslb zones check --resolver`: sets the answers of a resolver against the log of a node. The command line asks the resolver itself:
 * it may serve only the operator's network, and no token can make a node send queries to an address of its holder's choice.
 */

import { findOrigins, listZones } from '../../../api/operations/zones.ts';
import { shellCommand } from '../../../base/shell-command.ts';
import { splitHostPort } from '../../../base/values/host-port.ts';
import type { CheckResult } from '../../../dns/delegation/findings.ts';
import { queryResolver, resolverResultOf } from '../../../dns/delegation/resolver-answer.ts';
import { resolverAddress } from '../../../events/settings/fields.ts';
import { firstOf } from '../../../projections/problems/words.ts';
import type { Answer, NodeClient } from '../../client/client.ts';
import type { Io } from '../../io.ts';
import { style } from '../../terminal/colours.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { reportIncomplete } from '../../terminal/node-flags.ts';
import { parsedBy } from '../../terminal/setting-arguments.ts';
import { plain } from '../../terminal/table.ts';

interface CheckedName extends Omit<Answer<typeof findOrigins>, 'generated_at'> {
  readonly result: CheckResult;
  readonly rcode: string | null;
  readonly failure: string | null;
}

export const resolverArgument = parsedBy(resolverAddress, 'an IP address such as 192.0.2.2, with its port if that is not 53');

/** `name`: a zone, whose load-balanced names are compared, or one name. Undefined: all zones. */
export async function checkResolver(
  io: Io,
  client: NodeClient,
  resolver: string,
  name: string | undefined,
): Promise<readonly CheckedName[]> {
  const { host: address, port = 53 } = splitHostPort(resolver);
  const checked: CheckedName[] = [];
  for (const each of await namesOf(io, client, name)) {
    const answer = await queryResolver(io, { address, port }, each);
    const { current, answers } = await client.call(findOrigins, { params: { name: each }, query: { answers: answer.answers.join(',') } });
    const origins = answers.map(({ origin }) => origin);
    const result = resolverResultOf(answer, origins, current.length > 0);
    checked.push({ name: each, result, rcode: answer.rcode ?? null, failure: answer.failure ?? null, answers, current });
  }
  return checked;
}

async function namesOf(io: Io, client: NodeClient, name: string | undefined): Promise<readonly string[]> {
  const zones = (await client.call(listZones)).zones.filter((zone) => name === undefined || zone.name === name);
  for (const zone of zones) {
    if (zone.name_count > zone.names.length)
      reportIncomplete(io, `${zone.name} has ${zone.name_count} names; only the first ${zone.names.length} are compared`);
  }
  const names = zones.flatMap((zone) => zone.names);
  if (names.length > 0) return names;
  if (name !== undefined) return [name];
  throw new CommandFailure('the node has no load-balanced names', exitCodes.failed, 'give the name to ask the resolver for');
}

export function resolverText(resolver: string, names: readonly CheckedName[]): string {
  return names
    .flatMap((checked) => [`${style.strong(plain(checked.name))} at ${resolver}`, ...nameLines(checked).map((line) => `  ${line}`)])
    .join('\n');
}

function nameLines({ name, result, rcode, failure, answers, current }: CheckedName): readonly string[] {
  const paints = { current: style.good, cached: style.good, expired: style.bad, never: style.bad, unknown: style.odd } as const;
  const lines = answers.map(({ answer, origin, text }) => `${plain(answer)}  ${paints[origin](plain(text))}`);
  if (failure !== null) lines.push(style.odd(`cannot ask the resolver: ${plain(failure)}`));
  if (rcode !== null || lines.length === 0) lines.push((result === 'differs' ? style.bad : style.dim)(rcode ?? 'no address'));
  if (result === 'matches') return lines;
  lines.push(`this node answers with ${plain(firstOf(current)) || 'no address'}`);
  const remedy = `run "opengslb zones check" and "${shellCommand`opengslb explain ${name} --all`}"; if both agree, flush the name in the resolver`;
  return result === 'differs' ? [...lines, `${style.dim('what to do:')} ${remedy}`] : lines;
}
