/**
 * Compares the answers of the ALIAS records that some node cannot resolve. A target may give each site other addresses, so current lookups
 * are no difference, and neither is an answer that equals one of them.
 */
import { type Difference, differing } from '../../history/node-differences.ts';
import type { Time } from '../../platform/host/time.ts';
import { answerLine } from '../client/answer-text.ts';
import { fetchExplanation } from '../client/answers.ts';
import type { NodeClient } from '../client/client.ts';
import { clientLimits } from '../client/limits.ts';
import { NodeError } from '../client/node-error.ts';
import type { NodeProblems } from '../client/problems/problems.ts';

type Node = Pick<NodeProblems, 'problems'> & { readonly client: NodeClient };

const unresolvedOn = ({ problems }: Node): readonly string[] =>
  problems.flatMap(({ code, subject }) => (code === 'alias-unresolved' ? subject : []));

/** A node may not have the alias yet. */
function failureText(error: unknown): string {
  if (error instanceof NodeError) return `unknown (${error.reason ?? error.kind})`;
  throw error;
}

async function answerTexts(time: Time, client: NodeClient, aliases: readonly string[]): Promise<ReadonlyMap<string, string>> {
  const texts = new Map<string, string>();
  const left = [...aliases];
  const fetchAnswers = async () => {
    for (let name = left.shift(); name !== undefined; name = left.shift()) {
      texts.set(name, await fetchExplanation(time, client, name).then(({ families }) => answerLine(families), failureText));
    }
  };
  await Promise.all(Array.from({ length: clientLimits.concurrentRequestsMax }, fetchAnswers));
  return texts;
}

export async function aliasDifferences(time: Time, nodes: readonly Node[]): Promise<readonly Difference[]> {
  const aliases = [...new Set(nodes.flatMap(unresolvedOn))];
  const read = await Promise.all(
    nodes.map(async (node) => ({
      endpoint: node.client.endpoint,
      unresolved: new Set(unresolvedOn(node)),
      answers: await answerTexts(time, node.client, aliases),
    })),
  );
  const isOutdated = (alias: string, endpoints: readonly string[]) =>
    read.every(({ endpoint, unresolved }) => unresolved.has(alias) || !endpoints.includes(endpoint));
  return differing('answer', read, ({ answers }) => answers, answerLine(null)).filter(({ subject, versions }) =>
    versions.some((version) => isOutdated(subject, version.nodes)),
  );
}
