/**
 * What the leader runs: it takes the identity from the Secret, raises the boot number there, joins the gossip and reports the names. Its stop
 * withdraws nothing, because the identity and the names belong to the cluster, not to this pod.
 */
import { join } from 'node:path';
import { ProgramError } from '../../../base/program-error.ts';
import type { Gossip, GossipKeys } from '../../../cluster/gossip/host/gossip.ts';
import type { KeyAction } from '../../../cluster/gossip/host/gossip-commands.ts';
import { fingerprintOf, openStoredKeys, type StoredKeys } from '../../../cluster/gossip/host/gossip-keys.ts';
import { versionWithUid } from '../../../cluster/identity/member-metadata.ts';
import { openAgentIdentity, type RenewingIdentity } from '../../../cluster/identity/node-identity.ts';
import { type IdentityPaths, type OwnIdentity, openIdentity, rotateIdentity } from '../../../cluster/identity/own-certificate.ts';
import { newTokenRemedy } from '../../../cluster/identity/rejections.ts';
import { gossipPreset } from '../../../events/settings/fields.ts';
import { type Closer, closeAll } from '../../../platform/close-all.ts';
import { errorCode } from '../../../platform/error-code.ts';
import type { Host } from '../../../platform/host/host.ts';
import type { AgentStatus } from '../control/control-messages.ts';
import { gossipTransport, startAgentGossip } from '../links/agent-gossip.ts';
import type { LinkEvent } from '../links/link.ts';
import type { StateFolder } from '../state-folder.ts';
import { certificateFile, gossipKeysFile, hasEarlierCertificate, type StoredAdmission } from './admission.ts';
import { createClusterLinks, heartbeatIntervalMs } from './cluster-links.ts';
import { readClusterUid } from './cluster-uid.ts';
import { bootOf, type IdentitySecret, type StoredSecret, withNextBoot } from './identity-secret.ts';
import { type NameReports, type NameReportsOptions, startNameReports } from './name-reports.ts';
import type { ClusterView } from './names-outbox.ts';
import { filesIn, restoreFolder, startSecretCopy } from './secret-copy.ts';

export interface Reporter {
  readonly boot: number;
  readonly source: ClusterView;
  readonly keys: GossipKeys & Pick<StoredKeys, 'texts'>;
  readonly counters: Gossip['counters'];
  overwatches(): AgentStatus['overwatches'];
  /** `isLast`: no successor has started yet, so the member leaves the gossip, which frees its name for another address. */
  stop(isLast: boolean): Promise<void>;
}

export interface ReporterOptions extends Pick<NameReportsOptions, 'client' | 'pod' | 'assignments' | 'clock' | 'logger' | 'problems'> {
  readonly host: Host;
  readonly secret: IdentitySecret;
  /** The folder for the copy of the Secret. */
  readonly copyPath: string;
  readonly gossipAddress: string;
  /** Gossip addresses in place of those of the admission; empty: none. */
  readonly overwatches: readonly string[];
  readonly version: string;
  readonly linkEvent: (event: LinkEvent) => void;
}

export interface Takeover {
  readonly read: StoredSecret;
  readonly admission: StoredAdmission;
  /** Called when this replica must stop reporting. */
  readonly resign: (reason: string) => void;
}

interface TakenIdentity {
  readonly folder: StateFolder;
  readonly boot: number;
  readonly identity: RenewingIdentity;
  /** The certificate that was written to the Secret. */
  readonly written: OwnIdentity;
}

const leaveTimeoutMs = 300;
const unboundRemedy = 'allow the agent to get the namespace kube-system, so that a cluster with a copy of its Secret cannot replace it';

/** Rejects with an error that has a sentence and a remedy; everything is closed then. */
export async function startReporter(options: ReporterOptions, takeover: Takeover): Promise<Reporter> {
  const closers: Closer[] = [];
  try {
    let renewed = () => {};
    const uid = await readClusterUid(options.client);
    if (uid === undefined) options.logger.warn({ remedy: unboundRemedy }, 'identity is not bound to this cluster');
    const taken = await takeIdentity(options, takeover, () => renewed(), closers);
    const started = await startLinks(options, takeover, taken, uid, closers);
    renewed = started.changed;
    return started.reporter;
  } catch (error) {
    await closeAll(closers, options.logger);
    throw inTermsOfPod(error, options);
  }
}

