/** The API tokens, for an admin. The page generates the secret of a new token, and the node stores only its hash. */
import { shellCommand } from '../../../base/shell-command.ts';
import { type Edit, wordsOf } from '../../edits/edit.ts';
import { EditButton } from '../../edits/editor.tsx';
import { useDashboard } from '../../parts/dashboard-context.ts';
import { Failure } from '../../parts/elements.tsx';
import { useLoaded } from '../../parts/loaded.ts';
import { EditableTable, useRows, Warnings } from '../../parts/page-elements.tsx';
import { momentText } from '../../parts/time-text.ts';
import type { LiveNode } from '../../sources/history-source.ts';
import type { ResponseTo } from '../../sources/routes.ts';

export function Tokens({ node }: { readonly node: LiveNode }) {
  const { value, error } = useLoaded(() => node.call('GET /tokens'), 'tokens', [useDashboard().revision]);
  const [rows, more] = useRows(value?.tokens ?? []);
  return (
    <section class="card">
      <header class="section">
        <h2>Tokens</h2>
        <EditButton edit={createToken()} />
      </header>
      {error !== undefined && <Failure error={error} />}
      <EditableTable titles={['Name', 'Role', 'Status']} empty={value && 'There is no token.'}>
        {rows.map(({ name, source, role, services = [], actions = [], status, expires_at: end }) => (
          <tr key={`${source} ${name} ${status}`}>
            <th scope="row">
              {name} {source === 'file' && <small>from the file; change it there</small>}
            </th>
            <td data-label="Role">
              {role} <small>{[...services, ...actions].join(', ')}</small>
            </td>
            <td data-label="Status">{status === 'valid' && end ? `valid until ${momentText(Date.parse(end), node.now())}` : status}</td>
            <td class="number">{source === 'shared' && status === 'valid' && <EditButton edit={revokeToken(name)} text="Revoke" />}</td>
          </tr>
        ))}
      </EditableTable>
      {more}
    </section>
  );
}

const roles = [
  ['viewer', 'Viewer: changes nothing'],
  ['operator', 'Operator: changes names and servers'],
  ['admin', 'Admin: also tokens, zones and nodes'],
] as const;

function createToken(): Edit {
  const secret = `opengslb_${Array.from(crypto.getRandomValues(new Uint8Array(32)), (byte) => byte.toString(16).padStart(2, '0')).join('')}`;
  return {
    title: 'Create a token',
    need: ['admin'],
    isUnguarded: true,
    fields: {
      name: { label: 'Name of the person', hint: 'It is recorded with each change.', errors: /\bexists\b/ },
      role: { label: 'Role', initial: 'viewer', choices: roles },
      services: {
        label: 'Only these names',
        isOptional: true,
        hint: 'Such as *.shop.example.com',
        isShown: ({ role }) => role === 'operator',
      },
      ttl: { label: 'Valid for', isOptional: true, hint: 'Such as 90d. Default: until it is revoked.' },
    },
    requestOf({ name = '', ...values }) {
      const grant = { role: values.role as (typeof roles)[number][0], kind: 'human' } as const;
      const [services, ttl] = [values.services ? wordsOf(values.services) : undefined, values.ttl || undefined];
      return {
        request: { route: 'POST /tokens', body: { name, ...grant, services, ttl, secret } },
        command: shellCommand`opengslb tokens create ${name} ${{ ...grant, names: services?.join(), for: ttl }}`,
      };
    },
    resultOf: () => (
      <p>
        Copy the token now, because it is shown only once.
        <input class="command" readOnly aria-label="New token" value={secret} onFocus={({ currentTarget }) => currentTarget.select()} />
      </p>
    ),
  };
}

function revokeToken(name: string): Edit {
  return {
    title: `Revoke token ${name}`,
    need: ['admin'],
    note: 'A revocation cannot be undone.',
    isUnguarded: true,
    requestOf: () => ({
      request: { route: 'DELETE /tokens/:name', params: { name } },
      command: shellCommand`opengslb tokens revoke ${name}`,
    }),
    resultOf: ({ left_behind: items, unconfirmed }: ResponseTo<'DELETE /tokens/:name'>) => (
      <Warnings
        of={[
          ...items.map(({ summary, command }) => `This still applies: ${summary}. To end it: ${command}`),
          ...unconfirmed.map((peer) => `${peer} may have more that this token has left behind.`),
        ]}
      />
    ),
  };
}
