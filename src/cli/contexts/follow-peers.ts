/** Contexts with `follow_peers`: they begin with pinned certificates, and then follow the overwatches that join, move and leave. */
import { describeError, ProgramError } from '../../base/program-error.ts';
import { durationText } from '../../base/values/duration.ts';
import type { Environment } from '../../inputs/configuration/environment.ts';
import { printable } from '../../inputs/configuration/problem.ts';
import { newestList, type OverwatchList, type PinnedEndpoint, pinOf, requestLists, type Trust, trustIn } from '../client/installation.ts';
import { noneReachable } from '../client/many-nodes.ts';
import { NodeError, unreachable } from '../client/node-error.ts';
import { presentedCertificates } from '../client/tls-probe.ts';
import type { Io } from '../io.ts';
import type { ClientSettings } from './client-settings.ts';
import { settingsPath } from './settings-path.ts';
import { storeTrust } from './use-context.ts';

type Warn = (text: string) => void;

const pinsRemedy = 'run "opengslb context share" on an overwatch, which prints the current command';

/** The token is sent only over connections that are verified with a pinned certificate. */
export async function discoverPeers(
  io: Io,
  pinned: readonly PinnedEndpoint[],
  access: { readonly token: string; readonly timeoutMs: number },
  warn: Warn,
): Promise<Trust> {
  const verified = await Promise.all(pinned.map((each) => verify(io, each, access.timeoutMs)));
  const failures = verified.filter((each) => each instanceof NodeError);
  const seeds = verified.filter((each): each is Seed => !(each instanceof NodeError));
  if (seeds.length === 0) throw noneReachable(failures);
  const endpoints = seeds.map(({ endpoint }) => endpoint);
  const { lists, errors } = await requestLists(io, endpoints, { ...access, ca: seeds.map(({ certificate }) => certificate).join('') });
  const list = newestList(lists) ?? lists[0];
  if (list === undefined) throw errors.find(({ kind }) => kind === 'rejected') ?? noneReachable(errors);
  requireAnnounced(list);
  for (const { message, remedy } of failures) warn(`${message}: ${remedy}`);
  warnOfMissing(list, warn);
  return trustIn(list);
}

interface Seed {
  readonly endpoint: string;
  readonly certificate: string;
}

async function verify(io: Io, { endpoint, pin }: PinnedEndpoint, timeoutMs: number): Promise<Seed | NodeError> {
  try {
    const certificate = (await presentedCertificates(io, endpoint, timeoutMs)).find((each) => pinOf(each) === pin);
    if (certificate !== undefined) return { endpoint, certificate: certificate.toString() };
    return new NodeError('not-a-node', endpoint, `${endpoint} has another certificate than its fingerprint`, pinsRemedy);
  } catch (error) {
    const { message } = unreachable(endpoint, error, durationText(timeoutMs));
    return new NodeError('unreachable', endpoint, message, `check that overwatch. If it has left or moved, ${pinsRemedy}`);
  }
}

export function requireAnnounced({ overwatches: [own] }: OverwatchList): void {
  if (own?.api !== null) return;
  const message = `${printable(own.name)} has no self-signed API certificate for its overwatch.nameserver_address`;
  throw new ProgramError(
    message,
    'run "opengslb config certificate" on that overwatch, or write the context by hand: see docs/remote-api.md',
  );
}

export function warnOfMissing({ overwatches }: OverwatchList, warn: Warn): void {
  const names = overwatches.flatMap(({ name, api }) => (api === null ? [printable(name)] : []));
  if (names.length > 0)
    warn(`not in the context: ${names.join(', ')}. An overwatch needs a first start, and a self-signed certificate for its address`);
}

/** The present overwatches, which are stored for the next command. The first one has just responded. Without a list, nothing changes. */
export async function followPeers(
  io: Io,
  name: string,
  settings: ClientSettings,
  environment: Environment,
  warn: Warn,
): Promise<ClientSettings> {
  const { lists, errors } = await requestLists(io, settings.endpoints, settings);
  if (lists.length === 0 && errors.every(({ kind }) => kind === 'unreachable'))
    warn(`no overwatch of the context ${name} responds. If all were replaced or have moved, ${pinsRemedy}`);
  const list = newestList(lists);
  const first = list?.overwatches[0]?.api;
  if (list === undefined || first == null) return settings;
  warnOfMissing(list, warn);
  const trust = trustIn(list);
  if (trust.ca !== settings.ca || String(trust.endpoints) !== String(settings.endpoints)) {
    try {
      storeTrust(io, settingsPath(io.system, environment), name, trust, environment);
    } catch (error) {
      warn(`the overwatches have changed, but the context ${name} cannot be updated: ${describeError(error).message}`);
    }
  }
  return { ...settings, ca: trust.ca, endpoints: [...new Set([first.url, ...trust.endpoints])] };
}
