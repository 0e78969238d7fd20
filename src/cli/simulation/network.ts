/** Which parties of a simulation are connected. A partition separates two of them, or two groups, in both directions. */

/** All names of a party: its own first, then those of its groups, such as `ow-1` and `overwatches`. */
export type Party = readonly [string, ...string[]];

export interface Network {
  isConnected(a: Party, b: Party): boolean;
  /** Returns a function that ends the partition. */
  separate(a: string, b: string): () => void;
}

export function createNetwork(): Network {
  const partitions = new Set<readonly [string, string]>();
  return {
    isConnected(a, b) {
      for (const [one, other] of partitions) {
        if ((a.includes(one) && b.includes(other)) || (a.includes(other) && b.includes(one))) return false;
      }
      return true;
    },
    separate(a, b) {
      const partition = [a, b] as const;
      partitions.add(partition);
      return () => void partitions.delete(partition);
    },
  };
}
