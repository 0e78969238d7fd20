/** The configuration in a recording of the first release lacks every later section, whatever its type says. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { openBundle } from '../../../src/history/bundle.ts';
import { createHistoryQueries } from '../../../src/history/history-queries.ts';
import { stateAt } from '../../../src/history/past-state.ts';
import { hostNamesOf } from '../../../src/projections/agents/host-names.ts';

for (const [name, folder] of Object.entries({ outage: 'test/fixtures/first-release', agents: 'replay-fixtures' })) {
  test(`finds the problems and names of hosts in the recording ${name}`, async () => {
    const bytes = readFileSync(new URL(`../../../${folder}/${name}.ndjson`, import.meta.url));
    const source = { ...(await openBundle(new Blob([bytes]), name)), node: name };
    const moment = { position: 60 };
    assert(Array.isArray((await createHistoryQueries(source, {}).problems(moment, 10)).problems));
    const state = await stateAt(source, moment, {});
    assert.equal(state.configuration?.configuration.publishers, undefined);
    assert.deepEqual(hostNamesOf(state), []);
  });
}
