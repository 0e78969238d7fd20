/** The environment of a process whose system clock follows a file with an offset such as `+3y`, by libfaketime. Its monotonic clock is real. */
export function fakedClock(file: string): Readonly<Record<string, string>> {
  return {
    LD_PRELOAD: 'libfaketimeMT.so.1',
    LD_LIBRARY_PATH: '/usr/lib/x86_64-linux-gnu/faketime:/usr/lib/aarch64-linux-gnu/faketime',
    FAKETIME_TIMESTAMP_FILE: file,
    FAKETIME_NO_CACHE: '1',
    FAKETIME_DONT_FAKE_MONOTONIC: '1',
  };
}
