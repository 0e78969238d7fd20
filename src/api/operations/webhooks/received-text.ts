/** What a listed webhook receives, for the command line and the dashboard. */
export function receivedText({ template, problems, essential_problems, min_severity }: Readonly<Record<string, unknown>>): string {
  if (template === 'heartbeat') return 'a request each minute';
  const further = problems ? ' and all problems' : essential_problems && ' and essential problems';
  return `failures${further || ''}${min_severity === 'critical' ? ', if critical' : ''}`;
}
