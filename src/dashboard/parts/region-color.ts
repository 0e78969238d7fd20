/** Each region has the same colour on every page. The colours are defined in `tokens.css`, and none of them is that of a status. */

const colors = 8;

/** A CSS value. `regions`: all that are configured, in any order. Others are grey. */
export function regionColor(regions: readonly string[], name: string): string {
  if (!regions.includes(name)) return 'var(--quiet)';
  return `var(--region-${regions.filter((other) => other < name).length % colors})`;
}
