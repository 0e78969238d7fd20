/** This overwatch and the others: which are reachable, which disagree about what and since when, and the remedy. */

import { type Difference, excerptsOf, unlistedSubject } from '../../history/node-differences.ts';
import { sectionNoun } from '../../projections/intent/subject-label.ts';
import { useDashboard } from '../parts/dashboard-context.ts';
import { Failure, LinkedText, Name, ServiceLink } from '../parts/elements.tsx';
import { useLoaded } from '../parts/loaded.ts';
import { StatusMark } from '../parts/marks.tsx';
import {
  type Comparison,
  compareOverwatches,
  deviatingNodes,
  differingParts,
  type Finding,
  type Peer,
  peersOf,
} from '../parts/overwatch-comparison.ts';
import { Headline, Pending, Pill, Table, type Tone } from '../parts/page-elements.tsx';
import { useTick } from '../parts/tick.ts';
import { countText, fullTimeText, momentText, roundedDurationText } from '../parts/time-text.ts';
import type { LiveNode } from '../sources/history-source.ts';

const differencesMax = 6;
/** The worst first. */
const tones = {
  unreachable: 'critical',
  'not ready': 'critical',
  'in disagreement': 'warning',
  'not compared': 'warning',
  degraded: 'warning',
  'not a peer': 'warning',
  'being compared': 'notice',
  'in agreement': 'fine',
  'the only one': 'notice',
} as const satisfies Record<string, Tone>;

interface Overwatch {
  readonly name: string;
  readonly status: keyof typeof tones;
  readonly detail: string;
  readonly notes: readonly string[];
}

export function OverwatchesPage({ node }: { readonly node: LiveNode }) {
  const { source } = useDashboard();
  const tick = useTick(3_000);
  const known = useLoaded(() => Promise.all([peersOf(node), node.call('GET /gossip/nodes')]), 'peers', [tick]);
  const compared = useLoaded(() => compareOverwatches(node, source.node), 'comparison', [tick]);
  if (known.value === undefined) return <Pending error={known.error} />;
  const [peers, { nodes: members }] = known.value;
  const error = known.error ?? compared.error;
  const comparison = error === undefined ? compared.value : undefined;
  const strangers = members.filter(
    ({ name, role }) => role === 'overwatch' && name !== source.node && !peers.some((peer) => peer.name === name),
  );
  const all: readonly Overwatch[] = [
    describeCompared(source.node, 'serves this page', comparison),
    ...peers.map((peer) => describePeer(peer, comparison, node.now())),
    ...strangers.map(({ name, state }): Overwatch => {
      const notes = ['It shares no changes with this overwatch, and is not compared. List both under overwatch.peers.'];
      return { name, status: state === 'alive' ? 'not a peer' : 'unreachable', detail: `gossip: ${state}`, notes };
    }),
  ];
  const status = (Object.keys(tones) as Overwatch['status'][]).find((each) => all.some((one) => one.status === each)) ?? 'being compared';
  return (
    <>
      {error !== undefined && <Failure error={error} />}
      <Headline tone={tones[status]} text={headline(all, status, comparison?.findings ?? [])}>
        {comparison !== undefined && comparison.read.length > 1 && (
          <p>
            Configuration, changes, health and answers of {comparison.read.length} overwatches, compared at {fullTimeText(comparison.at)}.
          </p>
        )}
      </Headline>
      <section class="cards">
        {all.map(({ name, status: own, detail, notes }) => (
          <article key={name} class={`card overwatch ${tones[own]}`}>
            <header class="section">
              <h2>
                <Name of={name} />
              </h2>
              <Pill tone={tones[own]} text={own} />
            </header>
            <p class="of">{detail}</p>
            {notes.map((note) => (
              <p key={note}>
                <LinkedText of={note} />
              </p>
            ))}
          </article>
        ))}
      </section>
      {comparison?.findings.map((finding) => (
        <FindingCard key={finding.topic} finding={finding} nodes={comparison.read.map(({ endpoint }) => endpoint)} />
      ))}
    </>
  );
}

function describePeer(
  { name, url, connection, error, synced_at: syncedAt }: Peer,
  comparison: Comparison | undefined,
  now: number,
): Overwatch {
  const { host } = new URL(url);
  if (connection === 'connected') return describeCompared(name, host, comparison);
  if (connection === 'outdated') {
    const notes = [`It shares no changes: ${error}.`];
    return { name, status: 'not compared', detail: host, notes };
  }
  const last = syncedAt === null ? 'Not reached since this overwatch started' : `Last in sync at ${momentText(Date.parse(syncedAt), now)}`;
  const remedy = 'It may give its clients other answers, and receives changes later. If it is gone for good: "opengslb peers remove".';
  return { name, status: 'unreachable', detail: host, notes: [`${last}: ${error}.`, remedy] };
}

