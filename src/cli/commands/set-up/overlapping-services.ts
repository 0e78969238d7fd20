/** Tells who else has the names of a new token or rule, because `apply --prune` removes all names of its token that the file lacks. */
import type { listApiTokens } from '../../../api/operations/api-tokens.ts';
import { serviceName } from '../../../base/values/scalars.ts';
import { matchesAny } from '../../../projections/configuration/wildcards.ts';
import type { Answer } from '../../client/client.ts';
import type { Io } from '../../io.ts';
import { warn } from '../../terminal/node-flags.ts';

interface Holder {
  /** Such as `rule shop`. */
  readonly title: string;
  readonly services?: readonly string[] | undefined;
  readonly actions?: readonly string[] | undefined;
}

const mayApply = ({ actions }: Holder): boolean => actions?.includes('apply') === true;

/** `listed`: from before the change, so it may have the rule that `own` replaces. */
export function warnOfOverlaps(io: Io, own: Holder, listed: Answer<typeof listApiTokens> | undefined): void {
  const names = own.services?.map((name) => serviceName.safeParse(name).data ?? name) ?? [];
  const others: readonly Holder[] = [
    ...(listed?.tokens ?? []).filter(({ status }) => status === 'valid').map((token) => ({ ...token, title: `token ${token.name}` })),
    ...(listed?.rules ?? []).map((rule) => ({ ...rule, title: `rule ${rule.name}` })),
  ];
  for (const other of others.filter((each) => each.title !== own.title && (mayApply(own) || mayApply(each)))) {
    const { title, services = [] } = other;
    const shared = services.find((name) => matchesAny(name, names)) ?? names.find((name) => matchesAny(name, services));
    if (shared === undefined) continue;
    warn(io, `${title} has ${shared} too, so "apply --prune" with one of the two can remove names of the other; use --prune-names`);
  }
}
