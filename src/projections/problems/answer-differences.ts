/** Describes the names whose answers differ between overwatches. All overwatches use the same words and the same order. */
import { shellCommand } from '../../base/shell-command.ts';
import type { AnswerDifference } from './facts.ts';
import type { Description, Evidence, Occurrence } from './rule.ts';
import { counted, firstOf } from './words.ts';

/** Returns one occurrence for each disputed address. */
export function answerOccurrences({ answerDifferences = [] }: Evidence): readonly Occurrence[] {
  return [...Map.groupBy(answerDifferences, ({ address }) => address)]
    .sort(([one], [other]) => (one < other ? -1 : 1))
    .map(([address, differences]) => ({
      subject: address,
      names: differences.map(({ service }) => service),
      addresses: [address],
      // It corrects the alerts that this host is down, so they must not cover it.
      topic: `answers of ${address}`,
      since: differences.reduce((earliest, { since }) => Math.min(earliest, since), Infinity),
      describe: () => describeAddress(differences),
    }));
}

function describeAddress(differences: readonly AnswerDifference[]): Description {
  const { service, address, answers } = differences.reduce((first, each) => (each.service < first.service ? each : first));
  const sorted = answers.toSorted((one, other) => (one.node < other.node ? -1 : 1));
  const nodesWith = (list: 'confirmed' | 'withheld') =>
    firstOf(sorted.filter((each) => each[list].includes(address)).map(({ node }) => node));
  const checks = `passes the checks of ${nodesWith('confirmed')} and fails those of ${nodesWith('withheld')}`;
  const others = differences.length === 1 ? '' : `, and for ${counted(differences.length - 1, 'more name')}`;
  const ofNodes = sorted.map(({ node, answered }) => `${node} answers ${firstOf(answered) || 'no address'}`).join('; ');
  return {
    title: `${address} works from one host and fails from another`,
    effect: 'Visitors who are sent there may get errors.',
    text: `${checks}, so the answers differ for ${service} (${ofNodes})${others}. Request it from another network, and drain it if that fails`,
    command: shellCommand`opengslb explain ${service} --all`,
  };
}
