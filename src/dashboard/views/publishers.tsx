/** The publishers of an overwatch: whether the answers are in the other systems, and what to do if not. */
import { useDashboard } from '../parts/dashboard-context.ts';
import { LinkedText } from '../parts/elements.tsx';
import { useLoaded } from '../parts/loaded.ts';
import { type Mark, StatusMark } from '../parts/marks.tsx';
import { Pending } from '../parts/page-elements.tsx';
import { countText } from '../parts/time-text.ts';
import type { ResponseTo } from '../sources/routes.ts';

const marks: Readonly<Record<string, Mark>> = { standby: 'notice', starting: 'unknown', failing: 'critical' };

export function PublishersPage() {
  const { source, revision } = useDashboard();
  const { value, error } = useLoaded(async () => source.live?.call('GET /publishers'), 'publishers', [revision]);
  if (value === undefined) return <Pending error={error} />;
  const { publishers } = value;
  return (
    <section class="problems">
      <h1>{headline(publishers)}</h1>
      <ul>
        {publishers.map(({ name, state, summary, problems }) => (
          <li key={name}>
            <StatusMark of={marks[state] ?? (problems.length > 0 ? 'warning' : 'fine')} label={state} />
            <b>{name}</b>
            <span>
              <p>{summary}</p>
              {problems.map(({ message, remedy }) => (
                <p key={message}>
                  <LinkedText of={`${message}: ${remedy}`} />
                </p>
              ))}
            </span>
          </li>
        ))}
      </ul>
    </section>
  );
}

function headline(publishers: ResponseTo<'GET /publishers'>['publishers']): string {
  const wrong = publishers.filter(({ state, problems }) => state === 'failing' || problems.length > 0).length;
  const starting = publishers.filter(({ state }) => state === 'starting').length;
  if (publishers.length === 0) return 'This node publishes no records elsewhere';
  if (wrong > 0) return `${countText(wrong, 'publisher')} with a problem`;
  return starting > 0 ? `${countText(starting, 'publisher')} waiting for the first health checks` : 'All publishers are up to date';
}
