/**
 * Notes are TXT records by which overwatches that are cut off from each other exchange a short text. Each owner has its own, at or below:
 *
 *     notes.opengslb._opengslb-writer.example.com TXT "opengslb-note 7 web1 TEXT"
 *
 * A repeated or late request can leave two records of one node. The higher number is the newer one, and the next write deletes the other.
 */
import { tryOr } from '../../../base/try-or.ts';

export interface Note {
  readonly sequence: number;
  readonly node: string;
  readonly text: string;
}

export const noteTtlSeconds = 60;

export const notesName = (zone: string, owner: string) => `notes.${owner}._opengslb-writer.${zone}`;

/** Providers differ in how they escape quotes, backslashes and other bytes, so the content has none of them. */
export function noteContent({ sequence, node, text }: Note): string {
  const escaped = text.replace(/["%\\]|[^ -~]+/g, encodeURIComponent);
  return `opengslb-note ${sequence} ${encodeURIComponent(node)} ${escaped}`;
}

/** Undefined: this is not the content of a note. A wildcard of the zone may have any text. */
export function noteIn(content: string): Note | undefined {
  const [, sequence, node = '', text = ''] = /^opengslb-note (\d{1,15}) (\S+) (.*)$/.exec(content) ?? [];
  if (sequence === undefined) return undefined;
  return tryOr(() => ({ sequence: Number(sequence), node: decodeURIComponent(node), text: decodeURIComponent(text) }), undefined);
}

export function newestTexts(notes: readonly Note[]): ReadonlyMap<string, string> {
  return new Map(notes.toSorted((a, b) => a.sequence - b.sequence).map(({ node, text }) => [node, text]));
}

export const nextSequence = (notes: readonly Note[]): number => 1 + Math.max(0, ...notes.map(({ sequence }) => sequence));
