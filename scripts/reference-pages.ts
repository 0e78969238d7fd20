/**
 * Generates the references of commands, routes, events and problems.
 *
 *     node scripts/reference-pages.ts
 */
import { realpathSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { commandReference } from './reference/commands.ts';
import { eventReference } from './reference/events.ts';
import { problemReference } from './reference/problems.ts';
import { routeReference } from './reference/routes.ts';

/** The content of each page, by its path. */
export async function referencePages(): Promise<Readonly<Record<string, string>>> {
  return {
    'docs/commands.md': await commandReference(),
    'docs/routes.md': await routeReference(),
    'docs/events.md': eventReference(),
    'docs/problems.md': problemReference(),
  };
}

if (process.argv[1] !== undefined && realpathSync(process.argv[1]) === fileURLToPath(import.meta.url)) {
  for (const [path, text] of Object.entries(await referencePages())) writeFileSync(new URL(`../${path}`, import.meta.url), text);
}
