/** All limits for reading a configuration (I9). Exceeding a limit is an error that names it. */
export const configurationLimits = {
  /** One file. Ten thousand servers need about two megabytes. */
  fileBytesMax: 16 * 1024 * 1024,
  /** All files together. */
  totalBytesMax: 64 * 1024 * 1024,
  /** Files that are included directly or indirectly. */
  filesMax: 1_000,
  /** Maximum nesting depth of includes; the main file has depth 0. */
  includeDepthMax: 10,
  /** Maximum number of folder entries searched for one pattern. */
  globEntriesMax: 100_000,
  /** Maximum nesting depth of values; the schema needs 8. */
  nestingMax: 64,
  /**
   * Maximum number of values repeated by the aliases of one file: prevents exponential expansion of nested aliases.
   */
  aliasedValuesMax: 100_000,
  /** Maximum length of a text after its variables are expanded. */
  expandedCharactersMax: 65_536,
  /** Maximum number of stored problems; further ones are only counted. */
  problemsMax: 1_000,
  /** Maximum number of problems listed in a message. */
  problemsShown: 50,
} as const;
