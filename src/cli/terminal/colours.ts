/**
 * Colours for terminal output. They are used only if the real output is a terminal and NO_COLOR is not set. The streams of a simulated
 * process remove them.
 */
import picocolors from 'picocolors';

function paints(stream: NodeJS.WriteStream) {
  const colours = picocolors.createColors(stream.isTTY === true && !process.env.NO_COLOR);
  return { good: colours.green, bad: colours.red, odd: colours.yellow, strong: colours.bold, dim: colours.dim } as const;
}

/** For standard output. */
export const style = paints(process.stdout);
/** For standard error, which may have another destination. */
export const stderrStyle = paints(process.stderr);
