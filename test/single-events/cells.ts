/** The cells of the table: each event in each set-up that can have it. */
import { events, type SingleEvent } from './events.ts';
import { type SetUp, setUps } from './set-ups.ts';

export interface Cell {
  /** The event and the set-up, such as `redirect init`. */
  readonly name: string;
  readonly event: SingleEvent;
  readonly setUp: SetUp;
}

export const cellName = (event: SingleEvent, setUp: SetUp): string => `${event.name} ${setUp.name}`;

export const cells: readonly Cell[] = events.flatMap((event) =>
  setUps
    .filter(({ offers }) => (event.needs ?? []).every((need) => offers.includes(need)))
    .map((setUp) => ({ name: cellName(event, setUp), event, setUp })),
);

/** The name of a set-up selects its column. Any other word selects the event of that name, or else all events that contain the word. */
export function cellsWith(words: readonly string[]): readonly Cell[] {
  const columns = setUps.filter(({ name }) => words.includes(name));
  const rowWords = words.filter((word) => !columns.some(({ name }) => name === word));
  const rows = rowWords.flatMap((word) => events.find(({ name }) => name === word) ?? events.filter(({ name }) => name.includes(word)));
  return cells.filter(
    ({ event, setUp }) => (rowWords.length === 0 || rows.includes(event)) && (columns.length === 0 || columns.includes(setUp)),
  );
}
