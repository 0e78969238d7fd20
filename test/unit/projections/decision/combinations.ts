/** Returns every object that has one of the listed values in each field. */
export function combinations<T>(values: { readonly [Key in keyof T]: readonly T[Key][] }): T[] {
  return Object.entries<readonly unknown[]>(values)
    .reduce((all, [key, own]) => all.flatMap((fields) => own.map((value) => [...fields, [key, value]])), [[]])
    .map((fields) => Object.fromEntries(fields));
}
