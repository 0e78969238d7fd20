/**
 * Compares what the old and the new nameservers of a zone answer. Each address is asked separately, first whether it serves the zone at all.
 * `planned-names.ts` decides what is asked, and `judge-name.ts` what a difference means.
 */
import type { Host } from '../../platform/host/host.ts';
import { endpointText } from '../../projections/servers/endpoint.ts';
import type { CheckResult } from '../delegation/findings.ts';
import { types } from '../protocol/codes.ts';
import type { Name } from '../protocol/names.ts';
import type { ServerAddress } from '../resolution/query-server.ts';
import {
  groupedOutcomes,
  judgeName,
  leavesUnknown,
  type NameFindings,
  type NotCompared,
  type ServerOutcomes,
  shownName,
} from './judge-name.ts';
import type { ListedName } from './name-list.ts';
import { type NameserverClient, noRoute, openNameserverClient } from './nameserver-client.ts';
import type { NameOutcome } from './outcome.ts';
import { type ComparedZone, type PlannedName, planNames } from './planned-names.ts';

export interface ComparedServer extends ServerAddress {
  /** Its name, or its address if it was given as one. */
  readonly host: string;
}

interface ComparisonRequest {
  readonly zone: ComparedZone;
  readonly old: readonly ComparedServer[];
  readonly new: readonly ComparedServer[];
  readonly listed: readonly ListedName[];
  /** What the caller already knows to be missing from the comparison. */
  readonly notCompared: readonly NotCompared[];
  readonly onProgress: (done: number, total: number) => void;
}

export interface ZoneComparison extends NameFindings {
  readonly result: CheckResult;
  /** Those that were compared. */
  readonly old_servers: readonly string[];
  readonly new_servers: readonly string[];
  readonly names: number;
  /** Pairs of a name and a type. */
  readonly questions: number;
}

/** Names that are asked at the same time, and so the most queries that wait at one server. */
const parallelNames = 48;

interface Asked {
  readonly host: string;
  readonly server: string;
  readonly client: NameserverClient;
  readonly soa: NameOutcome;
}

export async function compareZone(host: Host, request: ComparisonRequest): Promise<ZoneComparison> {
  const { apex } = request.zone;
  const clients: NameserverClient[] = [];
  async function open(server: ComparedServer): Promise<Asked> {
    const client = openNameserverClient(host, server, apex);
    clients.push(client);
    return { host: server.host, server: endpointText(server.address, server.port), client, soa: await client.ask(apex, types.SOA) };
  }
  try {
    const [old, current] = await Promise.all([Promise.all(request.old.map(open)), Promise.all(request.new.map(open))]);
    const findings: NameFindings = { differences: [], ttl_differences: [], expected: [], not_compared: [...request.notCompared] };
    const serving = servingOf(apex, old, current, findings);
    const counts = serving.old.length > 0 && serving.new.length > 0 ? await compareNames(host, request, serving, findings) : undefined;
    for (const list of Object.values(findings) as { readonly name: string | null }[][]) list.sort(byName);
    const [oldServers, newServers] = [serving.old.map(({ server }) => server), serving.new.map(({ server }) => server)];
    const result = resultOf(findings, counts !== undefined);
    return { result, old_servers: oldServers, new_servers: newServers, names: 0, questions: 0, ...counts, ...findings };
  } finally {
    for (const client of clients) client.close();
  }
}

function byName(one: { readonly name: string | null }, other: { readonly name: string | null }): number {
  const [a, b] = [one.name ?? '', other.name ?? ''];
  return a < b ? -1 : Number(a > b);
}

function resultOf({ differences, not_compared: notCompared }: NameFindings, hasCompared: boolean): CheckResult {
  if (differences.length > 0) return 'differs';
  return hasCompared && !notCompared.some(({ reason }) => leavesUnknown[reason]) ? 'matches' : 'unknown';
}

interface Sides {
  readonly old: readonly Asked[];
  readonly new: readonly Asked[];
}

/**
 * | asked for the SOA, a server                                        | is                                                 |
 * |--------------------------------------------------------------------|----------------------------------------------------|
 * | has no route from here, and another address of its host responds   | left out                                           |
 * | does not respond                                                   | left out, and the result is unknown                |
 * | is old, and gives an error or a referral                           | the same                                           |
 * | is old, and denies it: the names are still part of the parent zone | compared                                           |
 * | is new, and has no SOA                                             | left out, with one difference in place of thousands |
 */
