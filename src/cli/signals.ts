/**
 * The signals of a process, and their handling by a node from the start of the process. Without a listener, SIGHUP ends a process, and
 * SIGTERM does not reach the first process of a container. `main.ts` loads this file, so it uses no syntax after Node 12.
 *
 *     signal             during the start                      afterwards
 *     SIGHUP             one reload after the start            reload
 *     SIGINT, SIGTERM    ends the process                      orderly stop; a second one ends the process
 */

const endSignals = ['SIGINT', 'SIGTERM'] as const;
export type EndSignal = (typeof endSignals)[number];
export type Signal = EndSignal | 'SIGHUP' | 'SIGUSR2';

export interface Signals {
  /** Returns a function that removes the listener. */
  readonly on: (signal: Signal, listener: () => void) => () => void;
  /** Begins the handling of the table, unless it has begun. Call this before slow operations such as loading the program. */
  readonly catchAsNode: () => void;
  /** Reloads at each SIGHUP from now on, and immediately if one has already arrived. */
  readonly reloadWith: (reload: () => void) => void;
  /** Resolves with the next end signal; from now on, these signals no longer end the process. */
  readonly nextEnd: () => Promise<EndSignal>;
}

/** Whether a command line starts a node. */
export function startsNode(args: readonly string[]): boolean {
  return /^((overwatch|agent|agent kubernetes|monitor)( -|$)|-)/.test(args.join(' '));
}

export function createSignals(on: Signals['on'], exit: (code: number) => void): Signals {
  let isCaught = false;
  let reloadIsDue = false;
  let onReload = (): void => {
    reloadIsDue = true;
  };
  let onEnd = (_: EndSignal): void => exit(0);
  return {
    on,
    catchAsNode() {
      if (isCaught) return;
      isCaught = true;
      on('SIGHUP', () => onReload());
      for (const signal of endSignals) on(signal, () => onEnd(signal));
    },
    reloadWith(reload) {
      onReload = reload;
      if (reloadIsDue) reload();
    },
    nextEnd: () =>
      new Promise((resolve) => {
        onEnd = resolve;
      }),
  };
}
