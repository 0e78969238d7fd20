/** For a zone that stays at its provider: the flags of `init`, the input of the token, and its trial from a new host. */
import { type Command, Option } from 'commander';
import { z } from 'zod';
import { ProgramError } from '../../../base/program-error.ts';
import { canonicalAddress } from '../../../base/values/addresses.ts';
import { splitHostPort } from '../../../base/values/host-port.ts';
import { domainName } from '../../../base/values/scalars.ts';
import { reachableAddress } from '../../../events/settings/fields.ts';
import { type DnsUpdateSettings, publishedZones, publishers } from '../../../events/settings/publishers.ts';
import { credentialsReference, providerTokenFile } from '../../../inputs/configuration/shared-settings.ts';
import type { OverwatchSetup } from '../../../nodes/install/overwatch-files.ts';
import { tryToken, withToken } from '../../../outputs/publishers/provider-token.ts';
import { systemClock } from '../../../platform/clock.ts';
import { furtherZone } from '../../../projections/configuration/provider-zone.ts';
import type { Io } from '../../io.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { parsedBy } from '../../terminal/setting-arguments.ts';
import { expiryNotes } from './provider-token.ts';

export interface ProviderFlags {
  readonly provider?: 'cloudflare' | 'rfc2136';
  readonly providerServer?: { readonly server: string; readonly port?: number | undefined };
  readonly providerKeyName?: string;
  readonly providerKeyAlgorithm?: string;
  readonly providerUrl?: string;
}

const serverSchema = z.string().transform((text) => {
  const { host, port } = reachableAddress.safeParse(text).success ? splitHostPort(text) : { host: text, port: undefined };
  const server = canonicalAddress(host);
  return server === undefined ? undefined : { server, port };
});

const algorithms: readonly DnsUpdateSettings['tsig']['algorithm'][] = ['hmac-sha256', 'hmac-sha384', 'hmac-sha512'];

export function withProviderFlags(command: Command): Command {
  const server = parsedBy(serverSchema, 'an IP address with an optional port, such as 192.0.2.53:53');
  const url = parsedBy(z.url({ protocol: /^https?$/ }), 'a URL');
  return command
    .addOption(
      new Option('--provider <name>', 'DNS provider that keeps the zone').choices(['cloudflare', 'rfc2136']).conflicts('containers'),
    )
    .option('--provider-server <ip[:port]>', 'primary nameserver, for rfc2136', server)
    .option('--provider-key-name <name>', 'name of the TSIG key, for rfc2136', parsedBy(domainName, 'a key name such as opengslb'))
    .addOption(new Option('--provider-key-algorithm <name>', 'algorithm of the TSIG key (default: hmac-sha256)').choices(algorithms))
    .addOption(new Option('--provider-url <url>', 'URL of the API, for cloudflare').argParser(url).hideHelp());
}

/** The section `publishers` of the new file. Undefined: the overwatches are the nameservers. */
export function publishersOf(zone: string, flags: ProviderFlags): object | undefined {
  const { provider, providerServer, providerKeyName, providerKeyAlgorithm: algorithm, providerUrl } = flags;
  const usage = (message: string, remedy: string) => new CommandFailure(message, exitCodes.usage, remedy);
  if (provider !== 'rfc2136' && (providerServer ?? providerKeyName ?? algorithm) !== undefined)
    throw usage('--provider-server, --provider-key-name and --provider-key-algorithm need --provider rfc2136', 'add it, or leave them out');
  if (provider !== 'cloudflare' && providerUrl !== undefined) throw usage('--provider-url needs --provider cloudflare', 'leave it out');
  if (provider === undefined) return undefined;
  const token = `${credentialsReference}${providerTokenFile}}`;
  if (provider === 'cloudflare') return { cloudflare: [{ zone, policy: 'sync', token, api_url: providerUrl }] };
  if (providerServer === undefined || providerKeyName === undefined)
    throw usage(
      '--provider rfc2136 needs --provider-server and --provider-key-name',
      'add the primary nameserver, and the name of its key',
    );
  return {
    dns_update: [
      { zone, policy: 'sync', ...providerServer, tsig: { name: providerKeyName, ...(algorithm && { algorithm }), secret: token } },
    ],
  };
}

type ProviderSetup = OverwatchSetup & { readonly addedZones?: readonly string[] | undefined };

/** Throws unless this host can change all zones. Returns warnings. */
export async function tryProvider(io: Io, { settings, secrets, addedZones = [] }: ProviderSetup): Promise<readonly string[]> {
  const [zone] = publishedZones(publishers.parse(settings.publishers ?? {}));
  if (zone === undefined) return [];
  const first = withToken(zone, secrets[providerTokenFile] ?? '');
  const zones = [first, ...addedZones.map((name) => furtherZone(first, name))];
  const tried = await Promise.all(zones.map((each) => tryToken(io, systemClock(io.time), each)));
  return [...tried.flatMap(({ warnings }) => warnings), ...expiryNotes(tried[0]?.expiresAt)];
}

/** The join token is used up by now, and the peers can still write, so a failure is only a warning. */
export function providerNotes(io: Io, admission: ProviderSetup): Promise<readonly string[]> {
  return tryProvider(io, admission).catch((error) => {
    if (!(error instanceof ProgramError)) throw error;
    return [`this host cannot change the zone, so nothing fails over if its peers are down: ${error.message}. Remedy: ${error.remedy}`];
  });
}
