/** Nodes of this checkout start with the data of the oldest and the newest release. `other-stored-data.test.ts` has the releases between them. */
import { outermostReleases } from './recorded-releases.ts';
import { testStoredData } from './stored-data-tests.ts';

testStoredData(outermostReleases);
