/** Keys, fields and events call a load-balanced name a `domain`. Text for people calls it a name. */

export const sectionNoun = (section: string): string => (section === 'domain' ? 'name' : section);

/** Such as `name www.example.com`. */
export const subjectLabel = ({ section, name }: { readonly section: string; readonly name: string }): string =>
  `${sectionNoun(section)} ${name}`;
