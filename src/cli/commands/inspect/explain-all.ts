/** `opengslb explain NAME --all`: the answers of all overwatches at one moment, side by side, with the reason for each server. */

import { servedAddressesText, servedNotes, servedTtlText } from '../../../history/shapes/served-text.ts';
import type { Time } from '../../../platform/host/time.ts';
import { answerLine, selectionText, variantTexts } from '../../client/answer-text.ts';
import { type AnswersQuery, fetchExplanation, type ServiceAnswers } from '../../client/answers.ts';
import type { NodeClient } from '../../client/client.ts';
import { stateOf } from '../../client/history.ts';
import { NodeError } from '../../client/node-error.ts';
import type { Io } from '../../io.ts';
import { style } from '../../terminal/colours.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { type NodeFlags, printJson } from '../../terminal/node-flags.ts';
import { notRunningText, recomputedText } from '../../terminal/past.ts';
import { beforeLog, commonMoment, failIfIncomplete, nodeFailureOf, overwatchesOf } from '../../terminal/side-by-side.ts';
import { columns, filledColumns, momentOf, plain } from '../../terminal/table.ts';

/** 4 if the nodes that were running answered differently, or if the provider of the zone serves other addresses than it should. */
export async function explainAll(io: Io, name: string, flags: NodeFlags & AnswersQuery): Promise<void> {
  const query = { at: commonMoment(io.time, flags.at), client: flags.client, selection: flags.selection };
  const outcomes = await overwatchesOf(io, flags, (client) => answersAt(io.time, client, name, query));
  const found = outcomes.flatMap((outcome) => (outcome.ok ? [{ endpoint: outcome.endpoint, answers: outcome.value }] : []));
  const running = found.filter(({ answers }) => answers?.not_running === undefined);
  const differ = new Set(running.map(({ answers }) => textOf(answers))).size > 1;
  const served = found.flatMap(({ answers }) => answers?.provider ?? []);
  const isOutdated = served.some(({ addresses, wanted }) => addresses !== null && wanted !== undefined);
  if (flags.json) {
    const nodes = outcomes.map((outcome) =>
      outcome.ok ? { endpoint: outcome.endpoint, answers: outcome.value } : nodeFailureOf(outcome.error),
    );
    printJson(io, { nodes, compared: running.length, differ });
  } else {
    const rows = outcomes.map((outcome) => {
      if (!outcome.ok) return [plain(outcome.endpoint), '', style.bad('unknown'), '', plain(outcome.error.message)];
      const { at, not_running: notRunning, recomputed, provider } = outcome.value ?? {};
      const notes = [
        notRunning && `not compared: ${notRunningText(notRunning)}`,
        recomputed && recomputedText(recomputed),
        ...(provider ? servedNotes(provider) : []),
      ];
      const records = provider ? `${servedAddressesText(provider)}, TTL ${servedTtlText(provider)}` : '';
      const time = query.at === undefined || at === undefined ? '' : momentOf(at);
      return [outcome.endpoint, time, plain(textOf(outcome.value)), plain(records), plain(notes.filter(Boolean).join('; '))];
    });
    const [what, selected] = served.length === 0 ? ['answer', 'answered'] : ['selection', 'selected'];
    const result =
      running.length < 2 ? 'not compared: fewer than two nodes' : `the ${what}s of ${running.length} nodes ${differ ? 'differ' : 'agree'}`;
    const parts = [
      `${style.strong(plain(name))}: ${result}${isOutdated ? '; the provider serves other addresses' : ''}`,
      filledColumns(['node', 'at', what, 'provider serves', 'details'], rows),
      ...serverRows(found, selected),
    ];
    io.stdout.write(`${parts.join('\n\n')}\n`);
  }
  if (differ || isOutdated) return io.setExitCode(exitCodes.difference);
  failIfIncomplete(outcomes);
  if (found.every(({ answers }) => answers === null))
    throw new CommandFailure(`no node has the name ${name} at that moment`, exitCodes.failed, 'opengslb state lists the names');
}

/** null: the node did not have the service. */
async function answersAt(time: Time, client: NodeClient, name: string, query: AnswersQuery): Promise<ServiceAnswers | null> {
  try {
    return await fetchExplanation(time, client, name, query);
  } catch (error) {
    if (!(error instanceof NodeError) || error.reason !== 'unknown-service') throw error;
    if (query.at === undefined || (await stateOf(client, { at: query.at, service: name })).position > 0) return null;
    throw beforeLog(client);
  }
}

/** With a client, what that client receives. */
function textOf(answers: ServiceAnswers | null): string {
  if (answers === null) return answerLine(null);
  const ofClient = Object.entries(answers.client?.families ?? {}).map(([family, { nodata, variants, selected, selected_cname: cname }]) =>
    selected === undefined
      ? answerLine({ [family]: { tier: variants.length === 0 ? null : 'healthy', nodata, variants } })
      : variantTexts(selected, cname).join(' '),
  );
  const text = answers.client === undefined ? answerLine(answers.families) : ofClient.join(' | ');
  return answers.provider === undefined ? `${text}, TTL ${answers.ttl} s` : selectionText(text);
}

function serverRows(
  nodes: readonly { readonly endpoint: string; readonly answers: ServiceAnswers | null }[],
  selected: string,
): readonly string[] {
  const byNode = nodes.map(({ endpoint, answers }) => ({
    endpoint,
    byAddress: new Map(answers?.candidates.map((each) => [each.address, each])),
  }));
  const addresses = new Set(byNode.flatMap(({ byAddress }) => [...byAddress.keys()]));
  const rows = [...addresses].flatMap((address) =>
    byNode.map(({ endpoint, byAddress }, index) => {
      const { answers, standby, explanation = 'no such server' } = byAddress.get(address) ?? {};
      return [
        index === 0 ? plain(address) : '',
        endpoint,
        answers ? style.good('yes') : style.odd(standby ? 'standby' : 'no'),
        plain(explanation),
      ];
    }),
  );
  return rows.length === 0 ? [] : [columns(['address', 'node', selected, 'reason'], rows)];
}
