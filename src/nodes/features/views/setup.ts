/** The views that an overwatch keeps for its readers (`projections/kept-views.ts`). */
import { viewDifferences } from '../../../history/view-differences.ts';
import { createKeptViews, type KeptViews } from '../../../projections/kept-views.ts';
import type { Node } from '../../node.ts';

/** Call it before other features listen to changes, because their listeners may read views. */
export function setupViews(node: Pick<Node, 'host' | 'engine' | 'onChange'>): KeptViews {
  const views = createKeptViews(node.engine.state);
  node.onChange(views.follow);
  node.host.addInvariant('the kept views equal those that are computed from nothing', () => viewDifferences(views));
  return views;
}
