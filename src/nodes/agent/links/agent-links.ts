/** Connects the links with the report and the containers of this agent: what it proves at an enrollment, and when it enrolls again. */

import { durationMs } from '../../../base/values/duration.ts';
import type { Claims } from '../../../cluster/identity/agent-messages.ts';
import type { RenewingIdentity } from '../../../cluster/identity/node-identity.ts';
import type { Randomness } from '../../../platform/host/randomness.ts';
import { hasReaderToken } from '../../../projections/agents/reader-tokens.ts';
import type { AgentContainers } from '../backends/agent-containers.ts';
import type { AgentReport } from '../reports/agent-report.ts';
import type { ClaimPublisher } from '../reports/claim-publisher.ts';
import type { KnownOverwatches } from './known-overwatches.ts';
import type { LinkOptions } from './link.ts';
import { createOutbox } from './outbox.ts';
import { createOverwatchLinks, type OverwatchLinks } from './overwatch-links.ts';
import type { ReceivedCredentials } from './received-credentials.ts';
import { createReconnect } from './reconnect.ts';
import { createProvenTokens, isConfigured } from './service-tokens.ts';

export interface AgentLinksOptions extends Pick<LinkOptions, 'clock' | 'random' | 'boot' | 'pins' | 'transport'> {
  readonly name: string;
  readonly version: string;
  readonly identity: RenewingIdentity;
  readonly known: KnownOverwatches;
  readonly credentials: ReceivedCredentials;
  readonly containers: AgentContainers;
  readonly publisher: ClaimPublisher;
  /** The report of the active configuration. */
  readonly report: () => AgentReport;
  readonly checks: NonNullable<LinkOptions['checks']>;
  readonly requestNames: NonNullable<LinkOptions['requestNames']>;
  readonly onEvent: LinkOptions['report'];
}

export interface AgentLinks {
  readonly links: OverwatchLinks;
  /** Connects, and sends the claims from now on. */
  start(): void;
  /** Publishes the claims of changed containers. A new service is enrolled first. */
  readonly containersChanged: () => void;
  /** Publishes the claims of a new configuration, and enrolls again if its tokens or its region differ. */
  readonly reportReplaced: (before: AgentReport, next: AgentReport) => void;
}

const unknownReaderRemedy = 'check that this overwatch reaches its peers. If this log reader was revoked or forgotten, join again';

export function createAgentLinks(randomness: Randomness, options: AgentLinksOptions): AgentLinks {
  const { clock, random, boot, pins, transport, name, version, identity, known, credentials, containers, publisher, report } = options;
  const { settings } = report();
  const tokens = createProvenTokens(settings);
  const intervalMs = durationMs(settings.heartbeat.interval);
  const outbox = createOutbox<Claims>({ boot, claims: report().claims(), intervalMs });
  const links = createOverwatchLinks({
    clock,
    random,
    boot,
    intervalMs,
    outbox,
    pins,
    known,
    credentials: credentials.receive,
    transport,
    identity: () => {
      const active = report().settings;
      return {
        agent: name,
        version,
        region: active.identity.region,
        tokens: credentials.tokensFor(tokens.current()),
        ...identity.current(),
      };
    },
    remedyOf: ({ reason }) => (reason === 'unknown-service' && hasReaderToken(settings) ? unknownReaderRemedy : undefined),
    isConfigured: (service) => isConfigured(report().settings, service),
    isOfContainer: ({ service, address }) => !report().settings.backends.some((own) => own.service === service && own.address === address),
    contest: containers.contest,
    signals: () => report().signals(),
    unserved: containers.setUnserved,
    checks: options.checks,
    requestNames: options.requestNames,
    reconnect: createReconnect({ addresses: known.addresses() }),
    nonce: () => new Uint8Array(randomness.bytes(16)),
    report: options.onEvent,
  });

  return {
    links,
    start() {
      publisher.start((claims) => {
        outbox.change(claims, clock.now());
        links.sendDue();
      });
      links.start();
    },
    containersChanged() {
      report().updateContainers();
      if (!tokens.add(report().settings, containers.backends())) {
        publisher.publish();
        return;
      }
      // An overwatch rejects claims of a new service until it has accepted the token. The enrollment also ends the wait.
      links.enrollAgain();
      publisher.waitForEnrollment();
    },
    reportReplaced(before, next) {
      publisher.publish();
      const isMoved = before.settings.identity.region !== next.settings.identity.region;
      if (tokens.replace(next.settings, containers.backends()) || isMoved) links.enrollAgain();
    },
  };
}
