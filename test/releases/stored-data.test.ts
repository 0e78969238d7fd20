/** Nodes of this checkout start with the data of the oldest and the newest release. The files `stored-data-of-*` have the releases between them. */
import { outermostReleases } from './recorded-releases.ts';
import { testStoredData } from './stored-data-tests.ts';

testStoredData(outermostReleases);
