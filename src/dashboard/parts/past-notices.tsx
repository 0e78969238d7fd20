/** The notices for a past that the page shows otherwise than clients may have received it. */
import type { Overview } from '../../history/overview.ts';
import { Failure } from './elements.tsx';
import { spanText } from './time-text.ts';

/** A moment, or a period. */
interface Difference {
  readonly version: string | null;
  readonly since?: string;
  readonly until?: string;
}

/** For answers that differ from those that the node recorded. */
export function Recomputed({ of }: { readonly of: Difference | undefined }) {
  if (of === undefined) return null;
  const [since, until] = [Date.parse(of.since ?? ''), Date.parse(of.until ?? '')];
  return (
    <div class="failure recomputed" role="note">
      <strong>Recomputed{of.since !== undefined && ` from ${spanText(since, until)}`}</strong>
      <p>
        {of.version === null ? 'An earlier version' : `Version ${of.version}`} recorded other answers than its events give now. Clients may
        have received others than this page shows.
      </p>
    </div>
  );
}

/** For a moment at which the node was down, or whose answers are recomputed. */
export function PastNotices({ of }: { readonly of: Pick<Overview, 'not_running' | 'recomputed'> | undefined }) {
  const span = of?.not_running && spanText(Date.parse(of.not_running.since), Date.parse(of.not_running.until));
  const remedy = 'It was not running. This page shows what it would have answered.';
  return (
    <>
      {span && <Failure error={{ message: `Clients received no answer from this overwatch from ${span}`, remedy }} />}
      <Recomputed of={of?.recomputed} />
    </>
  );
}
