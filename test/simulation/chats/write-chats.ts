/**
 * Writes the chat of each incident to FOLDER/NN.txt, for a reader who knows nothing else, and prints what is true at its end:
 * `node test/simulation/chats/write-chats.ts FOLDER [NUMBER...]`.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { incidents } from './incidents.ts';
import { play } from './play.ts';

const [folder = 'chats', ...numbers] = process.argv.slice(2);
const timeOf = (at: number): string => new Date(at).toISOString().slice(11, 19);

mkdirSync(folder, { recursive: true });
for (const [index, incident] of incidents.entries()) {
  if (numbers.length > 0 && !numbers.map(Number).includes(index + 1)) continue;
  const number = String(index + 1).padStart(2, '0');
  const { report, chat, harmed } = await play(incident);
  const messages = chat.map(({ at, text }) => `[${timeOf(at)}] ${text}\n\n`);
  writeFileSync(join(folder, `${number}.txt`), `${messages.join('')}It is now ${timeOf(report.to)}.\n`);
  const errors = harmed.length > 0 ? `yes (${harmed.join(', ')})` : 'no';
  const repair = `${incident.broken.join(' and ') || 'none'}${incident.also ? ` (also ${incident.also})` : ''}`;
  const lost = report.clients.map(({ failed, requests }) => `${Math.round(((failed / requests) * (report.to - report.from)) / 1_000)} s`);
  console.log(`${number} errors now: ${errors}; repair: ${repair}; lost: ${lost.join(', ')}; story: ${incident.story}`);
}
