/** Problems of changes at run time, and of the peers that share them. */

import { shellCommand } from '../../base/shell-command.ts';
import { dayMs, durationText, hourMs, minuteMs } from '../../base/values/duration.ts';
import { providerZoneOf } from '../configuration/provider-zone.ts';
import { suspendedChanges } from '../configuration/runtime-changes.ts';
import { applicableSubjects, authorText, conflictsIn } from '../intent/assertions.ts';
import { isVoid, subjectKey, subjectOfKey } from '../intent/intent.ts';
import { nameserverClaims, nameserverLabels } from '../intent/nameserver-names.ts';
import { subjectLabel } from '../intent/subject-label.ts';
import type { State } from '../state.ts';
import { answerOccurrences } from './answer-differences.ts';
import type { PeerFacts, StuckPeer } from './facts.ts';
import { absenceGraceMs, serversOfPeer } from './maintenance-rules.ts';
import { differenceOf } from './primary-differences.ts';
import { type Evidence, type Occurrence, type Rule, rebootMs } from './rule.ts';
import { severities } from './severities.ts';
import { counted, firstOf } from './words.ts';

export const peerRules = {
  'change-suspended': {
    meaning:
      'A name, region or record that was changed at run time does not fit the configuration file. Critical if the name is not served',
    severities: ['warning', 'critical'],
    graceMs: { critical: 0 },
    remedy: 'Correct the configuration file and reload it. Reset the change only to discard it on all overwatches.',
    runbook: 'runbooks/service-problems.md#change-suspended',
    find: ({ state }) => suspendedOccurrences(state),
  },
  'nameserver-name-taken': {
    meaning:
      'A load-balanced name, alias, CNAME, delegation or zone has the name of a nameserver. DNS answers with the address of the nameserver',
    severities: ['warning'],
    graceMs: 0,
    remedy: 'Remove or rename whatever has the name of the nameserver.',
    runbook: 'runbooks/service-problems.md#nameserver-name-taken',
    find: ({ state }) =>
      (state.configuration === undefined ? [] : nameserverClaims(state.configuration, nameserverLabels(state))).map((claim) => ({
        subject: claim.host,
        harms: [claim.host],
        title: `The nameserver ${claim.host} has the same name as a ${claim.section === 'domain' ? 'load-balanced name' : claim.section}`,
        text: `is the name of a nameserver, so DNS answers with its address instead of ${subjectLabel(claim)}`,
      })),
  },
  'node-removed': {
    meaning:
      'The peers have removed this overwatch, so it receives no changes, and can still answer with servers that were drained on the peers',
    severities: ['critical'],
    graceMs: hourMs,
    remedy: 'Stop this overwatch, or let it join again.',
    runbook: 'runbooks/peer-problems.md#node-removed',
    find({ peers = [], node, state }) {
      const remover = peers.find(({ hasRemovedThisNode }) => hasRemovedThisNode);
      if (remover === undefined) return [];
      const text = isAtProvider(state)
        ? 'this node was removed from the peers, and may still change records: stop it'
        : String(remover.error);
      return [{ subject: 'peers', title: `Overwatch ${node} was removed by its peers`, text }];
    },
  },
  'node-joining': {
    meaning:
      'A new overwatch answers SERVFAIL for the names whose answers still differ from the answers of its peers. A warning after a minute',
    severities: ['notice', 'warning'],
    graceMs: rebootMs,
    remedy:
      'Open the firewalls, so that agents reach this overwatch and its checks reach the servers. Only if the different answers are right for this site, run "opengslb peers accept-differences" here.',
    runbook: 'runbooks/peer-problems.md#node-joining',
    find({ joining, node, state }) {
      if (!joining) return [];
      const { waitsFor, since, isLate } = joining;
      const text = `not a ${isAtProvider(state) ? 'full peer' : 'nameserver'} yet: ${waitsFor.length === 0 ? 'it is about to announce itself' : firstOf(waitsFor)}`;
      return [{ severity: isLate ? 'warning' : 'notice', subject: 'join', title: `Overwatch ${node} is still joining`, text, since }];
    },
  },
  'node-cut-off': {
    meaning:
      'The overwatch reaches none of its two or more peers. Critical if a name has a critical problem too, because the same network failure may cause both',
    severities: ['warning', 'critical'],
    graceMs: rebootMs,
    remedy: 'Read the status on another overwatch, and check the network of this overwatch.',
    runbook: 'runbooks/peer-unreachable.md',
    find(evidence) {
      const peers = peersOf(evidence);
      if (peers.length < 2 || peers.some(({ connection }) => connection !== 'unreachable')) return [];
      const severity = evidence.impaired.some(({ rank }) => severities[rank] === 'critical') ? 'critical' : 'warning';
      const text = `${evidence.node} reaches none of ${peers.map(({ name }) => name).join(', ')}, so servers that fail its checks may still work for clients`;
      return [{ severity, subject: 'peers', title: `Overwatch ${evidence.node} is cut off from its peers`, text }];
    },
  },
  'peer-stuck': {
    meaning: 'A peer still answers DNS, but its main thread is stuck, so its answers follow neither health checks nor changes',
    severities: ['critical'],
    graceMs: 0,
    isCommon: true,
    remedy: 'Stop that overwatch, so that resolvers ask the others. Then start it again.',
    runbook: 'runbooks/peer-stuck.md',
    find: (evidence) => (evidence.stuckPeers ?? []).map((peer) => describeStuck(peer, doubtAboutStop(evidence))),
  },
  'peer-unreachable': {
    meaning: 'A peer does not respond, so its clients may receive other answers',
    severities: ['warning'],
    graceMs: rebootMs,
    isCommon: true,
    remedy: 'Start opengslb on that host, or repair the network to it. Remove the peer only if it will never return.',
    runbook: 'runbooks/peer-unreachable.md',
    find: (evidence) =>
      unconnected(evidence, 'unreachable', 'is unreachable', (peer) => ({
        graceMs: absenceGraceMs(evidence.state, serversOfPeer(evidence.state, peer)),
        title: `The ${roleOf(evidence)} on ${peer.name} does not respond${peersOf(evidence).length === 1 ? `, so only that on ${evidence.node} is left` : ''}`,
      })),
  },
  'peer-log-not-writable': {
    meaning: 'A peer cannot store events, so after a restart the peer must fetch the latest changes again',
    severities: ['warning'],
    isCommon: true,
    remedy: 'Free space on the disk of that peer, or repair the disk. The peer then catches up by itself.',
    runbook: 'runbooks/log-not-writable.md',
    find: (evidence) =>
      peersOf(evidence)
        .filter(({ connection, isLogWritable }) => connection === 'connected' && isLogWritable === false)
        .map(({ name }) => ({
          subject: `peer ${name}`,
          title: `Overwatch ${name} cannot write its log`,
          text: 'its log is not writable, so it stores no changes: its disk is full, fails or hangs',
        })),
  },
  'peer-outdated': {
    meaning: 'A peer runs a release that is too old, so this overwatch exchanges nothing with it',
    severities: ['warning'],
    graceMs: hourMs,
    isCommon: true,
    remedy: 'Upgrade the peer.',
    runbook: 'runbooks/peer-problems.md#peer-outdated',
    find: (evidence) => unconnected(evidence, 'outdated', 'runs a release that is too old'),
  },
  'overwatch-not-joined': {
    meaning: 'Another overwatch runs in the Tailscale network, but has not joined as a peer, so drains and other changes do not reach it',
    severities: ['warning'],
    remedy:
      'Run "opengslb invite overwatch" here and "opengslb join" on the other overwatch, or stop the other overwatch. A Tailscale tag alone never makes a peer.',
    runbook: 'runbooks/peer-problems.md#overwatch-not-joined',
    find: ({ unjoinedOverwatches = [] }) =>
      unjoinedOverwatches.map(({ name, address }) => ({
        subject: `overwatch ${name}`,
        title: `Overwatch ${name} has not joined`,
        text: `runs at ${address}, but is no peer, so drains and other changes do not reach it`,
        command: 'opengslb invite overwatch',
      })),
  },
  'peer-differs': {
    meaning: 'A peer has other records, servers or settings than this overwatch, or has not been compared yet',
    severities: ['warning'],
    graceMs: rebootMs,
    remedy: 'Compare the overwatches, and correct the settings that differ in their configuration files.',
    runbook: 'runbooks/peer-drift.md',
    find: (evidence) =>
      peersOf(evidence)
        .filter(({ connection, differing }) => connection === 'connected' && differing?.length !== 0)
        .map(({ name, differing, differsSince }) => ({
          subject: `peer ${name}`,
          title: `The ${roleOf(evidence)}s on ${name} and ${evidence.node} ${differing === null ? 'cannot compare their' : 'have different'} settings`,
          text:
            differing === null
              ? 'not compared yet'
              : `differs in: ${differing.map((section) => (section === 'domain' ? 'names' : section)).join(', ')}`,
          since: differsSince,
          // Files are edited and hosts are upgraded one after the other.
          graceMs: hourMs,
          topic: 'peer-differs',
          command: 'opengslb status --all',
        })),
  },
  'peer-has-local-override': {
    meaning: 'A peer has an override with `--only-this-node`, so its clients may receive other answers',
    severities: ['notice'],
    remedy: 'Compare the overwatches. Clear the override on that peer when it is no longer needed.',
    runbook: 'runbooks/overwatches-disagree.md',
    find: (evidence) =>
      peersOf(evidence).flatMap(({ name, localOverrides = 0 }) => {
        if (localOverrides === 0) return [];
        const has = `has ${counted(localOverrides, 'override')} of its own`;
        const text = `${has}, so its clients may receive other answers`;
        return { subject: `peer ${name}`, title: `Overwatch ${name} ${has}`, text, command: 'opengslb status --all' };
      }),
  },
  'primaries-differ': {
    meaning: 'Overwatches have different primaries for a name with `failback: manual` or `delay`, so its clients use two servers',
    severities: ['critical'],
    graceMs: 0,
    isCommon: true,
    isOfName: true,
    remedy: 'Check which server is the primary, and choose it for all overwatches with "opengslb failover".',
    runbook: 'runbooks/peer-problems.md#primaries-differ',
    find: ({ state, primaryDifferences = [] }) => primaryDifferences.map((each) => differenceOf(state, each)),
  },
  'answers-differ': {
    meaning: 'An address passes the checks of one overwatch and fails those of another, so their answers differ',
    severities: ['warning'],
    graceMs: 0,
    isCommon: true,
    remedy: 'Request the address from another network. Drain it if that fails. Otherwise let the checks of all overwatches reach it.',
    runbook: 'runbooks/answers-differ.md',
    find: answerOccurrences,
  },
  'node-copied': {
    meaning: 'Another overwatch runs with the identity of this one',
    severities: ['critical'],
    graceMs: minuteMs,
    remedy: 'Stop the copy, and restart the original. To add an overwatch, let it join with an empty data directory.',
    runbook: 'runbooks/peer-problems.md#node-copied',
    find: ({ identityProblem: text }) => (text ? [{ subject: 'identity', title: 'A copy of this overwatch is running', text }] : []),
  },
  'service-emptied': {
    meaning: 'Changes on several overwatches were each safe, and together left a name without a healthy server',
    severities: ['warning'],
    graceMs: minuteMs,
    isCommon: true,
    isOfName: true,
    remedy: 'Undo one of the changes, so that a server that still works returns to DNS.',
    runbook: 'runbooks/peer-problems.md#service-emptied',
    find: ({ emptied }) =>
      emptied.map(({ service, changes }) => {
        const newest = changes.slice(0, 5).map(({ id, node }) => `${id} on ${node}`);
        return {
          subject: service,
          title: `Concurrent changes left ${service} without a healthy server`,
          text: `changes on several overwatches together left no healthy server: ${newest.join(', ')}`,
          since: changes[0]?.at,
          names: [service],
          topic: `name:${service}`,
          command: shellCommand`opengslb undo ${changes[0]?.id ?? 'ID'}`,
        };
      }),
  },
  'apply-conflict': {
    meaning: 'A file was applied on an overwatch that had not received an earlier command. The value of the command stays active',
    severities: ['warning'],
    isCommon: true,
    remedy: 'If the change is right, write it into the file and apply the file. If the file is right, undo the change.',
    runbook: 'runbooks/peer-problems.md#apply-conflict',
    find: ({ state }) =>
      [...new Map(conflictsIn(state).map((conflict) => [subjectKey(conflict.entry), conflict]))].map(([subject, { entry, assertion }]) => ({
        subject,
        title: `A change of ${subjectLabel(entry)} conflicts with an applied file`,
        text: `its change ${authorText(entry.change)} stays active, and differs from the file that was applied ${authorText(assertion.change)}`,
        since: assertion.change.at,
        command: shellCommand`opengslb changes ${entry.change.id}`,
      })),
  },
  'change-conflict': {
    meaning: 'Two overwatches accepted changes that contradict each other. The later change is active, and the earlier one was dropped',
    severities: ['warning'],
    isCommon: true,
    remedy: 'Set the value that shall hold. The problem also ends after a week.',
    runbook: 'runbooks/peer-problems.md#change-conflict',
    find: ({ state }) =>
      [...applicableSubjects(state.intent)].flatMap((entries) => {
        const entry = entries.find((each) => each.conflict !== undefined && each.superseded === undefined && !isVoid(entries, each));
        if (entry === undefined || state.at - entry.change.at > 7 * dayMs) return [];
        return {
          subject: subjectKey(entry),
          title: `A change of ${subjectLabel(entry)} was dropped`,
          text: `its change ${authorText({ ...entry.change, actor: undefined })} has replaced a concurrent one, because with both, ${entry.conflict}`,
          since: entry.change.at,
          command: 'opengslb changes',
        };
      }),
  },
  'shared-change-suspended': {
    meaning: 'This overwatch has received a change from its peers, but cannot apply the change',
    severities: ['warning'],
    graceMs: rebootMs,
    remedy:
      'Give the configuration files of all overwatches the same regions and names, or undo the change. If this release cannot apply the change, upgrade the node.',
    runbook: 'runbooks/peer-drift.md',
    find({ state, suspensions = [] }) {
      const listed = new Set(suspendedOccurrences(state).map(({ subject }) => subject));
      return suspensions
        .map(({ section, name, reason }) => ({
          subject: `${section} ${name}`,
          title: `The change of ${subjectLabel({ section, name })} is suspended`,
          text: `its change is suspended: ${reason}`,
          command: 'opengslb changes',
        }))
        .filter(({ subject }) => !listed.has(subject));
    },
  },
  'peer-clock-wrong': {
    meaning: 'The clock of a peer differs by more than a minute',
    severities: ['warning'],
    graceMs: rebootMs,
    remedy: 'Synchronize the clocks.',
    runbook: 'runbooks/peer-problems.md#peer-clock-wrong',
    find: ({ peers = [], node }) =>
      peers.flatMap(({ name, wrongClockMs: ms }) => {
        if (ms === null) return [];
        const offset = `${durationText(Math.round(Math.abs(ms) / 60_000) * 60_000)} ${ms > 0 ? 'ahead' : 'behind'}`;
        return {
          subject: `peer ${name}`,
          title: `The clocks of ${name} and ${node} differ`,
          text: `its clock is ${offset}; synchronize the clocks`,
          topic: 'peer-clock-wrong',
        };
      }),
  },
} satisfies Record<string, Rule>;

