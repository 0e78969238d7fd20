/**
 * The descriptors that a thread has opened by kernel calls, in shared memory. Node does not know them, so the main thread closes them
 * after the thread has ended. The thread adds one after it is opened and removes it before it is closed, so none is closed twice.
 */
import { closeSync } from 'node:fs';

/** 1 at the number of each open descriptor. */
export type DescriptorSet = Uint8Array;

/** The default of `fs.nr_open`. Pages that are never written take no memory. */
const descriptorsMax = 1_048_576;

export function createDescriptorSet(): DescriptorSet {
  return new Uint8Array(new SharedArrayBuffer(descriptorsMax));
}

export function closeDescriptors(open: DescriptorSet): void {
  for (let descriptor = open.indexOf(1); descriptor !== -1; descriptor = open.indexOf(1, descriptor + 1)) closeSync(descriptor);
}
