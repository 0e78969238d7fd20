/** Compiles the answer sets of client regions and views beside the default one of a family, in the order of `answerSetsOf`. */
import type { FamilyAnswer, FamilyView, ServiceAnswer } from '../../projections/answers/answers.ts';
import { answerForRegion, answerSetKey } from '../../projections/answers/client-answers.ts';
import type { AnswerSet } from '../../projections/routing/answer-variants.ts';
import type { CompiledAnswerSet } from './compiled-name.ts';

/** `key`: see `answerSetKey`; it is the region of the result's selection key. */
type CompileSet = (key: string | undefined, answerSet: AnswerSet) => CompiledAnswerSet;

/** `byDefault`: the compiled default answer set of `family`. */
export function withRegions(
  answer: ServiceAnswer,
  family: FamilyAnswer,
  byDefault: CompiledAnswerSet,
  compile: CompileSet,
): CompiledAnswerSet {
  const marked = (of: FamilyAnswer, view: FamilyView | undefined, compiled: CompiledAnswerSet): CompiledAnswerSet =>
    of.answerSet.isNodata && !hasAnswer(answer, view?.clients[0]) ? { ...compiled, isOutage: true } : compiled;
  if (answer.clientRegions === undefined) return marked(family, undefined, byDefault);
  const { usesSubnet } = answer.clientRegions;
  const usesLatency = answer.algorithm === 'learned_latency';
  const explorations = usesLatency ? answer.clientRegions.explorations : 0;
  const compileView = (of: FamilyAnswer, view: FamilyView | undefined, compiled: CompiledAnswerSet): CompiledAnswerSet => {
    const { regionAnswerSets = [], substitutes = [], views: others = [] } = of;
    if (compiled.selection !== 'client' && regionAnswerSets.length === 0 && others.length === 0) return marked(of, view, compiled);
    const answerSets = regionAnswerSets.map(({ region, answerSet }) => ({
      region,
      answerSet: compile(answerSetKey(view, region), answerSet),
    }));
    const views = others.map((each) => ({
      clients: each.clients,
      answerSet: compileView(each.answer, each, compile(answerSetKey(each, undefined), each.answer.answerSet)),
    }));
    return { regions: { usesSubnet, usesLatency, explorations, answerSets, substitutes, views }, ...marked(of, view, compiled) };
  };
  return compileView(family, undefined, byDefault);
}

function hasAnswer({ families }: ServiceAnswer, client: string | undefined): boolean {
  return Object.values(families).some((family) => family !== undefined && answerForRegion(family, client).answerSet.variants.length > 0);
}