/** The boot number and a new certificate are in the Secret before an overwatch sees them. */
async function takeIdentity(
  { host, secret, copyPath, clock, logger }: ReporterOptions,
  { read, admission }: Takeover,
  renewed: () => void,
  closers: Closer[],
): Promise<TakenIdentity> {
  const files = withNextBoot(read.data, clock.systemNow());
  const folder = restoreFolder(host, copyPath, files);
  const [certPath, keyPath] = [join(folder.path, certificateFile), join(folder.path, 'agent.key')];
  const paths: IdentityPaths = { role: 'agent', id: admission.name, certPath, keyPath };
  if (hasEarlierCertificate(files, admission)) rotateIdentity(host, paths, openIdentity(host, paths, clock.systemNow()), clock.systemNow());
  const identity = openAgentIdentity(host, { paths, clock, logger, renewed });
  closers.push(() => identity.stop());
  const written = identity.current();
  await secret.write(read, filesIn(host, folder));
  return { folder, boot: bootOf(files), identity, written };
}

async function startLinks(
  options: ReporterOptions,
  { admission, resign }: Takeover,
  { folder, boot, identity, written }: TakenIdentity,
  uid: string | undefined,
  closers: Closer[],
): Promise<{ readonly reporter: Reporter; readonly changed: () => void }> {
  const { host, secret, clock, logger, problems, version, linkEvent } = options;
  const overwatches = options.overwatches.length > 0 ? options.overwatches : admission.gossip.overwatches;
  const storedKeys = openStoredKeys(host.files, join(folder.path, gossipKeysFile), admission.gossip.key);
  let storedIdentity = written;
  let names: NameReports | undefined;

  const superseded = () => resign('another replica has a higher boot number');
  const copy = startSecretCopy(host, { secret, folder, boot, clock, problems, stored: useStored, superseded });
  closers.push(() => copy.stop());

  const reportKeys = () => links.reportKeys(storedKeys.texts().map(fingerprintOf));
  function useStored(): void {
    reportKeys();
    if (storedIdentity === identity.current()) return;
    storedIdentity = identity.current();
    links.enrollAgain();
  }

  function report(event: LinkEvent): void {
    linkEvent(event);
    if (event.kind === 'enrolled') names?.enrolled(event.overwatch);
    // The rejection is not authenticated. If the Secret cannot refute it, this replica is the one that has lost the API server.
    if (event.kind === 'rejected' && event.reason === 'too-old-boot') void copy.verify().then((isOwn) => isOwn || superseded());
  }

  const changeKeys = (action: KeyAction) => (key: string) => {
    // The file is written when the call returns.
    const outcome = gossip.keys[action](key);
    copy.changed();
    return outcome;
  };
  const keyRing = { texts: storedKeys.texts, install: changeKeys('install'), use: changeKeys('use'), remove: changeKeys('remove') };
  const { links, nextSequence } = createClusterLinks(host.randomness, {
    admission,
    overwatches,
    version: versionWithUid(version, uid),
    clock,
    logger,
    copy,
    boot,
    report,
    identity: () => storedIdentity,
    keyRing: () => keyRing,
    namesAck: (message) => names?.receiveAck(message),
    transport: gossipTransport(() => gossip),
  });
  const { key, preset } = admission.gossip;
  const member = { bind_address: options.gossipAddress, encryption_key: key, preset: gossipPreset.catch('lan').parse(preset) };
  const gossip: Gossip = await startAgentGossip(host, {
    settings: { gossip: member, identity: admission },
    keys: storedKeys,
    agent: admission.name,
    version,
    now: clock.now(),
    peers: overwatches,
    links,
    failed: (error) => resign(`gossip failed: ${error.message}`),
  });
  closers.push(() => gossip.close(), links.stop);
  const random = host.randomness.number;
  const reports = startNameReports({ ...options, random, folder: copy.folder, links, nextSequence, intervalMs: heartbeatIntervalMs });
  names = reports;
  reportKeys();
  links.start();

  const reporter: Reporter = {
    boot,
    source: reports.source,
    keys: { ...keyRing, list: gossip.keys.list },
    counters: gossip.counters,
    overwatches: () => reports.status(links.status()),
    async stop(isLast) {
      reports.stop();
      links.stop();
      if (isLast) await Promise.allSettled([gossip.leave(leaveTimeoutMs), copy.isStored()]);
      await closeAll(closers, logger);
      problems.clear('secret');
    },
  };
  return { reporter, changed: copy.changed };
}

/** The remedies of these errors name settings and files that a pod does not have. */
function inTermsOfPod(error: unknown, { secret }: ReporterOptions): unknown {
  const code = errorCode(error);
  if (!(error instanceof ProgramError)) return error;
  if (code === 'gossip-no-address')
    return new ProgramError(error.message, 'omit --gossip-address, and check that the pod has an IP address');
  if (code !== 'identity-damaged' && code !== 'state-damaged' && code !== 'gossip-keys-unusable') return error;
  return new ProgramError(
    `the Secret ${secret.label} is damaged. In its copy, ${error.message}`,
    `restore the Secret; or remove its data, ${newTokenRemedy}`,
  );
}