function servingOf(apex: Name, old: readonly Asked[], current: readonly Asked[], findings: NameFindings): Sides {
  const note = (reason: NotCompared['reason'], message: string) => findings.not_compared.push({ name: null, reason, message });
  const responding = (side: readonly Asked[], which: string): readonly Asked[] => {
    for (const { host, server, soa } of side.filter((each) => each.soa.kind === 'failure')) {
      const hasOther = soa.response === noRoute && side.some((other) => other.host === host && other.soa.kind !== 'failure');
      note(hasOther ? 'no-route' : 'no-response', `cannot ask the ${which} nameserver ${server}: ${soa.response}`);
    }
    return side.filter(({ soa }) => soa.kind !== 'failure');
  };
  const [before, after] = [responding(old, 'old'), responding(current, 'new')];
  const lame = before.filter(({ soa }) => soa.kind === 'error' || soa.kind === 'referral');
  for (const { server, soa } of lame) note('not-served', `the old nameserver ${server} does not serve the zone: ${soa.response}`);
  const serving = { old: before.filter((each) => !lame.includes(each)), new: after.filter(({ soa }) => soa.kind === 'records') };
  const shown = (side: readonly Asked[]) =>
    groupedOutcomes(
      side.map(({ server, soa }) => ({ server, outcomes: [soa] })),
      0,
    );
  if (serving.new.length < after.length)
    findings.differences.push({ name: shownName(apex), type: 'SOA', kind: 'response', old: shown(before), new: shown(after) });
  return serving;
}

async function compareNames(
  { randomness }: Host,
  { zone, listed, onProgress }: ComparisonRequest,
  sides: Sides,
  findings: NameFindings,
): Promise<Pick<ZoneComparison, 'names' | 'questions'>> {
  const plan = planNames(zone, listed, `x${randomness.bytes(6).toString('hex')}`);
  const servers = [...sides.old, ...sides.new];
  const counts = { names: 0, questions: 0 };
  const queue = plan.names.values();
  async function work(): Promise<void> {
    for (const planned of queue) {
      const asked = await askName(planned, servers);
      const old = asked.slice(0, sides.old.length);
      judgeName(planned, old, asked.slice(old.length), findings);
      if (planned.isApex) findings.not_compared.push(...unaskedNameservers(planned, old, sides.old));
      counts.names += 1;
      counts.questions += asked[0]?.outcomes.length ?? 0;
      onProgress(counts.names, plan.names.length);
    }
  }
  await Promise.all(Array.from({ length: parallelNames }, work));
  for (const name of plan.occluded)
    findings.not_compared.push({ name: shownName(name), reason: 'occluded', message: 'below a delegation, and no nameserver of it' });
  return counts;
}

async function askName({ asked, types: all, role }: PlannedName, servers: readonly Asked[]): Promise<readonly ServerOutcomes[]> {
  const results = servers.map(({ server }) => ({ server, outcomes: [] as NameOutcome[] }));
  for (const type of all) {
    const outcomes = await Promise.all(servers.map(({ client }) => client.ask(asked, type)));
    for (const [at, outcome] of outcomes.entries()) results[at]?.outcomes.push(outcome);
    // Other types would get the same response.
    if (role !== 'delegation' && outcomes.every(({ kind }) => kind === 'nxdomain')) break;
  }
  return results;
}

/** The command asks only servers that the operator has named, so it can only point to the others. */
function unaskedNameservers(apex: PlannedName, [first]: readonly ServerOutcomes[], old: readonly Asked[]): readonly NotCompared[] {
  const { kind, records = [] } = first?.outcomes[apex.types.indexOf(types.NS)] ?? {};
  const count = new Set(old.map(({ host }) => host)).size;
  if (kind !== 'records' || records.length <= count) return [];
  const hosts = records.map((line) => line.slice('NS '.length, -1)).join(', ');
  const message = `only ${count} of the ${records.length} old nameservers; repeat --with for each of ${hosts}`;
  return [{ name: null, reason: 'other-nameservers', message }];
}
