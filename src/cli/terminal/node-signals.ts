/**
 * Signal handling of a node, from process start. Without a listener, SIGHUP ends a process, and SIGTERM does not
 * reach the first process of a container.
 *
 *     signal             during the start                      afterwards
 *     SIGHUP             one reload after the start            reload
 *     SIGINT, SIGTERM    ends the process                      orderly stop; a second one ends the process
 */

const endSignals = ['SIGINT', 'SIGTERM'] as const;
export type EndSignal = (typeof endSignals)[number];

let reloadIsDue = false;
let onReload = () => {
  reloadIsDue = true;
};
let onEnd = (_: EndSignal): void => process.exit(0);

/** Whether a command line starts a node. */
export function startsNode(args: readonly string[]): boolean {
  return /^((overwatch|agent|agent kubernetes|monitor)( -|$)|-)/.test(args.join(' '));
}

/** Call this before slow operations such as loading the program. */
export function catchNodeSignals(): void {
  process.on('SIGHUP', () => onReload());
  for (const signal of endSignals) process.on(signal, () => onEnd(signal));
}

/** Reloads at each SIGHUP from now on, and immediately if one has already arrived. */
export function reloadAtSignal(reload: () => void): void {
  onReload = reload;
  if (reloadIsDue) reload();
}

/** Resolves with the next end signal; from now on, these signals no longer end the process. */
export function nextEndSignal(): Promise<EndSignal> {
  return new Promise((resolve) => {
    onEnd = resolve;
  });
}
