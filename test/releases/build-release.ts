/** Builds the release that tests run. This precedes the tests, which have no network for an installation of packages. */
import { buildCommit, newestRelease } from './programs.ts';

await buildCommit(newestRelease);
