import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LogError } from '../../../../src/engine/log/log.ts';
import { executeReports } from '../../../../src/inputs/agents/execute-reports.ts';

const stored = { events: [], repeated: false };

test('lets the log buffer the names of a cluster and a leave, and reports them as stored only while the disk works', async () => {
  for (const logError of [undefined, new LogError('log-unavailable', 'the disk is full', 'make room')]) {
    const buffered: string[] = [];
    async function execute({ command }, { mayBuffer }) {
      if (mayBuffer) buffered.push(command.kind);
      return stored;
    }
    const report = (kind: string) => executeReports({ execute, logError }, { spend() {} })({ command: { kind }, actor: { kind: 'agent' } });
    for (const kind of ['receiveNames', 'agentLeft']) assert.equal((await report(kind)).rejected, logError?.code);
    await report('pinAgent');
    assert.deepEqual(buffered, ['receiveNames', 'agentLeft']);
  }
});