const isAtProvider = ({ configuration }: State): boolean => providerZoneOf(configuration?.configuration) !== undefined;
const roleOf = ({ state }: Evidence): string => (isAtProvider(state) ? 'overwatch' : 'nameserver');

/** None after its removal, which explains all else about them. */
function peersOf({ peers = [] }: Evidence): readonly PeerFacts[] {
  return peers.some(({ hasRemovedThisNode }) => hasRemovedThisNode) ? [] : peers;
}

/** Old answers are better than none. Undefined: this overwatch can take the clients of a peer. */
function doubtAboutStop({
  node,
  unready = [],
  dataStatus,
  joining,
  zonesWithoutKey = [],
  delegations = [],
  impaired,
}: Evidence): string | undefined {
  if (unready.length > 0 || dataStatus === 'restored' || joining || zonesWithoutKey.length > 0) return `${node} may not answer all names`;
  if (impaired.some(({ rank }) => severities[rank] === 'critical')) return `a name has a critical problem on ${node}`;
  if (delegations.some(({ status, hidesNameserver }) => status === 'broken' || hidesNameserver)) return `resolvers may not know ${node}`;
  return undefined;
}

/** The text has the advice, because `status` and messages show no remedy. */
function describeStuck({ name, since }: StuckPeer, doubt: string | undefined): Occurrence {
  const advice =
    doubt === undefined
      ? 'stop it, so that resolvers ask the others'
      : `leave it running until another overwatch can take its clients: ${doubt}`;
  return {
    subject: `peer ${name}`,
    title: `The nameserver on ${name} is stuck, and would not fail over`,
    text: `is stuck, and still answers DNS with an old state; ${advice}`,
    since,
    remedy: doubt && 'Make sure that another overwatch of the delegation answers correctly. Only then stop the stuck one.',
  };
}

