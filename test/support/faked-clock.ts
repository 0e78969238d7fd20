/** Clocks of other processes, by libfaketime. */
const library = {
  LD_PRELOAD: 'libfaketimeMT.so.1',
  LD_LIBRARY_PATH: '/usr/lib/x86_64-linux-gnu/faketime:/usr/lib/aarch64-linux-gnu/faketime',
};

/** The environment of a process whose system clock follows a file with an offset such as `+3y`. Its monotonic clock is real. */
export function fakedClock(file: string): Readonly<Record<string, string>> {
  return {
    ...library,
    FAKETIME_TIMESTAMP_FILE: file,
    FAKETIME_NO_CACHE: '1',
    FAKETIME_DONT_FAKE_MONOTONIC: '1',
  };
}

/**
 * The environment of a process that starts now, and whose clocks and timers run `speed` times as fast. The timers of the kernel do not.
 * The offset makes up for a later start, so that all such children of this process have the same time.
 */
export function fastClock(speed: number): Readonly<Record<string, string>> {
  return { ...library, FAKETIME: `+${(process.uptime() * (speed - 1)).toFixed(3)} x${speed}` };
}
