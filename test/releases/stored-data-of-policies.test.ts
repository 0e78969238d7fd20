/** The data of policies of each release between the oldest and the newest one. */
import { innerReleases } from './recorded-releases.ts';
import { testStoredData } from './stored-data-tests.ts';

testStoredData(innerReleases, 'policies');
