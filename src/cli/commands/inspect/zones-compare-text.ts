/** The result of `opengslb zones compare` for a terminal. Long lists are cut, because `--json` has them whole. */
import type { ReviewedComparison } from '../../../dns/comparison/compare-zone.ts';
import { type Loss, leavesUnknown, type NameDifference, type NotCompared, type ShownOutcome } from '../../../dns/comparison/judge-name.ts';
import { counted, firstOf } from '../../../projections/problems/words.ts';
import { style } from '../../terminal/colours.ts';
import { plain } from '../../terminal/table.ts';

const differencesMax = 200;
/** For the lists that need no action. */
const othersMax = 20;

const meanings: Readonly<Record<NameDifference['kind'], string>> = {
  missing: 'only at the provider',
  extra: 'only on the overwatches',
  changed: 'other records',
  response: 'another response',
  ttl: 'another TTL',
  apex: 'each provider has its own',
  nameserver: 'the name of an overwatch',
  'nested-zone': 'a zone of these overwatches, which the provider delegates too',
  'empty-name': 'a name without records, which the provider denies',
};

export function comparisonText(zone: string, compared: ReviewedComparison): string {
  const { result, differences, losses, accepted, ttl_differences: ofTtl, expected, not_compared: notCompared } = compared;
  const summary = {
    matches: style.good('no difference that matters'),
    differs: style.bad(counted(differences.length + losses.length, 'difference')),
    unknown: style.odd(compared.names === 0 ? 'unknown, because nothing was compared' : 'unknown, because not everything was compared'),
  }[result];
  const head = [
    `${style.strong(zone)}: ${summary}`,
    `  ${style.dim('provider')}   ${compared.provider_servers.join(', ') || 'none'}`,
    `  ${style.dim('overwatch')}  ${compared.overwatch_servers.join(', ') || 'none'}`,
    `  ${style.dim('asked')}      ${counted(compared.questions, 'question')} about ${counted(compared.names, 'name')}`,
  ];
  const remedy =
    'correct the copy to which the zone moves, and compare again before the delegation changes; --accept NAME:TYPE allows an intended difference';
  return [
    head,
    section('Differences', cut(differences, differencesMax, differenceLines)),
    section('Differences that answers do not show', cut(losses, differencesMax, lossLines)),
    section(
      'Accepted',
      cut(accepted, othersMax, ({ name, type }) => [`${name} ${type}`]),
    ),
    section('Differences of TTL only', cut(ofTtl, othersMax, ttlLines)),
    section('Expected differences', cut(expected, othersMax, differenceLines)),
    section('Not compared', [...notComparedLines(notCompared), 'keys and signatures, because each signer has its own']),
    result === 'differs' ? [`${style.dim('what to do:')} ${remedy}`] : [],
  ]
    .flatMap((lines) => (lines.length === 0 ? [] : lines.join('\n')))
    .join('\n\n');
}

function section(title: string, lines: readonly string[]): readonly string[] {
  return lines.length === 0 ? [] : [style.strong(title), ...lines.map((line) => `  ${line}`)];
}

function cut<T>(all: readonly T[], count: number, linesOf: (each: T) => readonly string[]): readonly string[] {
  return [...all.slice(0, count).flatMap(linesOf), ...(all.length > count ? [`${all.length - count} more; --json lists all`] : [])];
}

const lossLines = ({ name, type, message }: Loss): readonly string[] => [plain(`${name} ${type}: ${message}`)];

function differenceLines({ name, type, kind, provider, overwatch }: NameDifference): readonly string[] {
  return [`${name} ${type}: ${meanings[kind]}`, ...sideLines('provider', provider), ...sideLines('overwatch', overwatch)];
}

/** The servers are named only if those of one side disagree. */
function sideLines(side: string, groups: readonly ShownOutcome[]): readonly string[] {
  return groups.flatMap(({ servers, response, records }) =>
    [...(response === 'NOERROR' ? [] : [response]), ...records].map(
      (text) => `  ${style.dim(side.padEnd(9))}  ${plain(text)}${groups.length > 1 ? style.dim(`  at ${servers.join(', ')}`) : ''}`,
    ),
  );
}

function ttlLines({ name, type, provider, overwatch }: NameDifference): readonly string[] {
  const seconds = (groups: readonly ShownOutcome[]): string => [...new Set(groups.flatMap(({ ttl }) => ttl ?? []))].join(' or ');
  return [`${name} ${type}: provider ${seconds(provider)} s, overwatch ${seconds(overwatch)} s`];
}

function notComparedLines(all: readonly NotCompared[]): readonly string[] {
  const names = new Map<string, string[]>();
  for (const { name, reason, message } of all) {
    const list = names.getOrInsertComputed(leavesUnknown[reason] ? style.odd(plain(message)) : plain(message), () => []);
    if (name !== null) list.push(name);
  }
  return Array.from(names, ([message, list]) => (list.length === 0 ? message : `${firstOf(list)}: ${message}`));
}
