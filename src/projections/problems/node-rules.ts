/** Problems of the node itself. */

import { byteSizeText } from '../../base/values/byte-size.ts';
import { durationMs, durationText, floorTo, hourMs, minuteMs } from '../../base/values/duration.ts';
import { overriddenSubjects } from '../configuration/overridden-subjects.ts';
import type { Facts } from './facts.ts';
import { type Rule, rebootMs } from './rule.ts';
import { firstOf, thisNode } from './words.ts';

/** What is not ready or degraded, as one sentence; empty: nothing. */
export function shortcomingsText({ unready = [], isLogWritable = true, databaseErrors = [] }: Partial<Facts>): string {
  return [...unready, ...(isLogWritable ? [] : ['log is not writable, commands are rejected']), ...databaseErrors].join(', and ');
}

/** `status` joins the first three in one line, which is the sentence of `shortcomingsText`. */
const largeScrapeBytes = 5_000_000;

const hungDisk = {
  title: 'The disk does not respond',
  effect: 'the node follows its checks from memory',
  remedy: 'Repair the disk, and send commands to another node meanwhile. Do not restart this node, because a start needs the disk.',
};

const fullBuffer = {
  title: 'This node no longer follows its checks',
  effect: 'the memory for waiting events is full, so the node no longer follows its checks',
  remedy: 'Repair the disk now. If that takes long and another node works, stop this node.',
};

