/** `opengslb status --all`: shows the problems of the nodes of a context and their peers, compares them, and states what it compared. */

import { getDrift } from '../../../api/operations/peers/drift.ts';
import { shellCommand } from '../../../base/shell-command.ts';
import { commonSections, type Difference, excerptsOf, remedyOfDifferences } from '../../../history/node-differences.ts';
import { overrideSubject } from '../../../projections/drift/override-subject.ts';
import { sectionNoun } from '../../../projections/intent/subject-label.ts';
import { severities } from '../../../projections/problems/severities.ts';
import { counted } from '../../../projections/problems/words.ts';
import type { NodeClient } from '../../client/client.ts';
import { fetchSections, sectionDifferences, suspendedNotes } from '../../client/drift.ts';
import { type NodeOutcome, noneReachable } from '../../client/many-nodes.ts';
import type { NodeError } from '../../client/node-error.ts';
import { fetchAnswers, fetchStatus, type NodeStatus } from '../../client/node-status.ts';
import {
  countLines,
  fetchProblems,
  isLine,
  keyOf,
  type NodeProblems,
  problemFields,
  problemsOfNodes,
  type SeenProblem,
  unreachable,
} from '../../client/problems/problems.ts';
import { oldRelease } from '../../client/transport/release-check.ts';
import { aliasDifferences } from '../../comparison/alias-differences.ts';
import { differencesOfNodes } from '../../comparison/differences.ts';
import { type EmptiedService, emptiedServices } from '../../comparison/emptied-services.ts';
import { isBetweenReleases } from '../../comparison/release-differences.ts';
import { selectedAdvice } from '../../contexts/selected-advice.ts';
import type { Io } from '../../io.ts';
import { style } from '../../terminal/colours.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { type NodeFlags, printJson } from '../../terminal/node-flags.ts';
import { problemLines, problemsShown } from '../../terminal/problem-lines.ts';
import { nodeFailureOf, overwatchesOf } from '../../terminal/side-by-side.ts';
import { columns, plain } from '../../terminal/table.ts';

/** Longer lists are for `--json`. */
const differencesShown = 40;
const notesShown = 10;

interface Note {
  readonly subject: string;
  readonly text: string;
  readonly command: string | undefined;
  readonly nodes: readonly string[];
}

async function readNode(client: NodeClient) {
  const [status, problems, sections, drift] = await Promise.all([
    fetchStatus(client),
    fetchProblems(client),
    fetchSections(client),
    client.call(getDrift),
  ]);
  return { ...problems, client, version: status.version, status, sections, drift, ...(await fetchAnswers(client)) };
}
type ReadNode = Awaited<ReturnType<typeof readNode>>;

/**
 * 4 if nodes differ; otherwise 3 if a node is unreachable or not ready, because its data is unknown or incomplete; otherwise 1, as without
 * `--all`, for a critical problem. Nodes also agree when all servers have failed, and an upgrade must not continue then.
 */
