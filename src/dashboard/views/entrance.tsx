/** The first page without a source: asks for an API token, or for a file. The token is kept by this tab only, and never part of a URL. */
import { useState } from 'preact/hooks';
import { Form } from '../parts/controls.tsx';
import { Failure, ManualIndexLink } from '../parts/elements.tsx';
import type { RequestError } from '../sources/history-source.ts';
import { OpenFile } from './open-file.tsx';
import { SignInAgain } from './sign-in-again.tsx';

export interface EntranceProps {
  /** Why there is no source. Undefined: the page was not served by a node. */
  readonly error: RequestError | undefined;
  /** Without a token: tries again. */
  readonly onNode: (token?: string) => void;
  readonly onFile: (file: File) => void;
}

export function Entrance({ error, onNode, onFile }: EntranceProps) {
  const isTokenNeeded = ['token-missing', 'token-unknown', 'token-rejected'].includes(error?.reason ?? '');
  return (
    <main class="entrance">
      <h1>opengslb</h1>
      {error !== undefined && error.reason !== 'token-missing' && <Failure error={error} />}
      {(error?.reason === 'login-required' || error?.reason === 'token-rejected') && <SignInAgain after={error} />}
      {isTokenNeeded && <TokenForm onToken={onNode} />}
      {error !== undefined && !isTokenNeeded && error.reason !== 'login-required' && location.protocol !== 'file:' && (
        <button type="button" onClick={() => onNode()}>
          Try again
        </button>
      )}
      <p>
        <OpenFile onFile={onFile} /> to look at a recorded incident, without a server
      </p>
      <ManualIndexLink />
    </main>
  );
}

function TokenForm({ onToken }: { readonly onToken: (token: string) => void }) {
  const [token, setToken] = useState('');
  return (
    <Form onSend={() => onToken(token.trim())}>
      <label>
        API token
        <input
          type="password"
          name="token"
          autocomplete="current-password"
          autofocus
          required
          value={token}
          onInput={({ currentTarget }) => setToken(currentTarget.value)}
        />
      </label>
      <button type="submit" class="main">
        Sign in
      </button>
      <p>
        After <code>opengslb init</code> or <code>join</code>, the token is on the node, by default in{' '}
        <code>/var/lib/opengslb/credentials/admin.token</code>. Otherwise, see <code>api.tokens</code> in the configuration, or ask an admin
        for a token.
      </p>
    </Form>
  );
}
