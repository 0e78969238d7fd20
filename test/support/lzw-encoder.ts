/** Nodes only decompress. This encoder writes what other members send, with the codes of `src/cluster/gossip/wire/lzw.ts`. */
const clearCode = 256;
const endCode = 257;
const widthMin = 9;
const codes = 4_096;

/** Compresses byte for byte as memberlist does. */
export function compress(input: Uint8Array): Uint8Array {
  const output: number[] = [];
  let [bitBuffer, bits, width, top] = [0, 0, widthMin, endCode];
  /** (code of the prefix) * 256 + (next byte) -> code. */
  let entries = new Map<number, number>();
  function put(code: number): void {
    bitBuffer |= code << bits;
    for (bits += width; bits >= 8; bits -= 8, bitBuffer >>>= 8) output.push(bitBuffer & 0xff);
  }
  /** Called after each data code. Returns the code of the new entry, or undefined if the dictionary was cleared. */
  function advance(): number | undefined {
    top += 1;
    if (top === 1 << width) width += 1;
    if (top < codes - 1) return top;
    put(clearCode);
    [width, top, entries] = [widthMin, endCode, new Map()];
    return undefined;
  }

  put(clearCode);
  let prefix: number | undefined;
  for (const byte of input) {
    const key = (prefix ?? 0) * 256 + byte;
    const longer = prefix === undefined ? byte : entries.get(key);
    if (longer === undefined && prefix !== undefined) {
      put(prefix);
      const code = advance();
      if (code !== undefined) entries.set(key, code);
    }
    prefix = longer ?? byte;
  }
  if (prefix !== undefined) {
    put(prefix);
    advance();
  }
  put(endCode);
  if (bits > 0) output.push(bitBuffer & 0xff);
  return Uint8Array.from(output);
}