export async function statusOfAll(io: Io, flags: NodeFlags): Promise<void> {
  const outcomes = await overwatchesOf(io, flags, readNode);
  const answered = outcomes.flatMap((outcome) => (outcome.ok ? [outcome.value] : []));
  const failed = outcomes.flatMap((outcome) => (outcome.ok ? [] : [outcome.error]));
  const ofValues = differencesOfNodes(answered.map(({ status, answers }) => ({ ...status, answers })));
  const ofReleases = new Set(ofValues.filter((difference) => isBetweenReleases(difference, answered)));
  const ofStatus = [...ofValues.filter((difference) => !ofReleases.has(difference)), ...(await aliasDifferences(io.time, answered))];
  const known = new Set(ofStatus.map(({ kind, subject }) => `${kind} ${subject}`));
  const ofSections = (await sectionDifferences(answered)).filter(({ kind, subject }) => !known.has(`${kind} ${subject}`));
  const differences = [...ofStatus, ...ofSections];
  const endpoints = answered.map(({ endpoint }) => endpoint);
  const compared = { nodes: endpoints, sections: answered.length < 2 ? [] : commonSections(answered), nodes_with_sections: endpoints };
  const notes = [...notesOf(answered), ...Array.from(ofReleases, releaseNote)].map((note) => selectedAdvice(note, flags));
  const emptied = emptiedServices(answered).map((service) => selectedAdvice(service, flags));
  const overridden = new Set(
    answered.flatMap(({ status }) => status.overrides.flatMap(({ service, only_this_node: isLocal }) => (isLocal ? service : []))),
  );
  if (flags.json) {
    const nodes = outcomes.map((outcome) =>
      outcome.ok ? { ...outcome.value.status, answers: Object.fromEntries(outcome.value.answers) } : nodeFailureOf(outcome.error),
    );
    const problems = problemsOfNodes([...answered, ...failed.map(unreachable)]).map((problem) => selectedAdvice(problem, flags));
    printJson(io, {
      nodes,
      differences,
      compared,
      notes,
      emptied: emptied.map(({ service, text, remedy }) => ({ service, text, remedy })),
      ...problemFields(problems, answered),
    });
  } else {
    // Sections name the setting itself.
    const others = ofStatus.filter(({ kind }) => kind !== 'settings' || ofSections.length === 0);
    const critical = emptied.slice(0, notesShown).map(({ service, text }) => style.bad(plain(`critical  ${service}: ${text}`)));
    const criticalLines = [...critical, ...moreLine(emptied.length - notesShown, 'more critical problem')].join('\n');
    const written = [
      ...notes.slice(0, notesShown),
      ...emptied.slice(0, notesShown).map(({ service, text }) => ({ subject: service, text })),
    ];
    const parts = [
      nodeRows(outcomes),
      criticalLines,
      problemText(answered, written, flags),
      differenceRows([...ofSections, ...others]),
      noteLines(notes),
    ];
    const except =
      overridden.size === 0
        ? ''
        : style.odd(`\nnot compared: the answers of ${counted(overridden.size, 'name')} with an override for one node`);
    const scope = `${scopeText(compared, failed, differences.length === 0)}${except}`;
    io.stdout.write(`${[...parts, scope].filter((part) => part !== '').join('\n\n')}\n`);
  }
  failOnFindings(outcomes, differences, emptied);
}

function failOnFindings(
  outcomes: readonly NodeOutcome<ReadNode>[],
  differences: readonly Difference[],
  emptied: readonly EmptiedService[],
): void {
  const answered = outcomes.flatMap((outcome) => (outcome.ok ? [outcome.value] : []));
  const failed = outcomes.flatMap((outcome) => (outcome.ok ? [] : [outcome.error]));
  const hasSuspended = answered.some(({ drift }) => drift.suspended_count > 0);
  const arePeers = answered.every(({ drift }) => drift.peers.length > 0);
  // Each overwatch keeps the drained server that it answered last, and only the remedy of the emptied name ends that.
  const emptiedNames = new Set(emptied.map(({ service }) => service));
  if (differences.some(({ kind, subject }) => kind !== 'answer' || !emptiedNames.has(subject)))
    throw new CommandFailure(
      'the nodes differ',
      exitCodes.difference,
      laggingRemedy(answered) ?? remedyOfDifferences(differences, { hasSuspended, arePeers }),
    );
  const [worst] = emptied;
  if (worst?.isDifference) throw new CommandFailure(`${worst.service}: ${worst.text}`, exitCodes.difference, worst.remedy);
  if (failed.length === outcomes.length) throw noneReachable(failed);
  const withRemedy = failed.find(({ reason }) => reason === oldRelease || reason === 'peer-unreachable');
  const statuses = answered.map(({ status }) => status);
  const remedy = unavailableRemedy(answered, failed.length, withRemedy?.remedy);
  failIfUnavailable(failed.length + statuses.filter(({ ready }) => !ready).length, outcomes.length, remedy);
  if (worst !== undefined) throw new CommandFailure(`${worst.service}: ${worst.text}`, exitCodes.failed, worst.remedy);
  failIfCritical(problemsOfNodes(answered, isLine), answered);
}

export function failIfCritical(lines: readonly SeenProblem[], nodes: readonly NodeProblems[]): void {
  const critical = countLines(lines, nodes, 'critical');
  if (critical === 0) return;
  throw new CommandFailure(counted(critical, 'critical problem'), exitCodes.failed, 'run the command that is shown with each problem');
}

