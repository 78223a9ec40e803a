/** The name of the global variable with the counts. */
export const counts = 'raftsmanFuzzCounts';
