/** A time in which a slice has about a hundred steps, however fast the machine is. */
import { machineTime, type Time } from '../../src/platform/host/time.ts';

export function countingTime(): Time & { slices(): number } {
  let [steps, slices] = [0, 0];
  return {
    ...machineTime,
    working: () => ++steps / 20,
    nextSlice(slice) {
      slices += 1;
      return machineTime.nextSlice(slice);
    },
    slices: () => slices,
  };
}