const laggingCodes = ['log-not-writable', 'node-recovering', 'restore-unconfirmed'];

/** Such a node differs until it is repaired, and `sync` fails or changes nothing before. Undefined: there is none. */
function laggingRemedy(nodes: readonly ReadNode[]): string | undefined {
  const remedies = nodes.flatMap(({ endpoint, problems }) =>
    problems.flatMap(({ code = '', remedy }) => (laggingCodes.includes(code) ? `${endpoint} may lack changes. ${remedy}` : [])),
  );
  return remedies.length === 0 ? undefined : [...remedies, 'then compare again'].join('\n    ');
}

const startRemedy = 'start them, wait until they are ready, or remove them from the context';

interface RunningNode {
  readonly status: Pick<NodeStatus, 'endpoint' | 'ready' | 'delays'>;
  readonly problems: NodeProblems['problems'];
}

/** A node that recovers or has late checks runs already, and waiting may never make it ready. */
export function unavailableRemedy(nodes: readonly RunningNode[], unreachable: number, ofOthers: string = startRemedy): string {
  const unready = nodes.filter(({ status }) => !status.ready);
  const known = unready.flatMap(({ status: { endpoint, delays }, problems }) => {
    const recovery = problems.find(({ code }) => code === 'node-recovering');
    if (recovery !== undefined) return `${endpoint} is recovering. ${recovery.remedy}`;
    return delays.length === 0 ? [] : `${endpoint} runs, but its checks are late: ${delays.map(({ remedy }) => remedy).join('; ')}`;
  });
  if (known.length === 0) return ofOthers;
  return [...known, ...(unreachable + unready.length > known.length ? [`other nodes: ${ofOthers}`] : [])].join('\n    ');
}

/** A node that serves nothing is a failure of the command, so that scripts can rely on its exit code. */
export function failIfUnavailable(unavailable: number, all: number, remedy: string = startRemedy): void {
  if (unavailable === 0) return;
  throw new CommandFailure(
    all === 1 ? 'the node is not ready' : `${unavailable} of ${all} nodes are unreachable or not ready`,
    exitCodes.unreachable,
    remedy,
  );
}

function nodeRows(outcomes: readonly NodeOutcome<ReadNode>[]): string {
  const rows = outcomes.map((outcome) => {
    if (!outcome.ok) return [plain(outcome.endpoint), style.bad(outcome.error.kind), '', '', '', '', '', '', plain(outcome.error.message)];
    const { endpoint, node, version, ready, missing, unsigned, position, services, overrides, agents, delays } = outcome.value.status;
    const notes = [missing, delays.length > 0 ? 'checks are late' : null, unsigned].filter((note) => note !== null);
    const readyStyle = missing === null && delays.length === 0 ? style.good : style.odd;
    const readiness = ready ? readyStyle('ready') : style.bad('not ready');
    return [
      endpoint,
      readiness,
      plain(node ?? '-'),
      plain(version),
      String(position),
      String(services.length),
      String(overrides.length),
      String(agents.filter(({ status }) => status === 'healthy').length),
      plain(notes.join(', ')),
    ];
  });
  return columns(['endpoint', 'status', 'node', 'version', 'position', 'names', 'overrides', 'healthy agents', 'details'], rows);
}

/** Whatever `status` shows on any of the nodes, apart from what is `written` in other lines. */
export function problemText(nodes: readonly NodeProblems[], written: readonly Pick<Note, 'subject' | 'text'>[], flags: NodeFlags): string {
  // The worse problems of one node must hide nothing of another.
  const all = severities.flatMap((severity) => problemsOfNodes(nodes, (problem) => problem.severity === severity && isLine(problem)));
  const first = new Set(nodes.flatMap(({ problems }) => problems.filter(isLine).slice(0, problemsShown).map(keyOf)));
  const lines = all.filter((line) => first.has(keyOf(line)));
  const unlisted = countLines(all, nodes, ...severities) - lines.length;
  const own = lines
    .map((line) => selectedAdvice(line, flags))
    .filter((line) => !written.some(({ subject, text }) => subject === line.subject && text === line.text));
  return [...own.flatMap((line) => problemLines(line, nodes.length)), ...moreLine(unlisted, 'more problem')].join('\n');
}

