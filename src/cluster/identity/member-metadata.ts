/**
 * Member metadata in gossip, in the format of the original OpenGSLB: a JSON object of at most 512 bytes. It is not
 * authenticated, so agents use it only to find overwatches for enrollment. Parsing never throws.
 */
import { identityLimits } from './limits.ts';

export interface MemberMetadata {
  readonly role: 'agent' | 'overwatch';
  readonly region: string;
  readonly version: string;
}

/**
 * Name of an agent in the gossip. Other members of its host may have the name of the agent itself: by default that is the host
 * name, as for overwatches and for agents of the original.
 */
export function memberNameOf(agent: string): string {
  return `agent:${agent}`;
}

/** The version in the `enroll` message of a cluster. The message has no field for the UID, so it is build metadata. */
export function versionWithUid(version: string, uid: string | undefined): string {
  const extended = `${version}+cluster.${uid}`;
  return uid !== undefined && uidInVersion(extended) === uid ? extended : version;
}

export function uidInVersion(version: string): string | undefined {
  return /\+cluster\.([\w-]{1,36})$/.exec(version)?.[1];
}

/** `at`: milliseconds since 1970. The region is omitted if the metadata would be too long. */
export function writeMetadata({ role, region, version }: MemberMetadata, at: number): Uint8Array {
  const timestamp = new Date(at).toISOString();
  const complete = Buffer.from(JSON.stringify({ role, ...(region === '' ? {} : { region }), version, timestamp }));
  if (complete.length <= identityLimits.metadataBytesMax) return new Uint8Array(complete);
  return new Uint8Array(Buffer.from(JSON.stringify({ role, version: version.slice(0, 64), timestamp })));
}

/** Undefined: empty or invalid. Agents of the original OpenGSLB treat such a member as an overwatch. */
export function readMetadata(bytes: Uint8Array): MemberMetadata | undefined {
  if (bytes.length === 0 || bytes.length > identityLimits.metadataBytesMax) return undefined;
  try {
    const { role, region, version } = JSON.parse(Buffer.from(bytes).toString('utf8')) as Readonly<Record<string, unknown>>;
    if (role !== 'agent' && role !== 'overwatch') return undefined;
    return { role, region: typeof region === 'string' ? region : '', version: typeof version === 'string' ? version : '' };
  } catch {
    return undefined;
  }
}
