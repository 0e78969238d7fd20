/** The name of an override in comparisons. A human and a tool override on one server are two subjects. */
export function overrideSubject(override: {
  readonly service: string;
  readonly address: string;
  readonly port: number | null;
  readonly authority: string;
}): string {
  const { service, address, port, authority } = override;
  return `${service} ${address}${port === null ? '' : ` port ${port}`} (${authority} override)`;
}