function differenceRows(differences: readonly Difference[]): string {
  if (differences.length === 0) return '';
  const rows = differences.slice(0, differencesShown).flatMap(({ kind, subject, versions }) => {
    const excerpts = excerptsOf(versions.map(({ value }) => value));
    return versions.map(({ nodes }, index) => [
      index === 0 ? plain(`${sectionNoun(kind)} ${subject}`) : '',
      style.odd(plain(excerpts[index] ?? '')),
      nodes.join(' '),
    ]);
  });
  return [columns(['difference', 'value', 'nodes'], rows), ...moreLine(differences.length - differencesShown, 'more difference')].join(
    '\n',
  );
}

const moreLine = (count: number, what: string) => (count > 0 ? [`${counted(count, what)}: opengslb status --all --json`] : []);

/** Findings that are no difference by themselves. */
function notesOf(nodes: readonly ReadNode[]): readonly Note[] {
  const notes = new Map<string, Note>();
  for (const { status, drift, answers, problems } of nodes) {
    const local = status.overrides
      .filter((override) => override.only_this_node)
      .map((override) => ({
        subject: overrideSubject(override),
        text: `${override.action}, for this node only, so its answer is not compared: ${answers.get(override.service) ?? 'not served'}`,
        command: undefined,
      }));
    const cutOff = drift.peers
      .filter(({ name, connection }) => connection === 'unreachable' && nodes.some((other) => other.status.node === name))
      .map(({ name, error }) => ({ subject: `peer ${name}`, text: `running, but unreachable: ${error}`, command: 'opengslb peers list' }));
    const withCode = (wanted: string) =>
      problems.filter(({ code }) => code === wanted).map(({ subject, text, command }) => ({ subject, text, command }));
    const copied = withCode('node-copied').map((note) => ({ severity: 'critical', ...note }));
    const ofDrift = [...copied, ...suspendedNotes(drift), ...withCode('peer-clock-wrong')];
    for (const note of [...ofDrift, ...cutOff, ...local]) {
      const key = JSON.stringify(note);
      notes.set(key, { ...note, nodes: [...(notes.get(key)?.nodes ?? []), status.endpoint] });
    }
  }
  return [...notes.values()];
}

function releaseNote({ subject, versions }: Difference): Note {
  const text = `the releases give different answers until all overwatches are upgraded: ${versions.map(({ value }) => value).join(' or ')}`;
  return { subject, text, command: shellCommand`opengslb explain ${subject} --all`, nodes: versions.flatMap(({ nodes }) => nodes) };
}

function noteLines(notes: readonly Note[]): string {
  const lines = notes
    .slice(0, notesShown)
    .flatMap(({ subject, text, command, nodes }) => [
      style.odd(plain(`${subject}: ${text} (at ${nodes.join(', ')})`)),
      ...(command === undefined ? [] : [`  ${style.dim(plain(command))}`]),
    ]);
  return [...lines, ...moreLine(notes.length - notesShown, 'more note')].join('\n');
}

function scopeText(
  { nodes, sections }: Record<'nodes' | 'sections', readonly string[]>,
  failed: readonly NodeError[],
  agree: boolean,
): string {
  const missing = failed.length === 0 ? [] : [style.bad(plain(`not compared: ${failed.map(({ endpoint }) => endpoint).join(', ')}`))];
  if (nodes.length < 2) return ['not compared: fewer than two nodes responded', ...missing].join('\n');
  const what = `answers, agents, ${plain(sections.map((section) => sectionWords[section] ?? `${sectionNoun(section)}s`).join(', '))}`;
  return [agree ? style.good(`${what} of ${nodes.length} nodes agree`) : `compared on ${nodes.length} nodes: ${what}`, ...missing].join(
    '\n',
  );
}

const sectionWords: Readonly<Record<string, string>> = { configuration: 'settings', network: 'client networks', key: 'DNSSEC keys' };