export const nodeRules = {
  'node-not-ready': {
    meaning: 'DNS does not answer, the first keys or check results are missing, or a monitor node does not reach its lease store',
    severities: ['critical'],
    graceMs: rebootMs,
    remedy: 'After a start, wait for the first checks; otherwise read the log of the node.',
    runbook: 'runbooks/node-down.md',
    find({ unready = [], dataStatus }) {
      if (unready.length === 0) return [];
      const remedy =
        dataStatus === 'recovering' ? 'This overwatch becomes ready when it has recovered its lost data from a peer.' : undefined;
      return [{ subject: thisNode, title: 'This node is not ready', text: `not ready: ${shortcomingsText({ unready })}`, remedy }];
    },
  },
  'log-not-writable': {
    meaning: 'The node cannot store events. The problem is critical if the disk hangs, or if the memory for waiting events is full',
    severities: ['warning', 'critical'],
    graceMs: rebootMs,
    remedy: 'Free space on the disk of the data directory, or repair it.',
    runbook: 'runbooks/log-not-writable.md',
    find({ isLogWritable = true, hungFolder = null, isLogBufferFull = false }) {
      if (isLogWritable) return [];
      const text = shortcomingsText({ isLogWritable });
      if (hungFolder === null && !isLogBufferFull) return [{ subject: thisNode, title: 'The disk of this node is full or fails', text }];
      const cause = hungFolder === null ? 'the disk fails' : `the disk of ${hungFolder} does not respond`;
      const { title, effect, remedy } = isLogBufferFull ? fullBuffer : hungDisk;
      return [{ subject: thisNode, severity: 'critical', title, text: `${text}: ${cause}; ${effect}`, remedy, graceMs: 0 }];
    },
  },
  'retention-cut-short': {
    meaning: '`log.max_bytes` has deleted events that are younger than `log.retention`',
    severities: ['warning'],
    remedy: 'Raise log.max_bytes, or lower log.retention.',
    runbook: 'runbooks/node-problems.md#retention-cut-short',
    find({ state, logReach }) {
      const settings = state.configuration?.configuration.log;
      if (settings === undefined || logReach === undefined || logReach === null) return [];
      const { bytes, bytesMax, ms } = logReach;
      const retentionMs = durationMs(settings.retention);
      const neededBytes = (bytes * retentionMs) / Math.max(ms, 1);
      // The limit deletes about a quarter at a time. A smaller log is short for another reason, such as an import or a raised limit.
      if (ms >= retentionMs || bytes < bytesMax / 2 || neededBytes <= bytesMax) return [];
      const reach = durationText(floorTo(ms, ms < hourMs ? 1_000 : minuteMs));
      const limit = settings.max_bytes ?? `${byteSizeText(bytesMax)} by default on this disk`;
      const cut = `the log reaches back ${reach} instead of ${settings.retention}, because log.max_bytes is ${limit}`;
      const text = `${cut}; it needs about ${Math.ceil(((4 / 3) * neededBytes) / 2 ** 30)}GiB`;
      return [{ subject: thisNode, title: 'The log is shorter than its retention', text }];
    },
  },
  'changes-not-stored': {
    meaning: 'The overwatch cannot store its history, so timelines are slow, and reach back only as far as the event log',
    severities: ['warning'],
    remedy: 'Free space on the disk of the data directory, and let the node write its folder changes/.',
    runbook: 'runbooks/node-problems.md#changes-not-stored',
    find({ changesError = null }) {
      if (changesError === null) return [];
      return [
        { subject: thisNode, title: 'The history cannot be stored', text: `the history of changes cannot be stored: ${changesError}` },
      ];
    },
  },
  'node-recovering': {
    meaning: 'The overwatch has lost its log, and answers SERVFAIL until it has the data of a peer',
    severities: ['critical'],
    graceMs: rebootMs,
    remedy:
      'Start a peer or repair the network to it, or restore a backup. Only if all peers and backups are lost permanently, run "opengslb peers begin-alone".',
    runbook: 'runbooks/node-problems.md#node-recovering',
    find(facts) {
      if (facts.dataStatus !== 'recovering') return [];
      const text = `recovering: its log was lost, so it ${facts.served ? 'writes no records' : 'answers SERVFAIL'} until it has the data of a peer`;
      return [
        { subject: thisNode, title: 'This node has lost its data', text, remedy: recoveryRemedy(facts), command: 'opengslb peers list' },
      ];
    },
  },
  'restore-unconfirmed': {
    meaning:
      'The overwatch may lack recent changes, as after a restore. It answers SERVFAIL instead of NXDOMAIN and NODATA until a peer confirms its data',
    severities: ['critical'],
    graceMs: rebootMs,
    remedy: 'Start a peer, or repair the network to it. Only if all peers are lost permanently, run "opengslb peers begin-alone".',
    runbook: 'runbooks/node-problems.md#restore-unconfirmed',
    find(facts) {
      if (facts.dataStatus !== 'restored') return [];
      const effect = facts.served ? 'writes no records, and no failover' : 'answers SERVFAIL for names and types that it does not know';
      const text = `restored: no peer has confirmed its data, so it ${effect}`;
      return [
        {
          subject: thisNode,
          title: 'No peer has confirmed the restored data',
          text,
          remedy: recoveryRemedy(facts),
          command: 'opengslb peers list',
        },
      ];
    },
  },
  'geo-database-unusable': {
    meaning: 'A geolocation database is missing or cannot be used',
    severities: ['warning'],
    graceMs: 5 * minuteMs,
    remedy: 'Put a valid database at the configured path.',
    runbook: 'runbooks/node-problems.md#geo-database-unusable',
    find({ databaseErrors = [] }) {
      if (databaseErrors.length === 0) return [];
      return [{ subject: thisNode, title: 'A geolocation database cannot be used', text: shortcomingsText({ databaseErrors }) }];
    },
  },
  'latency-providers-unknown': {
    meaning: 'A name has `learned_latency`, but no database has autonomous systems, so measurements count only for neighbouring networks',
    severities: ['notice'],
    remedy: 'Set overwatch.geolocation.asn_database_path to a database such as GeoLite2-ASN.mmdb.',
    runbook: 'runbooks/node-problems.md#latency-providers-unknown',
    find({ lacksProviders }) {
      if (!lacksProviders) return [];
      const text =
        'no database has autonomous systems, so measured latencies count for wider prefixes, but not for the resolvers of providers';
      return [{ subject: thisNode, title: 'The providers of clients are unknown', text }];
    },
  },
  'dns-flood': {
    meaning: 'A private network receives more responses than `dns.rate_limit` allows, and the default limits only public networks',
    severities: ['warning'],
    remedy: 'Stop the sender. To limit it, set dns.rate_limit.mode to enforce; if it is a busy resolver or proxy, to report.',
    runbook: 'runbooks/node-problems.md#dns-flood',
    find({ floodedNetwork: network }) {
      if (!network) return [];
      const text = `queries from ${network} exceed the rate limit, and get full responses because that network is private`;
      return [{ subject: thisNode, title: 'A private network floods DNS', text }];
    },
  },
  'metrics-large': {
    meaning: 'The last scrape of the metrics had more than 5 MB, and `metrics.detail` is not set',
    severities: ['notice'],
    remedy: 'Set metrics.detail to summary, or to full to keep the series of each name. Then restart the node.',
    runbook: 'runbooks/node-problems.md#metrics-large',
    find({ scrapeBytes = 0 }) {
      if (scrapeBytes <= largeScrapeBytes) return [];
      const text = `a scrape of the metrics has ${Math.round(scrapeBytes / 1e6)} MB; "metrics.detail: summary" merges the series of names and servers`;
      return [{ subject: thisNode, title: 'The metrics are large', text }];
    },
  },
  'status-page-closed': {
    meaning: 'The public status page is switched on, but cannot listen on its port',
    severities: ['warning'],
    remedy: 'Choose another port. Or free this one: the page then opens by itself after a minute.',
    runbook: 'runbooks/node-problems.md#status-page-closed',
    find: ({ statusPageError: text }) =>
      text ? [{ subject: thisNode, title: 'The status page cannot listen', text, command: 'opengslb status-page on --port PORT' }] : [],
  },
  'configuration-rejected': {
    meaning:
      'The last reload was rejected, or the start has kept the accepted form of a part of its file. The problem ends when the whole file applies',
    severities: ['warning', 'critical'],
    graceMs: { warning: rebootMs, critical: 0 },
    remedy: 'Remove the cause that the log of the node names, and reload the configuration.',
    runbook: 'runbooks/configuration-rejected.md',
    find({ isReloadRejected, keptAtStart }) {
      const subject = thisNode;
      if (keptAtStart?.entries.length === 0) {
        const text = 'the start is still trying the changed file, so the node serves the last accepted zones, names and checks';
        return [{ subject, title: 'The configuration file does not apply yet', text, remedy: 'Wait a few seconds, and look again.' }];
      }
      if (keptAtStart) {
        const { entries, reasons, endangered, withoutSecrets, withoutProxy } = keptAtStart;
        const weak =
          withoutSecrets.length === 0
            ? ''
            : `. The checks of ${firstOf(withoutSecrets)} only connect, because the file lacks their secrets`;
        const direct =
          withoutProxy.length === 0
            ? ''
            : `. The checks of ${firstOf(withoutProxy)} lack the login of their proxy, so they connect directly, and a server keeps its status until it has accepted such a connection`;
        const text = `the start has kept the accepted form of ${firstOf(entries, 10)}: ${reasons.slice(0, 3).join('; ')}${weak}${direct}`;
        const remedy =
          endangered.length === 0
            ? 'Correct the file and reload it, or accept it with "opengslb config reload --force --reason TEXT".'
            : `Start the new servers of ${firstOf(endangered)}, or correct the file. Do not use force before that, or their visitors get errors.`;
        return [
          {
            subject,
            title: 'A part of the configuration file was rejected',
            text,
            remedy,
            severity: 'critical',
            command: 'opengslb config reload --dry-run',
          },
        ];
      }
      if (!isReloadRejected) return [];
      // Without the reason, which may quote a secret of the file.
      const text =
        'the last reload was rejected, and an invalid file stops the next start; see "configuration reload rejected" in the log of the node';
      return [{ subject, title: 'The configuration file was rejected', text }];
    },
  },
  'configuration-overridden': {
    meaning: 'A change at run time overrides something that the configuration file defines',
    severities: ['notice'],
    remedy: 'Write the change into the file and reload it, or undo the change.',
    runbook: 'runbooks/node-problems.md#configuration-overridden',
    find({ state }) {
      const subjects = overriddenSubjects(state);
      if (subjects.length === 0) return [];
      const text = `changes at run time override the configuration file: ${firstOf(subjects)}`;
      return [{ subject: thisNode, title: 'Changes override the configuration file', text, command: 'opengslb config export --changed' }];
    },
  },
  'restart-required': {
    meaning: 'A reload has changed settings that the node reads only at its start',
    severities: ['notice'],
    remedy: 'Restart one node at a time.',
    runbook: 'runbooks/node-problems.md#restart-required',
    find({ needRestart = [] }) {
      if (needRestart.length === 0) return [];
      return [
        { subject: thisNode, title: 'Settings wait for a restart', text: `these settings wait for a restart: ${needRestart.join(', ')}` },
      ];
    },
  },
  'checks-late': {
    meaning: 'Checks started late in the last minute',
    severities: ['warning'],
    remedy: 'Give the node more resources, or use longer intervals.',
    runbook: 'runbooks/checks-late.md',
    find: ({ delays = [] }) =>
      delays.map(({ message, remedy }) => ({ subject: thisNode, title: 'Health checks are late', text: `${message}: ${remedy}`, remedy })),
  },
} satisfies Record<string, Rule>;

export const faultRules = {
  'problems-incomplete': {
    meaning: 'An internal error prevents the node from detecting some kinds of problems, so the list may be incomplete',
    severities: ['warning'],
    graceMs: 0,
    remedy: 'Report "problems are incomplete" from the log of the node as a bug, and read the status of a peer meanwhile.',
    runbook: 'runbooks/node-problems.md#problems-incomplete',
    find({ faults = [] }) {
      if (faults.length === 0) return [];
      // Without the errors, which may quote a secret.
      const text = `cannot detect problems of ${firstOf(faults.map(({ part }) => part))}; see "problems are incomplete" in the log of the node`;
      return [{ subject: thisNode, title: 'The list of problems is incomplete', text }];
    },
  },
} satisfies Record<string, Rule>;

/** A peer that responds ends a recovery by itself, and one behind a partition has data that `begin-alone` would deny. */
function recoveryRemedy({ peers = [] }: Partial<Facts>): string | undefined {
  const connected = peers.filter(({ connection }) => connection === 'connected').map(({ name }) => name);
  if (connected.length === 0) return undefined;
  return `Wait up to two minutes while this overwatch compares its data with ${firstOf(connected)}. If the problem lasts, start a peer that has all data.`;
}
