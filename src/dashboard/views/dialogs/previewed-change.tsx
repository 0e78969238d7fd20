/** What a change would do: its warnings, the answers and values before and after, its trial, and its command. */
import type { Overview } from '../../../history/overview.ts';
import { Answer } from '../../parts/answer.tsx';
import { largestChangesFirst, regionSharesOf, sharesOf } from '../../parts/answer-shares.ts';
import { Name } from '../../parts/elements.tsx';
import { StatusMark } from '../../parts/marks.tsx';
import { Table, Warnings } from '../../parts/page-elements.tsx';
import { countText } from '../../parts/time-text.ts';
import type { Preview } from '../../sources/history-source.ts';
import { Differences } from './differences.tsx';

type Families = Overview['services'][number]['families'];

const namesShownMax = 5;
/** These sections have no servers, so the answers of load-balanced names say nothing about their effect. */
const withoutAnswers = ['record', 'status-page', 'webhook', 'api-token', 'revoked-api-token'];

export function PreviewedChange({ preview, command }: { readonly preview: Preview; readonly command: string | undefined }) {
  const { zone_warnings: warnings = [], zone_warnings_omitted: omitted = 0, file_notes: notes = [], differences = [], changes } = preview;
  const primaries = (preview.moved_primaries ?? []).slice(0, namesShownMax);
  const hasAnswers = changes.length > 0 || !differences.some(({ section }) => withoutAnswers.includes(section));
  return (
    <>
      <Warnings of={[...notes, ...warnings.map(({ message }) => message)]} />
      {omitted > 0 && <Warnings of={[`${countText(omitted, 'more warning')} not shown`]} />}
      <Warnings of={primaries.map(({ service, from, to }) => `The primary of ${service} moves from ${from} to ${to} for good.`)} />
      {hasAnswers && <Effect {...preview} />}
      {differences.length > 0 && <Differences of={differences} omitted={preview.differences_omitted} />}
      <RemainingSteps {...preview} />
      {command !== undefined && (
        <p>
          <small>The same on the command line</small>
          <code class="command">{command}</code>
        </p>
      )}
    </>
  );
}

/** What is left to do on the host and at the registrar after a change of its addresses. */
export function RemainingSteps({ steps = [] }: Pick<Preview, 'steps'>) {
  if (steps.length === 0) return null;
  return (
    <>
      <h3>Remaining steps</h3>
      <ol class="remaining-steps">
        {steps.map((step) => (
          <li key={step}>{step}</li>
        ))}
      </ol>
    </>
  );
}

/** The summary first. Of many names, those that would have no address. */
function Effect({ changes, changed_names: count = changes.length, readiness = [], trial = [] }: Preview) {
  const emptied = changes.filter(({ before, after }) => sharesOf(before).size > 0 && sharesOf(after).size === 0);
  const shown = [...new Set([...emptied, ...changes])].slice(0, namesShownMax);
  const caption = count > shown.length && `${countText(count - shown.length, 'more name')} not shown`;
  return (
    <>
      <h3>
        {count === 0 ? 'Clients receive the same addresses as now.' : `The answers for ${countText(count, 'name')} change.`}
        {emptied.length > 0 && (
          <em class="critical">
            {count > changes.length && ' At least'} {countText(emptied.length, 'name')} would have no address.
          </em>
        )}
      </h3>
      {trial.map(({ passed, servers, summary }) => (
        <p key={summary} class={passed < servers ? 'warning-note' : undefined}>
          {passed < servers && <StatusMark of="warning" label="warning" />} {summary}
        </p>
      ))}
      <Warnings of={readiness} />
      {shown.length > 0 && (
        <Table class="effect" titles={[count > 1 && 'Name', 'Clients receive now', 'Then']} caption={caption}>
          {shown.map(({ service, before, after }) => (
            <tr key={service}>
              {count > 1 && (
                <th scope="row">
                  <Name of={service} />
                </th>
              )}
              <Answers label="Now" families={before} other={after} />
              <Answers label="Then" families={after} other={before} />
            </tr>
          ))}
        </Table>
      )}
    </>
  );
}

interface AnswersProps {
  readonly label: string;
  readonly families: Families | null;
  readonly other: Families | null;
}

function Answers({ label, families, other }: AnswersProps) {
  const [otherShares, otherRegions] = [sharesOf(other), regionSharesOf(other ?? {})];
  return (
    <td data-label={label}>
      <Answer shares={largestChangesFirst(sharesOf(families), otherShares)} />
      {Array.from(regionSharesOf(families ?? {}), ([region, shares]) => (
        <div key={region}>
          <small>Clients of {region}:</small> <Answer shares={largestChangesFirst(shares, otherRegions.get(region) ?? otherShares)} />
        </div>
      ))}
    </td>
  );
}
