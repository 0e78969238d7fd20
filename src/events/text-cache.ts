/**
 * Returns the same string for equal bytes. A log repeats few names and addresses very often: comparing bytes takes less time than creating
 * a string, and maps keep the hash of a string that they received before.
 */

const entryBits = 14;
/** Fibonacci hashing spreads names that differ only in their last digits. */
const goldenRatio = 0x9e3779b1;
/** Longer text is not cached. A hash has 64 characters, and is never repeated. */
const bytesMax = 63;

const texts = new Array<string>(1 << entryBits).fill('');
const decoder = new TextDecoder();

/** Undefined: the text is not ASCII. */
export function readAscii(bytes: Uint8Array, from: number, to: number): string | undefined {
  const length = to - from;
  let hash = length;
  let all = 0;
  for (let at = from; at < to; at += 1) {
    const byte = bytes[at] as number;
    hash = (Math.imul(hash, 31) + byte) | 0;
    all |= byte;
  }
  if (all >= 0x80) return undefined;
  if (length > bytesMax) return decoder.decode(bytes.subarray(from, to));
  // Two entries for each hash: with one, two frequent names with the same hash would keep replacing each other.
  const first = (Math.imul(hash, goldenRatio) >>> (32 - entryBits)) & ~1;
  for (let entry = first; entry <= first + 1; entry += 1) {
    const text = texts[entry] as string;
    if (text.length === length && isAt(text, bytes, from)) return text;
  }
  const text = interned(decoder.decode(bytes.subarray(from, to)));
  texts[first + 1] = texts[first] as string;
  texts[first] = text;
  return text;
}

function isAt(text: string, bytes: Uint8Array, from: number): boolean {
  for (let index = 0; index < text.length; index += 1) if (text.charCodeAt(index) !== bytes[from + index]) return false;
  return true;
}

/** V8 interns the names of properties, and compares interned strings by their address. */
export function interned(text: string): string {
  const named: Record<string, true> = Object.create(null);
  named[text] = true;
  return Object.keys(named)[0] as string;
}
