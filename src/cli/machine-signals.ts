/** The signals of the real process. `main.ts` loads this file before the rest of the program, so it uses no syntax after Node 12. */
import { createSignals, type Signals } from './signals.ts';

export const machineSignals: Signals = createSignals(
  (signal, listener) => {
    process.on(signal, listener);
    return () => void process.off(signal, listener);
  },
  (code) => process.exit(code),
);
