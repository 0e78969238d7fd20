/** The manual that the build has rendered into the package. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { PageTexts } from '../../base/manual-page.ts';

/** The path is the same from `src/` and from `dist/`. */
export const builtManual = fileURLToPath(new URL('../../../dist/manual/', import.meta.url));

export const readPageTexts = async (folder: string): Promise<PageTexts> => JSON.parse(await readFile(join(folder, 'pages.json'), 'utf8'));
