/** Formats a timestamp as `2026-11-21T03:12:00.000Z`. A token or an edited export can hold a number that is no date: it is shown as it is. */
export function formatTime(at: number): string {
  const date = new Date(at);
  return Number.isNaN(date.getTime()) ? String(at) : date.toISOString();
}
