/** One term for one idea: rejects words that the standard terms replace, in names, messages, comments and documents. */
import type { Complaint } from './parsed-source.ts';
import type { TextFile } from './texts.ts';

/** The rejected word, and the term of `docs/glossary.md` to use. Words with an ordinary meaning as well are left to readers. */
export const terms: Readonly<Record<string, string>> = {
  beats: 'heartbeats',
  bleeds: 'weight reductions',
  'call off': 'cancel',
  'called off': 'cancelled',
  'carried out': 'executed',
  'carry out': 'execute',
  ears: 'message dispatcher',
  everybody: 'the clients, nodes or members that are meant',
  farewell: 'leave',
  'in force': 'active',
  'last resort': 'fallback tier',
  nobody: 'no client, node or member',
  'request key': 'idempotency key',
  rumour: 'broadcast',
  shelf: 'cache',
  'sign of life': 'heartbeat, or watchdog ping',
  somebody: 'the client, node or member that is meant',
  spoke: 'answer variant',
  'stands by': 'is a standby',
  standings: 'statuses, or failover states',
  steered: 'load-balanced',
  unfit: 'unhealthy',
  unproven: 'unknown',
  verdict: 'effective status, or result',
  wheel: 'answer set',
  whoever: 'the client, node or member that is meant',
};

/** This table, and files that quote earlier releases. */
const exempt =
  /^(src\/events\/first-release\.ts|test\/unit\/events\/first-release\.test\.ts|test\/house\/words\.ts|CHANGELOG\.md|(src\/base|docs|test\/unit\/base|test\/e2e)\/compatibility[/.])/;
export const isExemptFromTerms = (path: string): boolean => exempt.test(path);

// A word in backquotes names a thing of other software, such as the user `nobody`.
const rejected = new RegExp(`(?<!\`)\\b(${Object.keys(terms).join('|')})s?\\b`, 'gi');

/** `inForce`, `in_force` and `in-force` become `in force`; lines stay where they are. */
const spaced = (text: string) => text.replace(/([a-z0-9])([A-Z])/g, '$1 $2').replace(/[_-]/g, ' ');

export function termsAreOfTheGlossary(files: readonly TextFile[]): readonly Complaint[] {
  return files.flatMap(({ path, text }) => {
    const words = spaced(text);
    return [...words.matchAll(rejected)].map(({ 1: match = '', index }) => {
      const line = words.slice(0, index).split('\n').length;
      const word = match.toLowerCase();
      return `${path}:${line}: "${word}": use "${terms[word]}"`;
    });
  });
}
