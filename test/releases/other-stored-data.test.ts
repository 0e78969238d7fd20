/** Nodes of this checkout start with the data of each release between the oldest and the newest one. */
import { outermostReleases, releases } from './recorded-releases.ts';
import { testStoredData } from './stored-data-tests.ts';

testStoredData(releases.filter((release) => !outermostReleases.includes(release)));
