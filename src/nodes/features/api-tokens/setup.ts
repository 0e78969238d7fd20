/** Keeps the keys of the issuers that token rules name, while the API is enabled. */
import { join } from 'node:path';
import { type IssuerKeys, openIssuerKeys } from '../../../inputs/issuers/issuer-keys.ts';
import { changesSection } from '../../../projections/intent/intent.ts';
import { tokenRulesIn } from '../../../projections/intent/token-rules.ts';
import type { FactSources } from '../../fact-sources.ts';
import type { Node } from '../../node.ts';

export function setupIssuerKeys(node: Node): { readonly keys: IssuerKeys; readonly facts: FactSources<'tokenIssuers'> } {
  const { engine, world, logger, configuration } = node;
  const rules = () => (configuration.api.enabled ? tokenRulesIn(engine.state.intent) : []);
  const sources = () => rules().map(({ rule }) => rule);
  const keys = openIssuerKeys(node.host, { path: join(node.folder, 'issuer-keys.json'), clock: world.clock, logger, sources });
  node.onStop(keys.stop);
  node.onStart(keys.update);
  node.onChange(({ cause }) => {
    if ('event' in cause && changesSection(cause.event, 'token-rule')) keys.update();
  });
  const tokenIssuers = () =>
    rules().map(({ name, rule }) => ({
      name: rule.issuer,
      rule: name,
      error: keys.errorOf(rule),
      hasKeys: keys.keysOf(rule) !== undefined,
    }));
  return { keys, facts: { tokenIssuers } };
}
