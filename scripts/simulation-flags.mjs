/** The flags of V8 for a process that runs simulations, or many test files. They change its speed, and none of its results. */

/** A simulation makes much garbage, which is then collected less often. */
const largeYoungGeneration = '--max-semi-space-size=64';

/**
 * A simulation runs thousands of functions, and few of them often. By default, Node 20 spends a third of the processor time on optimizing
 * them. Later versions reject this flag.
 */
const lateOptimization = process.versions.node.startsWith('20.') ? ['--interrupt-budget=1000000'] : [];

export const simulationFlags = [largeYoungGeneration, ...lateOptimization];
