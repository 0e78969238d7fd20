/** The rules for tokens of identity providers, and blocks of their subjects. */
import { executeOrDryRun } from '../../../api/execute-command.ts';
import { ApiError, shortened } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { fetchChangesOfPeers, reviewOf } from '../../../api/left-behind.ts';
import { blockSubject, type listApiTokens, removeTokenRule, setTokenRule, unblockSubject } from '../../../api/operations/api-tokens.ts';
import type { ResponseOf } from '../../../api/operations/operation.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import { isSameActor, subjectIdIn } from '../../../base/values/token-rule.ts';
import { actorsMeant, recordedActors } from '../../../projections/intent/actors.ts';
import type { Entry, Intent } from '../../../projections/intent/intent.ts';
import { blocksIn, subjectBlockOf, subjectId, subjectName, tokenRulesIn } from '../../../projections/intent/token-rules.ts';

export function tokenRuleRoutes(api: Api, context: RouteContext): void {
  const { engine, issuerKeys } = context;

  serve(api, setTokenRule, (request) => {
    const { body: rule, params } = request;
    return executeOrDryRun(context, request, { kind: 'setTokenRule', name: params.name, rule }, async () => {
      await issuerKeys?.refresh(rule);
      return { keys_error: issuerKeys?.errorOf(rule) };
    });
  });

  serve(api, removeTokenRule, (request) =>
    executeOrDryRun(context, request, { kind: 'setTokenRule', name: request.params.name, rule: null }),
  );

  serve(api, blockSubject, async (request) => {
    const name = await subjectOf(context, request.params.subject, request.query.issuer, []);
    const describe = async () => ({ name, ...(await reviewOf(context, name)) });
    return executeOrDryRun(context, request, { kind: 'blockSubject', name, isBlocked: true }, describe);
  });

  serve(api, unblockSubject, async (request) => {
    const blocked = blocksIn(engine.state.intent).map(blockedName);
    const name = await subjectOf(context, request.params.subject, request.query.issuer, blocked);
    return executeOrDryRun(context, request, { kind: 'blockSubject', name, isBlocked: false }, () => ({ name }));
  });
}

/**
 * The name of the one subject that a block concerns. A provider's users may choose their label, so a label alone identifies no subject.
 *
 *     the text                                          result
 *     has an id                                         that subject
 *     is with the issuer the `sub` of a known subject   that subject
 *     can mean other known subjects                     rejected, with their names
 *     is unknown, with an issuer                        the subject with that `sub`
 *     is unknown, without an issuer                     unchanged, and the command rejects it
 *
 * `blocked`: names that count as known, apart from the actors of changes.
 */
async function subjectOf(context: RouteContext, text: string, issuer: string | undefined, blocked: readonly string[]): Promise<string> {
  const { engine } = context;
  const ofSub = issuer === undefined ? undefined : nameOfSub(engine.state.intent, text, issuer);
  if (subjectIdIn(text) !== undefined) return text;
  await fetchChangesOfPeers(context);
  const known = [...recordedActors(engine.state), ...blocked].filter((name) => subjectIdIn(name) !== undefined);
  const meant = actorsMeant(text, known, engine.state);
  if (ofSub !== undefined && known.some((name) => isSameActor(name, ofSub))) return ofSub;
  if (meant.length === 0) return ofSub ?? text;
  const orSub = ofSub === undefined ? '' : `; if the text is the claim sub of another subject, give ${ofSub}`;
  const error = `${shortened(text)} does not identify a subject of a provider, and can mean ${meant.join(' or ')}`;
  throw new ApiError('unknown-api-token', error, `give the name with its id${orSub}`);
}

/** A misspelled issuer would give another id, and the block would have no effect. */
function nameOfSub(intent: Intent, sub: string, issuer: string): string {
  const id = subjectIdIn(sub) ?? subjectId(issuer, sub);
  if (subjectBlockOf(intent, id) !== undefined || tokenRulesIn(intent).some(({ rule }) => rule.issuer === issuer))
    return subjectName(sub, id);
  throw new ApiError('unknown-api-token', `no rule has the issuer ${shortened(issuer)}`, '"opengslb tokens list" lists the rules');
}

const blockedName = ({ value }: Entry): string => String(Object(value).name);

export function rulesAndBlocks({ engine, issuerKeys }: RouteContext): Pick<ResponseOf<typeof listApiTokens>, 'rules' | 'blocked'> {
  const { intent } = engine.state;
  return {
    rules: tokenRulesIn(intent).map(({ name, rule, change }) => ({
      name,
      ...rule,
      created_by: change.actor?.name,
      keys_error: issuerKeys?.errorOf(rule),
    })),
    blocked: blocksIn(intent).map((block) => ({ name: blockedName(block), blocked_by: block.change.actor?.name })),
  };
}
