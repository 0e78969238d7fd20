/** The process of a soak. Its argument is a `Soak` as JSON, and the last line of its output has the figures. */
import { register } from 'node:module';
import type { Soak } from './campaign.ts';
import { edits } from './collections.ts';

const soak: Soak = JSON.parse(process.argv[2] as string);
register('./edit-sources.mjs', import.meta.url, { data: [...edits, ...(soak.faults ?? [])] });
const { runSoak } = await import('./run-soak.ts');
console.log(JSON.stringify(await runSoak(soak)));
