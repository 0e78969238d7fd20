/** Worker thread that answers questions about the past. Started only by open-history.ts. */
import { constants, getPriority, setPriority } from 'node:os';
import { workerData } from 'node:worker_threads';
import { machineFiles } from '../platform/host/files.ts';
import { createAnswerer } from './history-answerer.ts';
import type { HistoryRequest, ThreadData } from './history-request.ts';
import { serveQuestions } from './threads/serve-questions.ts';
import { SettingError } from './what-if/policy-settings.ts';

/** Leaves a quarter of a contested processor. A thread cannot raise its priority again, so later questions must get by with that. */
const addedNiceness = 5;

function lowerPriority(): void {
  // Other systems would lower the whole process.
  if (process.platform !== 'linux') return;
  try {
    setPriority(Math.min(getPriority(process.pid) + addedNiceness, constants.priority.PRIORITY_LOW));
  } catch {
    // A sandbox may forbid it. The recording still pauses for publications.
  }
}

const answer = createAnswerer(machineFiles, workerData as ThreadData);
void serveQuestions<HistoryRequest>((request, read, { pause }) => {
  if (request.query === 'recordChanges' && request.changes?.hasLowPriority) lowerPriority();
  return answer(request, read, pause);
}, SettingError);
