/** Takes a server out of DNS, drains it, or keeps it in. The effect is shown first; only then can it be applied. */
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { Overview } from '../../history/overview.ts';
import { Answer } from '../parts/answer.tsx';
import { sharesOf } from '../parts/answer-shares.ts';
import { Failure } from '../parts/elements.tsx';
import { type LiveNode, RequestError } from '../sources/history-source.ts';

type Families = Overview['services'][number]['families'];

/** What came of a request with these settings. It says nothing about others. */
interface Outcome {
  readonly settings: string;
  readonly preview?: Preview;
  readonly error?: RequestError;
}

interface Preview {
  readonly changes: readonly { readonly service: string; readonly before: Families | null; readonly after: Families | null }[];
}

const actions = [
  ['drain', 'Drain', 'DNS stops returning it, unless no other server is left'],
  ['down', 'Take out', 'DNS never returns it'],
  ['up', 'Keep in', 'DNS returns it, whatever health checks find'],
] as const;

const durations = [
  ['10m', '10 minutes'],
  ['1h', '1 hour'],
  ['8h', '8 hours'],
  ['', 'Until it is cleared'],
] as const;

export interface OverrideDialogProps {
  readonly node: LiveNode;
  readonly service: string;
  /** Address and port. */
  readonly server: string;
  readonly isOverridden: boolean;
  /** Whether its override is for this node only. */
  readonly isLocal: boolean;
  /** Receives the id of the change, if there is one. */
  readonly onClose: (change?: string) => void;
}

export function OverrideDialog({ node, service, server, isOverridden, isLocal, onClose }: OverrideDialogProps) {
  const element = useRef<HTMLDialogElement>(null);
  const [action, setAction] = useState<string>(isOverridden ? 'clear' : 'drain');
  const [reason, setReason] = useState('');
  const [duration, setDuration] = useState<string>('1h');
  const [outcome, setOutcome] = useState<Outcome>();
  useEffect(() => element.current?.showModal(), []);
  const settings = JSON.stringify([action, reason, duration]);
  const { preview, error } = outcome?.settings === settings ? outcome : {};
  // A second attempt after a lost response has no second effect. `randomUUID` is missing on pages without HTTPS.
  const key = useMemo(() => crypto.getRandomValues(new Uint32Array(4)).join('-'), [settings]);

  async function send(isDryRun: boolean): Promise<void> {
    const isClear = action === 'clear';
    const path = `/overrides/${encodeURIComponent(service)}/${encodeURIComponent(server)}?dry_run=${isDryRun}${isLocal && isClear ? '&only_this_node=true' : ''}`;
    const method = isClear ? 'DELETE' : 'PUT';
    const body = isClear ? undefined : { action, reason, ...(duration !== '' && { expires_in: duration }) };
    try {
      if (isDryRun) setOutcome({ settings, preview: await node.request<Preview>(method, path, body) });
      else onClose(await node.execute(method, path, key, body));
    } catch (cause) {
      const problem = cause instanceof RequestError ? cause : new RequestError('internal', String(cause), 'reload the page');
      setOutcome({ settings, error: problem });
    }
  }

  return (
    <dialog ref={element} onClose={() => onClose()} aria-labelledby="override-title">
      <form
        onSubmit={(event) => {
          event.preventDefault();
          void send(preview === undefined);
        }}
      >
        <h2 id="override-title">
          <code>{server}</code> of {service}
        </h2>
        <fieldset>
          <legend>Action</legend>
          {isOverridden && (
            <Choice
              name="clear"
              label="Clear the override"
              effect={isLocal ? 'on this overwatch, the only one that has it' : 'health checks decide again'}
              chosen={action}
              onChoose={setAction}
            />
          )}
          {actions.map(([name, label, effect]) => (
            <Choice key={name} name={name} label={label} effect={effect} chosen={action} onChoose={setAction} />
          ))}
        </fieldset>
        {action !== 'clear' && (
          <div class="fields">
            <label>
              Reason
              <input
                type="text"
                required
                maxLength={1_000}
                value={reason}
                onInput={({ currentTarget }) => setReason(currentTarget.value)}
              />
            </label>
            <label>
              Duration
              <select value={duration} onChange={({ currentTarget }) => setDuration(currentTarget.value)}>
                {durations.map(([value, text]) => (
                  <option key={value} value={value}>
                    {text}
                  </option>
                ))}
              </select>
            </label>
          </div>
        )}
        {error !== undefined && <Failure error={error} />}
        {preview !== undefined && <Effect changes={preview.changes} />}
        <p class="buttons">
          <button type="button" onClick={() => element.current?.close()}>
            Cancel
          </button>
          <button
            type="submit"
            class="main"
            onClick={(event) => {
              // The second click of a double click would apply an effect that was not read yet.
              if (event.detail > 1) event.preventDefault();
            }}
          >
            {preview === undefined ? 'Preview' : 'Apply'}
          </button>
        </p>
      </form>
    </dialog>
  );
}

interface ChoiceProps {
  readonly name: string;
  readonly label: string;
  readonly effect: string;
  readonly chosen: string;
  readonly onChoose: (name: string) => void;
}

function Choice({ name, label, effect, chosen, onChoose }: ChoiceProps) {
  return (
    <label>
      <input type="radio" name="action" checked={chosen === name} onChange={() => onChoose(name)} />
      <b>{label}</b> <small>{effect}</small>
    </label>
  );
}

function Effect({ changes }: Preview) {
  if (changes.length === 0) return <p class="effect">Clients receive the same addresses as now.</p>;
  return (
    <table class="effect">
      <thead>
        <tr>
          <th scope="col">Clients receive now</th>
          <th scope="col">Then</th>
        </tr>
      </thead>
      <tbody>
        {changes.map(({ service, before, after }) => (
          <tr key={service}>
            <td>
              <Answer shares={sharesOf(before)} />
            </td>
            <td>
              <Answer shares={sharesOf(after)} />
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}
