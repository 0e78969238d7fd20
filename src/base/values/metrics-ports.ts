/** The default port of the metrics listener, and the last port that a node tries if the default port is taken. */
export const metricsPorts = { first: 9090, last: 9099 } as const;
