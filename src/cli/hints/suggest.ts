/** Finds the commands that a wrong command line most likely means. It only returns text: a guess is never executed. */

import type { Command } from 'commander';
import { shellCommand } from '../../base/shell-command.ts';
import { pathOf } from '../command-path.ts';
import { optionOf } from '../spellings.ts';
import { fitWords } from './fit-words.ts';
import { isKnown, kindOf, likeness, phrases } from './vocabulary.ts';

interface Candidate {
  readonly command: Command;
  /** The path of the command, and the words that always follow it. */
  readonly start: readonly string[];
  /** What the command line must contain. */
  readonly terms: readonly string[];
}

export interface Suggestion {
  readonly command: Command;
  readonly words: readonly string[];
  readonly dropped: readonly string[];
  readonly score: number;
}

/** A matched word outweighs all else. Suggestions within the margin of the best one are shown too. */
const points = { word: 10, value: 3, doubt: -2, dropped: -4, margin: 1 };
const [suggestionsMax, wordsMax] = [3, 60];

/** `commands`: the complete tree. The best suggestion is first. */
export function suggestionsFor(commands: readonly Command[], typed: readonly string[]): readonly Suggestion[] {
  if (typed.length > wordsMax || typed.includes('--')) return [];
  const parts = typed.flatMap((word, index) => partsOf(word, index, commands));
  // Standard error often ends in the log of a pipeline.
  const words = parts.map((word, index) => (parts[index - 1] === '--token' ? 'TOKEN' : word));
  const found = commands.flatMap(candidatesOf).flatMap((candidate) => judge(candidate, words) ?? []);
  const best = Math.max(...found.map(({ score }) => score));
  return found
    .filter(({ score }) => score > 0 && score >= best - points.margin)
    .sort((a, b) => b.score - a.score)
    .filter(({ command }, index, all) => all.findIndex((other) => other.command === command) === index)
    .slice(0, suggestionsMax);
}

export function suggestionLine({ words, dropped }: Suggestion): string {
  const quoted = (all: readonly string[]) => all.map((word) => shellCommand`--word ${word}`.slice('--word '.length)).join(' ');
  return `${quoted(['opengslb', ...words])}${dropped.length === 0 ? '' : `\n    (without ${quoted(dropped)})`}`;
}

/** Splits `--flag=value` and commands such as `add-server`, and writes `--read-only` as its role. */
function partsOf(word: string, index: number, commands: readonly Command[]): readonly string[] {
  if (/^--read-?only$/.test(word)) return ['--role', 'viewer'];
  if (/^--|^primary=|^(?:url|check|health_check)=\w+:/.test(word)) return word.split(/=(.*)/s, 2);
  const parts = word.split(/[-:_]/);
  const isJoined = index < 2 && isKnown(parts[0] ?? '') && parts.every((part) => isKnown(part) || /^(?:ttl|weight|api)$/.test(part));
  return isJoined && !commands.some((command) => command.name() === word) ? parts : [word];
}

function candidatesOf(command: Command): readonly Candidate[] {
  // A group cannot run, and has no options of its own.
  if (command.parent === null || (command.commands.length > 0 && command.options.every(({ hidden }) => hidden))) return [];
  const path = pathOf(command).split(' ');
  const [group = '', verb = ''] = path;
  // A group alone means its list, and a rare verb needs no group.
  const short = /^(?:list|reload|validate|import|ds|rotate|uptime)$/.test(verb) ? [[verb === 'list' ? group : verb]] : [];
  const others = Object.entries(phrases).flatMap(([target, text]) =>
    target.replace(/ --.*|(?<=^manual) .*/, '') === path.join(' ')
      ? text.split(', ').map((phrase) => ({ command, start: target.split(' '), terms: phrase.split(' ') }))
      : [],
  );
  return [...[path, ...short].map((terms) => ({ command, start: path, terms })), ...others];
}

/** A flag can stand for a word of the command, as in `drain --undo`, but its value cannot. */
function weightOf(words: readonly string[], index: number, term: string): number {
  const word = words[index] ?? '';
  if (kindOf(word) === 'FLAG')
    return /^(?:end|list|test|failover)$/.test(term) && isKnown(word.slice(2)) ? 0.4 * likeness(word.slice(2), term) : 0;
  return kindOf(word) === 'WORD' && !/^--(?!json$|dry-run$)/.test(words[index - 1] ?? '')
    ? likeness(word, term) * (index < 3 ? 1 : 0.8)
    : 0;
}

function judge({ command, start, terms }: Candidate, words: readonly string[]): Suggestion | undefined {
  const used = new Set<number>();
  let score = 0;
  for (const term of terms) {
    const isValue = /^[A-Z]/.test(term);
    const weights = words.map((word, index) =>
      isValue ? Number(kindOf(word) === term) : Number(!used.has(index)) * weightOf(words, index, term),
    );
    const weight = Math.max(0, ...weights);
    if (weight === 0) return undefined;
    if (!isValue) used.add(weights.indexOf(weight));
    score += isValue ? points.value : weight * points.word;
  }
  if (start[0] === 'manual' && start.length > 1) return { command, words: start, dropped: [], score: score + points.doubt };
  const { operands, flags, dropped, doubts } = fitWords(
    command,
    words.filter((_word, index) => !used.has(index)),
  );
  // Without a part of the request, a change may do more than was meant.
  const isPartial = command.name() === 'remove' && operands.length === 1 && words.length > used.size + 1 + flags.length;
  if ((dropped.length > 0 || isPartial) && optionOf(command, '--dry-run') && !flags.includes('--dry-run')) flags.push('--dry-run');
  const shown = flags.filter((flag) => flag !== '--wait' || !flags.includes('--dry-run'));
  score += doubts * points.doubt + dropped.filter((word) => kindOf(word) !== 'FLAG').length * points.dropped - Math.min(dropped.length, 1);
  return {
    command,
    words: [...start, ...operands, ...shown],
    dropped,
    score,
  };
}
