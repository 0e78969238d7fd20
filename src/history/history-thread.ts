/** Worker thread that answers questions about the past. Started only by open-history.ts. */
import { workerData } from 'node:worker_threads';
import { machine } from '../platform/host/machine.ts';
import { createAnswerer } from './history-answerer.ts';
import type { ThreadData } from './history-request.ts';
import { serveQuestions } from './threads/serve-questions.ts';
import { SettingError } from './what-if/policy-settings.ts';

void serveQuestions(createAnswerer(machine.files, workerData as ThreadData), SettingError);