function describeCompared(name: string, place: string, comparison: Comparison | undefined): Overwatch {
  const failure = comparison?.failed.get(name);
  if (failure !== undefined)
    return { name, status: 'not compared', detail: place, notes: [`${failure}. Compare it with "opengslb status --all".`] };
  const read = comparison?.read.find(({ endpoint }) => endpoint === name);
  if (comparison === undefined || read === undefined) return { name, status: 'being compared', detail: place, notes: [] };
  const { isReady, version, drift } = read;
  const isRead = (other: string) => comparison.read.some(({ endpoint }) => endpoint === other);
  const offsetMs = comparison.read[0]?.drift.peers.find((peer) => peer.name === name)?.wrong_clock_ms ?? null;
  const notes = [
    isReady ? [] : 'DNS does not answer, or its health checks are late or not complete. Run "opengslb status" there.',
    drift.identity_problem ?? [],
    drift.suspended_count > 0 ? `${countText(drift.suspended_count, 'change')} cannot apply there. Its page Changes has the reasons.` : [],
    offsetMs === null
      ? []
      : `Its clock is ${roundedDurationText(Math.abs(offsetMs))} ${offsetMs > 0 ? 'ahead' : 'behind'}. Synchronize the clocks.`,
    drift.peers.flatMap((peer) => (peer.connection === 'unreachable' && isRead(peer.name) ? `It cannot reach ${peer.name}.` : [])),
  ].flat();
  const rows = [
    [!isReady, 'not ready'],
    [comparison.findings.some(({ nodes }) => nodes.includes(name)), 'in disagreement'],
    [notes.length > 0, 'degraded'],
    [comparison.read.length > 1, 'in agreement'],
  ] as const;
  return { name, status: rows.find(([applies]) => applies)?.[1] ?? 'the only one', detail: `${place}, version ${version}`, notes };
}

const listText = (texts: readonly string[]) => new Intl.ListFormat('en').format(texts);

function headline(all: readonly Overwatch[], status: Overwatch['status'], findings: readonly Finding[]): string {
  const names = all.filter((each) => each.status === status).map(({ name }) => name);
  if (status === 'being compared') return `Comparing ${countText(all.length, 'overwatch', 'overwatches')}`;
  if (status === 'the only one') return `${names[0]} has no peers`;
  if (status === 'in agreement') return `All ${all.length} overwatches agree`;
  if (status !== 'in disagreement') return `${listText(names)} ${names.length === 1 ? 'is' : 'are'} ${status}`;
  return `${listText(names)} ${names.length === 1 ? 'disagrees' : 'disagree'} about ${listText(findings.map(({ topic }) => topic))}`;
}

const subjects = { health: 'host', configuration: 'setting', changes: 'change', answers: 'name' } as const;

function FindingCard({ finding, nodes }: { readonly finding: Finding; readonly nodes: readonly string[] }) {
  const { source } = useDashboard();
  const { topic, since, remedy } = finding;
  const differences = finding.differences.filter(({ subject }) => subject !== unlistedSubject);
  const isPartial = differences.length < finding.differences.length;
  const hidden = differences.length - differencesMax;
  return (
    <section class="card finding">
      <header class="section">
        <h2>
          Different {topic}: {isPartial && 'more than '}
          {countText(differences.length, subjects[topic])}
        </h2>
        {since !== undefined && <p>since {momentText(since, source.now())}</p>}
      </header>
      <Table titles={['', ...nodes]}>
        {differences.slice(0, differencesMax).map((difference) => (
          <DifferenceRow key={`${difference.kind} ${difference.subject}`} difference={difference} nodes={nodes} />
        ))}
      </Table>
      <p class="more">
        {hidden > 0 && `And ${hidden.toLocaleString('en')} more. `}
        <LinkedText of={remedy} />
      </p>
    </section>
  );
}

function DifferenceRow({ difference, nodes }: { readonly difference: Difference; readonly nodes: readonly string[] }) {
  const { kind, subject, versions } = difference;
  const texts = (kind === 'answer' ? differingParts : excerptsOf)(versions.map(({ value }) => value));
  const deviating = deviatingNodes(difference);
  return (
    <tr>
      <th scope="row">{kind === 'answer' ? <ServiceLink name={subject} /> : `${sectionNoun(kind)} ${subject}`}</th>
      {nodes.map((name) => (
        <td key={name} data-label={name} class={deviating.includes(name) ? 'deviates' : undefined}>
          {deviating.includes(name) && <StatusMark of="warning" label="differs" />}{' '}
          {texts[versions.findIndex((version) => version.nodes.includes(name))] ?? 'not read'}
        </td>
      ))}
    </tr>
  );
}
