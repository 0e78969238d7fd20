/** The address families, by the record type that carries them. */
export const families = ['A', 'AAAA'] as const;
export type Family = (typeof families)[number];

export function otherFamily(family: Family): Family {
  return family === 'A' ? 'AAAA' : 'A';
}

export function familyOf(address: string): Family {
  return address.includes(':') ? 'AAAA' : 'A';
}
