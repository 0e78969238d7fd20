/**
 * A host gives a program its access to the outside, such as time, files and sockets. The host is a plain value that is passed down from the
 * start of the program. It is either the real machine (`machine.ts`) or a process in the simulated world (`simulation/world`).
 * A function that needs only one part of the host receives only that part.
 */
import type { Files } from './files.ts';
import type { Network } from './network.ts';
import type { Randomness } from './randomness.ts';
import type { System } from './system.ts';
import type { Time } from './time.ts';

export interface Host {
  /** The host name. */
  readonly name: string;
  /** The environment variables of the process. */
  readonly env: NodeJS.ProcessEnv;
  readonly system: System;
  readonly time: Time;
  readonly randomness: Randomness;
  readonly files: Files;
  /** A node calls it after its start. Until it calls the result, synchronous calls throw ETIMEDOUT if the disk hangs. */
  readonly guardFiles?: () => () => void;
  /** The folder for temporary files. */
  readonly temporaryFolder: () => string;
  /** Removes a file or a folder when the process ends, unless it is killed. Returns a function that removes it earlier. */
  readonly removeAtExit: (path: string) => () => Promise<void>;
  readonly network: Network;
  /**
   * The certificate authorities (PEM) of clients that name none; omitted, or undefined as the result: the built-in ones. The list is the same
   * object until it changes. With `ageMsMax`, an older list is first compared with its files, which waits for the disk; 0 reads them again.
   */
  readonly defaultAuthorities?: (ageMsMax?: number) => readonly string[] | undefined;
  /** Whether work may move to worker threads. A thread has the machine as its host. */
  readonly hasThreads: boolean;
}
