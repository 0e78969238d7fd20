/** The size of the largest API token, for nodes and clients: enough for a JWT with 200 groups that have long ids. */
export const tokenBytesMax = 16 * 1024;

export const tokenTooLarge = {
  fault: `exceeds ${tokenBytesMax / 1024} KiB`,
  remedy: 'let the provider send fewer claims, such as groups',
} as const;
