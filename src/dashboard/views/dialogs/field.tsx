/** One field of a form, with its hint or its error. */
import { useEffect, useId } from 'preact/hooks';
import { type Choices, Select } from '../../parts/controls.tsx';
import { Failure } from '../../parts/elements.tsx';
import type { RequestError } from '../../sources/history-source.ts';

interface FieldProps {
  readonly label: string;
  readonly value: string;
  readonly onChange: (value: string) => void;
  /** Default: any text. */
  readonly choices?: Choices;
  readonly isOptional?: boolean;
  readonly hint?: string;
  readonly error?: RequestError | undefined;
}

export function Field({ label, value, onChange, choices, isOptional = false, hint, error }: FieldProps) {
  const id = useId();
  useEffect(() => void (error && document.getElementById(id)?.focus()), [error]);
  const shared = { id, value, 'aria-invalid': error !== undefined, 'aria-describedby': `${id}-note` };
  return (
    <div class="field">
      <label for={id}>
        {label}
        {isOptional && ' (optional)'}
      </label>
      {choices === undefined ? (
        <input
          {...shared}
          type="text"
          required={!isOptional}
          autocomplete="off"
          autocapitalize="none"
          spellcheck={false}
          onInput={({ currentTarget }) => onChange(currentTarget.value)}
        />
      ) : (
        <Select {...shared} choices={choices} onChoose={onChange} />
      )}
      <div id={`${id}-note`}>{error === undefined ? hint && <small>{hint}</small> : <Failure error={error} />}</div>
    </div>
  );
}
