/** The controls of forms and filters. */
import type { ComponentProps } from 'preact';
import { useDashboard } from './dashboard-context.ts';

/** Values and their texts. */
export type Choices = readonly (readonly [value: string, text: string])[];

export function Select({
  choices,
  onChoose,
  ...attributes
}: ComponentProps<'select'> & { choices: Choices; onChoose(value: string): void }) {
  return (
    <select {...attributes} onChange={({ currentTarget }) => onChoose(currentTarget.value)}>
      {choices.map(([value, text]) => (
        <option key={value} value={value}>
          {text}
        </option>
      ))}
    </select>
  );
}

/** Its text is part of the address of the page. */
export function Search(attributes: { readonly 'aria-label': string; readonly placeholder: string; readonly maxLength?: number }) {
  const { address, open } = useDashboard();
  const search = address.search ?? '';
  return (
    <input {...attributes} type="search" value={search} onInput={({ currentTarget }) => open({ search: currentTarget.value }, true)} />
  );
}

/** The page handles it, so the browser must not send it. */
export function Form({ onSend, ...attributes }: ComponentProps<'form'> & { onSend(): unknown }) {
  function submit(event: Event): void {
    event.preventDefault();
    onSend();
  }
  return <form {...attributes} onSubmit={submit} />;
}
