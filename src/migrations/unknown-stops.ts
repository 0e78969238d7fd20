/**
 * Before 0.8.0, the time between a stop and a start was unknown, and the stored changes of those releases have it so. A part of their past
 * that is computed from the log, as after a restore, must not gain outages that the node itself never had.
 */
export const countsStopAsOutage = (startedVersion: string): boolean => !/^0\.[1-7]\./.test(startedVersion);