function unconnected(
  evidence: Evidence,
  wanted: PeerFacts['connection'],
  predicate: string,
  termsOf?: (peer: PeerFacts) => { readonly title: string; readonly graceMs: number | undefined },
): readonly Occurrence[] {
  return peersOf(evidence)
    .filter(({ connection }) => connection === wanted)
    .map((peer) => ({
      subject: `peer ${peer.name}`,
      title: `Overwatch ${peer.name} ${predicate}`,
      text: `${wanted}: ${peer.error}`,
      ...termsOf?.(peer),
      command: 'opengslb peers list',
    }));
}

function suspendedOccurrences({ configuration, runtimeChanges }: State): readonly Occurrence[] {
  const { domains, regions, records = [], zones = [], servers = [] } = suspendedChanges(runtimeChanges);
  const words = (subject: string, reason: string | undefined, command = 'opengslb changes') => ({
    subject,
    title: `The change of ${subjectLabel(subjectOfKey(subject))} is suspended`,
    text: `its change at run time is suspended until the configuration file fits: ${reason ?? ''}`,
    command,
  });
  return [
    ...regions.map(({ name, suspended }) => words(`region ${name}`, suspended)),
    ...domains.map(({ name, settings, suspended }) => {
      const found = words(`domain ${name}`, suspended);
      if (settings === null || configuration?.domains.has(name)) return found;
      return { ...found, severity: 'critical', harms: [name], text: `clients receive no address, because ${found.text}` } as const;
    }),
    ...records.map(({ name, suspended }) => words(`record ${name}`, suspended, 'opengslb records list')),
    ...servers.map(({ name, suspended }) => words(`server ${name}`, suspended)),
    ...zones.map(
      ({ name, suspended }) => ({ ...words(`zone ${name}`, suspended), severity: 'critical', harms: [`zone ${name}`] }) as const,
    ),
  ];
}
