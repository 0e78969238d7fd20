/** The generated references of commands, routes, events and problems follow the source. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { referencePages } from '../../../scripts/reference-pages.ts';
import { read } from '../../house/source.ts';

for (const [path, text] of Object.entries(await referencePages())) {
  test(`${path} is up to date`, () => {
    assert(read(path) === text, `${path} is outdated: run npm run documents`);
  });
}
