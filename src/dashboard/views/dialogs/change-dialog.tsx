/** A dialog for one command. The effect is shown first; only then can it be applied. */

import type { ComponentChildren } from 'preact';
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { Form } from '../../parts/controls.tsx';
import { useDashboard } from '../../parts/dashboard-context.ts';
import { Failure } from '../../parts/elements.tsx';
import { type LiveNode, type Preview, RequestError } from '../../sources/history-source.ts';
import type { ChangeRequest } from '../../sources/routes.ts';
import { Field } from './field.tsx';
import { PreviewedChange } from './previewed-change.tsx';

export interface ChangeFormProps {
  readonly node: LiveNode;
  readonly title: ComponentChildren;
  /** An error: why the fields make no request. */
  readonly request: ChangeRequest | RequestError;
  /** The same change on the command line. */
  readonly command?: string;
  /** The fields. */
  readonly children: ComponentChildren;
  /** Rejects if the request must not be sent. */
  readonly beforeSend?: () => Promise<void>;
  /** The owner holds the error, so that it can show one at its field instead. */
  readonly error: RequestError | undefined;
  readonly onError: (error: RequestError | undefined) => void;
  /** Receives the id of the change, if there is one. */
  readonly onApplied: (change?: string, response?: unknown) => void;
  readonly onCancel?: () => void;
}

/** What a view has opened its dialog for, and the id of the last change that was applied there. */
export function useChangeDialog<Subject>() {
  const { refresh } = useDashboard();
  const [chosen, choose] = useState<Subject>();
  const [change, setChange] = useState<string>();
  function close(id?: string): void {
    choose(undefined);
    if (id !== undefined) setChange(id);
    refresh();
  }
  return { chosen, choose, close, change, setChange };
}

export interface DialogProps {
  /** Receives the id of the change, if there is one. */
  readonly onClose: (change?: string) => void;
}

export function ChangeDialog({ onClose, ...form }: DialogProps & Pick<ChangeFormProps, 'title' | 'request' | 'children'>) {
  const node = useDashboard().source.live;
  const [error, setError] = useState<RequestError>();
  useEffect(() => setError(undefined), [JSON.stringify(form.request)]);
  if (node === undefined) return null;
  return (
    <Modal onClose={onClose}>
      {(close) => <ChangeForm {...form} node={node} error={error} onError={setError} onApplied={onClose} onCancel={close} />}
    </Modal>
  );
}

interface ReasonDialogProps extends DialogProps {
  readonly title: string;
  readonly purpose?: string;
  readonly requestOf: (reason: string) => ChangeRequest;
}

/** For a change whose only field is its reason. */
export function ReasonDialog({ purpose, requestOf, ...dialog }: ReasonDialogProps) {
  const [reason, setReason] = useState('');
  return (
    <ChangeDialog {...dialog} request={requestOf(reason)}>
      {purpose !== undefined && <p>{purpose}</p>}
      <div class="fields">
        <Field label="Reason" value={reason} onChange={setReason} />
      </div>
    </ChangeDialog>
  );
}

/** Only `close` and the Escape key return the focus to the button that opened the dialog. */
export function Modal({
  children,
  onClose,
}: {
  readonly children: (close: () => void) => ComponentChildren;
  readonly onClose: () => void;
}) {
  const element = useRef<HTMLDialogElement>(null);
  useEffect(() => element.current?.showModal(), []);
  return (
    <dialog ref={element} onClose={() => onClose()} aria-labelledby="change-title">
      {children(() => element.current?.close())}
    </dialog>
  );
}

export function ChangeForm({ node, title, request, command, children, beforeSend, error, onError, onApplied, onCancel }: ChangeFormProps) {
  const [previewed, setPreviewed] = useState<{ readonly settings: string; readonly preview: Preview }>();
  const result = useRef<HTMLDivElement>(null);
  const [isSending, setSending] = useState(false);
  useEffect(() => void ((previewed ?? error) && result.current?.scrollIntoView({ block: 'nearest' })), [previewed, error]);
  const settings = JSON.stringify(request);
  const preview = previewed?.settings === settings ? previewed.preview : undefined;
  // A second attempt after a lost response has no second effect. `randomUUID` is missing on pages without HTTPS.
  const key = useMemo(() => crypto.getRandomValues(new Uint32Array(4)).join('-'), [settings]);

  // A check without a result has not passed, so the main button tries it again.
  const isUntried = preview?.trial?.some(({ tried, servers }) => tried < servers) === true;
  const mainText = isUntried ? 'Try again' : 'Apply';

  async function send(applies: boolean): Promise<void> {
    if (request instanceof RequestError) return onError(request);
    setSending(true);
    onError(undefined);
    try {
      await beforeSend?.();
      if (applies) onApplied(...(await node.execute(request, key)));
      else setPreviewed({ settings, preview: await node.preview(request) });
    } catch (cause) {
      setPreviewed(undefined);
      onError(cause instanceof RequestError ? cause : new RequestError('internal', String(cause), 'reload the page'));
    }
    setSending(false);
  }

  return (
    <Form class="change-form" onSend={() => isSending || send(preview !== undefined && !isUntried)}>
      <h2 id={onCancel && 'change-title'}>{title}</h2>
      <div class="body">
        {children}
        <div ref={result} class="result" aria-live="polite">
          {error !== undefined && <Failure error={error} />}
          {preview !== undefined && <PreviewedChange preview={preview} command={command} />}
        </div>
      </div>
      <p class="buttons">
        {onCancel !== undefined && (
          <button type="button" onClick={onCancel}>
            Cancel
          </button>
        )}
        {isUntried && (
          <button type="button" onClick={() => isSending || send(true)}>
            Apply untried
          </button>
        )}
        <button
          type="submit"
          class="main"
          aria-busy={isSending}
          onClick={(event) => {
            // The second click of a double click would apply an effect that was not read yet.
            if (event.detail > 1) event.preventDefault();
          }}
        >
          {preview === undefined ? 'Preview' : mainText}
        </button>
      </p>
    </Form>
  );
}
