/**
 * Counts which rows of the truth tables of an answer a search has reached. The code below a table keeps its order and returns once for
 * each row, so a row is a `return` statement of the built program, and V8's coverage tells whether it ran.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { Session } from 'node:inspector/promises';

const folder = new URL('../../../dist/projections/answers/', import.meta.url);
/** A line of a comment that has columns. */
const tableRow = /^\s*\* {5}\S.* {2}\S/m;

/** The beginnings of rows that the search cannot reach, by the reason. */
const leftOut = Object.values({
  'is a broken invariant': ['fallback.js fallbackOf: default:'],
  'guards against an event that no command records': ['primary.js evolveChosenPrimary: if (known === undefined)'],
  'needs an overwatch inside a cluster, as in bypassed-balancers.test.ts': [
    'candidate-tiers.js standingWithOtherFamily: if (entry.rank === ranks.passesInside)',
    "fallback.js fallbackOf: if (decidedBy === 'validation' && passesOnlyInside",
    'takeover.js takesOverAtOnce: if (outside',
  ],
  'needs a server with a DNS name': ['primary.js determinePrimary: if (awaitsName', 'primary.js followsUnresolvedName: return'],
  'needs a name of a cluster whose standbys have only IPv6': ['only-primary.js answeredWhileAwaiting: if (!candidates.some'],
  'needs a name of a cluster that outlives its configured wildcard': ['wildcard-answer.js servingWildcardOf: return undefined'],
  'needs two ports at one address': ['candidate-tiers.js isWorse'],
  'needs an overwatch without checks': ['fallback.js hasWorkedAfter: return status'],
}).flat();

function rowsOf(file: string) {
  const text = readFileSync(new URL(file, folder), 'utf8');
  if (!tableRow.test(text)) return [];
  return Array.from(text.matchAll(/(?<=^ *)return\b.*/gm), ({ 0: statement, index }) => {
    const before = text.slice(0, index);
    const name = Array.from(before.matchAll(/^(?:export )?(?:function\*? |const )(\w+)/gm)).at(-1)?.[1];
    const line = before.split('\n').at(-2)?.trim() ?? '';
    return { file, index, name: `${file} ${name}: ${/^(if|case|default)\b/.test(line) ? line : statement}` };
  });
}

/** Call it before the program is loaded. Returns a function that lists the rows, with whether each ran since its previous call. */
export async function countRows(): Promise<() => Promise<Record<string, boolean>>> {
  const rows = readdirSync(folder)
    .filter((file) => file.endsWith('.js'))
    .flatMap(rowsOf)
    .filter(({ name }) => !leftOut.some((beginning) => name.startsWith(beginning)));
  const session = new Session();
  session.connect();
  await session.post('Profiler.enable');
  await session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
  return async () => {
    const { result } = await session.post('Profiler.takePreciseCoverage');
    const rangesOf = new Map(result.map(({ url, functions }) => [url, functions.flatMap(({ ranges }) => ranges)]));
    // Ranges are nested, and the innermost comes last.
    const hasRun = ({ file, index }) =>
      rangesOf.get(new URL(file, folder).href)?.findLast(({ startOffset, endOffset }) => startOffset <= index && index < endOffset)?.count >
      0;
    return Object.fromEntries(rows.map((row) => [row.name, hasRun(row)]));
  };
}
