/** Problems of the node itself. */
import type { Facts } from './facts.ts';
import type { Rule } from './rule.ts';
import { thisNode } from './words.ts';

/** What is not ready or degraded, as one sentence; empty: nothing. */
export function shortcomingsText({ unready = [], isLogWritable = true, databaseErrors = [] }: Partial<Facts>): string {
  return [...unready, ...(isLogWritable ? [] : ['log is not writable, commands are rejected']), ...databaseErrors].join(', and ');
}

/** The first three share the sentence of `shortcomingsText`, so only the worst of them is listed. */
export const nodeRules = {
  'node-not-ready': {
    meaning: 'DNS does not answer, the first keys or check results are missing, or a monitor node does not reach its lease store',
    severities: ['critical'],
    remedy: 'After a start, wait for the first checks; otherwise read the log of the node.',
    runbook: 'runbooks/node-down.md',
    find(facts) {
      if (!facts.unready?.length) return [];
      return [{ subject: thisNode, title: 'This node is not ready', text: `not ready: ${shortcomingsText(facts)}` }];
    },
  },
  'log-not-writable': {
    meaning: 'A node that is ready cannot store events',
    severities: ['warning'],
    remedy: 'Free space on the disk of the data directory, or repair it.',
    runbook: 'runbooks/log-not-writable.md',
    find(facts) {
      if (facts.unready?.length || facts.isLogWritable !== false) return [];
      return [{ subject: thisNode, title: 'The log is not writable', text: shortcomingsText(facts) }];
    },
  },
  'geo-database-unusable': {
    meaning: 'A geolocation database is missing or cannot be used, on a node without the two problems above',
    severities: ['warning'],
    remedy: 'Put a valid database at the configured path.',
    runbook: 'routing-by-location.md#countries',
    find(facts) {
      if (facts.unready?.length || facts.isLogWritable === false || !facts.databaseErrors?.length) return [];
      return [{ subject: thisNode, title: 'A geolocation database cannot be used', text: shortcomingsText(facts) }];
    },
  },
  'checks-late': {
    meaning: 'Checks started late in the last minute',
    severities: ['warning'],
    remedy: 'Give the node more resources, or use longer intervals.',
    runbook: 'runbooks/checks-late.md',
    find: ({ delays = [] }) =>
      delays.map(({ message, remedy }) => ({ subject: thisNode, title: 'Health checks are late', text: `${message}: ${remedy}`, remedy })),
  },
} satisfies Record<string, Rule>;
