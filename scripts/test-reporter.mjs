/**
 * Formats the results of a test run: one line per file, complete failures, skipped tests, diagnostics of tests, and node's summary
 * lines (`# tests N`, ...). Output of tests has a prefix, so that it cannot be mistaken for a summary line.
 */
import { relative } from 'node:path';
import { inspect } from 'node:util';
import { cpuLine, cpuSeconds } from './cpu-time.mjs';

const summaryLine = /^(?:tests|suites|pass|fail|cancelled|skipped|todo|duration_ms) [\d.]+$/;

/** `unsettled-tests.mjs` is loaded under a path below each test file. */
const shown = (path) => relative(process.cwd(), path.replace(/\/node:test$/, ''));
/** If several files share a process, each file is a suite with its path as the name. */
const isSharing = (event) => event.nesting === 0 && event.details?.type === 'suite' && event.name.endsWith('.test.ts');
const isFile = (event) => event.name === event.file || isSharing(event);
/** The generated file that loads them. */
const isShared = (event) => event.name === event.file && event.name.endsWith('.mjs');
const pathOf = (event) => (isSharing(event) ? event.name : shown(event.file));

/** A syntax error contains its complete line, which is the complete file after compilation. */
const lineMax = 1_000;
const shortened = (line) => (line.length > lineMax ? `${line.slice(0, lineMax)} ...` : line);

const prefixed = (text, prefix) =>
  text
    .replace(/\n$/, '')
    .split('\n')
    .map((line) => `${prefix}${shortened(line)}\n`)
    .join('');

/** Whether a suite failed only because of its tests, which are already reported. */
const onlyByChildren = (event) =>
  event.details.error?.failureType === 'subtestsFailed' ||
  (event.details.type === 'suite' && event.details.error?.failureType !== 'hookFailed');

/** Message and stack of an error and its causes, without node's internal frames. */
function errorText(error) {
  if (!(error instanceof Error)) return inspect(error);
  const stack = (error.stack ?? String(error))
    .replace(/\n +at [^\n]*\bnode:internal\/[^\n]*/g, '')
    .replace(/\n +at [^\n]*<anonymous>\)$/, '');
  return error.cause === undefined ? stack : `${stack}\ncaused by ${errorText(error.cause)}`;
}

/** The file of a test, and its title with those of its suites. `titles`: of the tests that have started, by nesting. */
function placeOf(event, titles) {
  const shares = titles[0]?.endsWith('.test.ts') && titles[0] !== event.file;
  const own = isFile(event) ? [pathOf(event)] : [...titles.slice(shares ? 1 : 0, event.nesting), event.name];
  return { path: shares ? titles[0] : event.file && shown(event.file), title: own.join(' > ') };
}

function failure(event, titles) {
  const { path, title } = placeOf(event, titles);
  const error = event.details.error;
  const where = path === undefined ? '' : `  in ${path}\n`;
  return `\n✖ ${title}\n${where}${prefixed(errorText(error?.cause ?? error), '    ')}\n`;
}

function skip(event, titles) {
  const { path, title } = placeOf(event, titles);
  const reason = typeof event.skip === 'string' ? event.skip : 'no reason given';
  return `# skip ${[`${path}: ${title}`, reason].map((text) => text.replace(/\s+/g, ' ')).join('\t')}\n`;
}

export default async function* report(events) {
  const titles = [];
  const empty = [];
  const lines = [];
  /** Files in shared processes that contain tests. */
  const tested = new Set();
  for await (const { type, data } of events) {
    if (type === 'test:start') {
      titles.splice(data.nesting, titles.length, data.name);
      if (data.nesting > 0) tested.add(titles[0]);
    } else if (type === 'test:complete' && isFile(data)) {
      if (isShared(data)) continue;
      if (!isSharing(data)) yield cpuLine(pathOf(data), cpuSeconds());
      yield `${data.details.passed === false ? '✖' : '✔'} ${pathOf(data)} (${(data.details.duration_ms / 1000).toFixed(2)} s)\n`;
    } else if (type === 'test:pass' && isFile(data)) {
      // Node reports a file as a test only if the file contains no tests.
      empty.push(pathOf(data));
    } else if (type === 'test:pass' && data.skip !== undefined) {
      yield skip(data, titles);
    } else if (type === 'test:fail' && (!onlyByChildren(data) || (isSharing(data) && !tested.has(data.name)))) {
      yield failure(data, titles);
    } else if (type === 'test:stdout' && data.message.startsWith('# cpu ')) yield data.message;
    else if (type === 'test:stdout' || type === 'test:stderr') yield prefixed(data.message, '  | ');
    else if (type === 'test:diagnostic') {
      if (data.nesting === 0 && summaryLine.test(data.message)) lines.push(data.message);
      else yield prefixed(data.message, '  · ');
    }
  }
  for (const path of empty) if (!tested.has(path)) yield `# no test in ${path}\n`;
  for (const line of lines) yield `# ${line}\n`;
}
