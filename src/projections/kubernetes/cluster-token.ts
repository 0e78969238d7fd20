/** Each cluster has an agent token of its own. Tokens are named like services, so its name is one that no zone has (RFC 6761). */

export const clusterTokenName = (cluster: string): string => `${cluster}.cluster.invalid`;
