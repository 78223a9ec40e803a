/** The release that users upgrade from. The tests build no other: of older ones they have samples in `testdata`. */
export const released = { version: '0.11.0', commit: 'c01cdc09' } as const;
