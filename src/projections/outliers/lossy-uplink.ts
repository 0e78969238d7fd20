/**
 * If the uplink of an overwatch loses packets, its checks of all other hosts suffer, and the check of its own host does not. That looks
 * exactly like a bad uplink of the other host, so witnesses decide (`inputs/health/servers/witnesses.ts`):
 *
 *     the witnesses                            the outlier is
 *     all that respond lose packets too        the own host, and the other servers are kept while they respond
 *     respond, and one of them without loss    the other server, as the checks say
 *     are silent, or refuse the queries        the same
 */

import { type Family, families, familyOf } from '../answers/address-family.ts';
import { cleanEvidence, type Evidence, evidenceIn, harmShare } from '../decision/evidence.ts';
import { type Member, responds } from '../decision/members.ts';
import { takesReports } from '../health/own-host.ts';
import { serversOf } from '../servers/registry.ts';
import type { State } from '../state.ts';
import { detectsOutliers, isMeasured, recordOf } from './server-records.ts';

/** Lost packets cause timeouts and delays, and no replies with an error. */
const mayLosePackets = ({ isDead, errors, harm }: Evidence): boolean => !isDead && errors < 2 && harm > errors;

/** Despite a loss, some checks lose no packet. A server that is always slow has another illness. */
const hasCleanResults = ({ checks, failed, slow }: Evidence): boolean => 10 * (checks - failed - slow) >= checks;

/** The addresses of a name whose trouble may be that of the own uplink. Empty: there is no such doubt. */
export function doubtedAddresses(state: State, service: string, own: ReadonlySet<string>): readonly string[] {
  if (!takesReports(state, service) || !detectsOutliers(state.configuration, service)) return [];
  const servers = [...serversOf(state.registry, service)];
  const inFamily = (family: Family): readonly string[] => {
    const ofFamily = servers.filter(({ address }) => familyOf(address) === family);
    if (!ofFamily.some(({ address }) => own.has(address))) return [];
    const doubted: string[] = [];
    for (const server of ofFamily) {
      const record = recordOf(state, server);
      const evidence = record && evidenceIn(record, state.at);
      if (own.has(server.address) || evidence?.isDead || !isMeasured(state, server)) continue;
      if (!evidence?.isTroubled || !mayLosePackets(evidence) || !hasCleanResults(evidence)) return [];
      doubted.push(server.address);
    }
    return doubted;
  };
  return families.flatMap(inFamily);
}

/** Whether each recent query got a response, the oldest first. */
export type Queries = readonly boolean[];

const lossFrom = { gaps: 3, gapsOfOne: 2, share: 0.1 } as const;

/** Implements the table above. Losses in a row are one gap, so a witness that falls silent proves no loss. Undefined: none responds. */
export function losesPackets(witnesses: readonly Queries[]): boolean | undefined {
  const responding = witnesses.filter((queries) => queries.includes(true));
  if (responding.length === 0) return undefined;
  const gaps = responding.map((queries) => queries.filter((responded, index) => responded && queries[index - 1] === false).length);
  const all = responding.flat();
  const lostShare = all.filter((responded) => !responded).length / all.length;
  const allGaps = gaps.reduce((sum, each) => sum + each, 0);
  return Math.min(...gaps) > 0 && Math.max(...gaps) >= lossFrom.gapsOfOne && allGaps >= lossFrom.gaps && lostShare >= lossFrom.share;
}

export interface Corrected {
  readonly members: readonly Member[];
  /** The addresses whose failures the uplink explains. */
  readonly excused: readonly string[];
}

/**
 * The members as clients find them. Those reach the own host through the lossy uplink, so it gets the results of the best other server.
 * If it does not even respond on its own host, it keeps its own results. `own`: the addresses behind that uplink.
 */
export function seenFromOutside(members: readonly Member[], own: readonly string[] | undefined): Corrected {
  if (own === undefined) return { members, excused: [] };
  const replaced = new Map<string, Member>();
  for (const family of families) {
    const ofFamily = members.filter(({ address }) => familyOf(address) === family);
    const others = ofFamily.filter(({ address, evidence }) => !own.includes(address) && mayLosePackets(evidence));
    const [best] = others.map(({ evidence }) => evidence).sort((one, other) => harmShare(one) - harmShare(other));
    if (best === undefined) continue;
    for (const member of others) {
      const { address, isWorking, mayBeKept, evidence } = member;
      replaced.set(address, { ...member, isWorking: isWorking || mayBeKept, evidence: cleanEvidence(evidence.checks), lastFailedAt: 0 });
    }
    for (const member of ofFamily.filter(responds))
      if (own.includes(member.address) && harmShare(member.evidence) < harmShare(best))
        replaced.set(member.address, { ...member, evidence: best });
  }
  const excused = [...replaced.keys()].filter((address) => !own.includes(address));
  return { members: members.map((member) => replaced.get(member.address) ?? member), excused };
}
