/**
 * Finds differences between the responses of several nodes. A pure function: responses in, differing values per
 * subject out. Timestamps and log positions are specific to each node and are not compared.
 */
import { type Difference, differing } from '../../history/node-differences.ts';
import { isBelow, matchesAny } from '../../projections/configuration/wildcards.ts';
import { overrideSubject } from '../../projections/drift/override-subject.ts';
import type { ShownAgent } from '../client/agents.ts';
import type { ServiceSummary, ShownOverride } from '../client/node-api.ts';

/** The values that one node returned. */
export interface NodeValues {
  readonly endpoint: string;
  /** Answers by service, as text. */
  readonly answers: ReadonlyMap<string, string>;
  readonly services: readonly Pick<ServiceSummary, 'name' | 'algorithm' | 'ttl'>[];
  readonly overrides: readonly ShownOverride[];
  readonly agents: readonly ShownAgent[];
  /** Tag of the key that signs each zone; null: none. */
  readonly zoneKeys: Readonly<Record<string, number | null>>;
}

/** An override for one node only is meant to differ, so that node is left out for the override and for the answer of its service. */
export function differencesOfNodes(nodes: readonly NodeValues[]): readonly Difference[] {
  const local = ({ overrides }: NodeValues) => overrides.filter((override) => override.only_this_node);
  const isOfCluster = ofClusterNames(nodes);
  return [
    ...differing(
      'answer',
      nodes,
      ({ answers }) => answers,
      'not served',
      (node) => local(node).map(({ service }) => service),
    ),
    ...differing('settings', nodes, ({ services }) => settingsTexts(services), 'not served'),
    ...differing(
      'override',
      nodes,
      ({ overrides }) => overrideTexts(overrides),
      'none',
      (node) => local(node).map(overrideSubject),
    ),
    ...differing('agent', nodes, ({ agents }) => agentTexts(agents), 'left or unknown'),
    ...differing('key', nodes, ({ zoneKeys }) => keyTexts(zoneKeys), 'not signed'),
  ].map((difference) => (isOfCluster(difference) ? { ...difference, cause: 'cluster' } : difference));
}

/**
 * Returns a test for a name of a cluster that some nodes lack, or answer otherwise while they do not hear its agent. Nodes that serve a
 * name with other settings differ in its domain, which no agent reports.
 */
function ofClusterNames(nodes: readonly NodeValues[]): (difference: Difference) => boolean {
  const clusters = nodes.flatMap(({ agents }) => agents.filter((agent) => agent.of_cluster));
  return ({ kind, subject, versions }) => {
    if (kind === 'answer') return clusters.some(({ status, services }) => status !== 'healthy' && matchesAny(subject, services));
    const isMissing = kind === 'settings' && versions.length === 2 && versions.some(({ value }) => value === 'not served');
    return isMissing && clusters.some(({ services }) => services.some((wildcard) => isBelow(subject, wildcard)));
  };
}

/** A node with an older configuration may give the same answers until a server fails. */
function settingsTexts(services: NodeValues['services']): ReadonlyMap<string, string> {
  return new Map(services.map(({ name, algorithm, ttl }) => [name, `${algorithm}, TTL ${ttl} s`]));
}

function overrideTexts(overrides: readonly ShownOverride[]): ReadonlyMap<string, string> {
  return new Map(overrides.map((override) => [overrideSubject(override), override.action]));
}

/**
 * An agent that left is the same as none: a newer node never had it. Two nodes that pinned different certificates for one name refer to
 * different hosts, so the text includes the start of the fingerprint.
 */
function agentTexts(agents: readonly ShownAgent[]): ReadonlyMap<string, string> {
  return new Map(
    agents
      .filter(({ status }) => status !== 'left')
      .map(({ agent_id: id, status, fingerprint, cordon }) => {
        const parts = [status, ...(fingerprint === null ? [] : [fingerprint.slice(0, 12)]), ...(cordon == null ? [] : ['cordoned'])];
        return [id, parts.join(', ')];
      }),
  );
}

/** Resolvers reject answers that are signed with a key without a DS record, so overwatches must share their keys. */
function keyTexts(zoneKeys: NodeValues['zoneKeys']): ReadonlyMap<string, string> {
  return new Map(Object.entries(zoneKeys).map(([zone, tag]) => [zone, tag === null ? 'not signed' : `tag ${tag}`]));
}
