/**
 * Colours for terminal output. They are used only if the real output is a terminal and NO_COLOR is not set. The streams of a simulated
 * process remove them.
 */
import { type InspectColor, styleText } from 'node:util';

function paints(stream: NodeJS.WriteStream) {
  // Node's own check would obey FORCE_COLOR, and so colour the output that a script reads.
  const hasColours = stream.isTTY === true && !process.env.NO_COLOR;
  const paint = (colour: InspectColor) => (text: string) => (hasColours ? styleText(colour, text, { validateStream: false }) : text);
  return { good: paint('green'), bad: paint('red'), odd: paint('yellow'), strong: paint('bold'), dim: paint('dim') } as const;
}

/** For standard output. */
export const style = paints(process.stdout);
/** For standard error, which may have another destination. */
export const stderrStyle = paints(process.stderr);
