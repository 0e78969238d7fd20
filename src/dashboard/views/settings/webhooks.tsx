/** The webhooks of the overwatches. The URL of a webhook is a secret, which the node never returns. */
import { useEffect, useState } from 'preact/hooks';
import { receivedText } from '../../../api/operations/webhooks/received-text.ts';
import { shellCommand } from '../../../base/shell-command.ts';
import { webhookSeverities, webhookTemplates } from '../../../base/values/vocabulary.ts';
import { choicesOf, type Edit, type Values, wordsOf } from '../../edits/edit.ts';
import { EditButton } from '../../edits/editor.tsx';
import { usePermission } from '../../edits/permissions.ts';
import { useDashboard } from '../../parts/dashboard-context.ts';
import { Failure } from '../../parts/elements.tsx';
import { useLoaded } from '../../parts/loaded.ts';
import { StatusMark } from '../../parts/marks.tsx';
import { EditableTable } from '../../parts/page-elements.tsx';
import type { LiveNode } from '../../sources/history-source.ts';
import type { Call, ResponseTo } from '../../sources/routes.ts';

type Webhook = ResponseTo<'GET /webhooks'>['webhooks'][number];

export function Webhooks({ node }: { readonly node: LiveNode }) {
  const { value, error } = useLoaded(() => node.call('GET /webhooks'), 'webhooks', [useDashboard().revision]);
  return (
    <section class="card">
      <header class="section">
        <h2>Webhooks</h2>
        <EditButton edit={setWebhook()} />
      </header>
      {error !== undefined && <Failure error={error} />}
      <EditableTable
        titles={['Name', 'Template', 'Receives', 'Delivery']}
        empty={value && 'There is no webhook, so failures send no message.'}
      >
        {(value?.webhooks ?? []).map((webhook) => (
          <Row key={webhook.name} webhook={webhook} />
        ))}
      </EditableTable>
    </section>
  );
}

function Row({ webhook }: { readonly webhook: Webhook }) {
  const { name, template, source, error } = webhook;
  const [tests, setTests] = useState(0);
  const may = usePermission();
  return (
    <tr>
      <th scope="row">
        {name} {source === 'file' && <small>from the file; change it there</small>}
      </th>
      <td data-label="Template">{template}</td>
      <td data-label="Receives">{receivedText(webhook)}</td>
      <td data-label="Delivery">
        {error === null ? tests === 0 && 'no error' : <em class="critical">{error}</em>}
        {tests > 0 && <TestMessage key={tests} name={name} />}
      </td>
      <td class="number">
        {may('unlimited') && (
          <button type="button" aria-label={`Test webhook ${name}`} onClick={() => setTests(tests + 1)}>
            Test
          </button>
        )}{' '}
        {source === 'shared' && <EditButton edit={setWebhook(webhook)} text="Edit" />}{' '}
        {source === 'shared' && <EditButton edit={removeWebhook(name)} text="Remove" />}
      </td>
    </tr>
  );
}

/** Sends one message when it appears. */
function TestMessage({ name }: { readonly name: string }) {
  const {
    source: { live },
    refresh,
  } = useDashboard();
  const { value, error } = useLoaded(async () => live?.call('POST /webhooks/:name/test', { params: { name } }), name, []);
  // The table shows the result too, and no event reports it.
  useEffect(() => value && refresh(), [value]);
  const problem = error?.message ?? value?.ignored ?? value?.error;
  if (problem === undefined) return <p role="status">Sending a test message</p>;
  return (
    <p role="status">
      <StatusMark of={problem === null ? 'fine' : 'critical'} />{' '}
      {problem === null ? 'The receiver accepted a test message.' : `The test message failed: ${problem}`}
    </p>
  );
}

const isEmail = ({ url = '' }: Values) => url.startsWith('smtp');
const isPager = ({ url = '', template }: Values) => template === 'pagerduty' || url.includes('pagerduty.com/');

const messagesOf = (webhook?: Webhook): string => (webhook?.problems ? 'all' : 'essential');

function setWebhook(present?: Webhook): Edit {
  const settingsOf = (webhook?: Webhook) => webhook && [webhook.template, messagesOf(webhook), webhook.min_severity];
  const read = async (call: Call) => settingsOf((await call('GET /webhooks')).webhooks.find(({ name }) => name === present?.name));
  const isNew = () => present === undefined;
  const byUrl = isNew() ? [['', 'By the URL'] as const] : [];
  return {
    title: present ? `Edit webhook ${present.name}` : 'Add a webhook',
    need: ['unlimited'],
    isUnguarded: true,
    fields: {
      url: { label: 'URL', hint: 'Of a chat such as Slack or Telegram, PagerDuty, an outside monitor, or smtp://.', isShown: isNew },
      name: { label: 'Name', isOptional: true, isShown: isNew, errors: /has the name/ },
      template: { label: 'Template', initial: present?.template ?? '', choices: [...byUrl, ...choicesOf(webhookTemplates)] },
      messages: {
        label: 'Messages',
        initial: messagesOf(present),
        choices: [
          ['essential', 'What affects or endangers clients'],
          ['all', 'Also all other problems'],
        ],
      },
      min_severity: { label: 'Least severity', initial: present?.min_severity ?? 'warning', choices: choicesOf(webhookSeverities) },
      from: { label: 'Sender', isShown: isEmail },
      to: { label: 'Recipients', isShown: isEmail },
      routing_key: { label: 'Integration key', isShown: (values) => isNew() && isPager(values) },
    },
    subject: { seen: settingsOf(present), read },
    requestOf({ url, from, routing_key, messages, ...values }) {
      // Only what the user has changed is sent, so that a simultaneous change of another setting holds.
      const template = webhookTemplates.find((each) => each === values.template && each !== present?.template);
      const problems = messages === messagesOf(present) ? undefined : messages === 'all';
      const severity = webhookSeverities.find((each) => each === values.min_severity && each !== (present?.min_severity ?? 'warning'));
      const [name, to] = [values.name || undefined, values.to === undefined ? undefined : wordsOf(values.to)];
      const kinds = { problems, 'no-problems': problems === false };
      const flags = { name, template, from, ...kinds, 'min-severity': severity, to: to?.join(), 'routing-key': routing_key && 'KEY' };
      const command = present
        ? shellCommand`opengslb webhooks set ${present.name} ${flags}`
        : shellCommand`opengslb webhooks add URL ${flags}`;
      const body = { name: present?.name ?? name, template, problems, min_severity: severity, url, from, to, routing_key };
      return { request: { route: 'POST /webhooks', body }, command };
    },
    resultOf: ({ name }: ResponseTo<'POST /webhooks'>) => isNew() && <TestMessage name={name} />,
  };
}

function removeWebhook(name: string): Edit {
  const request = { route: 'DELETE /webhooks/:name', params: { name } } as const;
  const command = shellCommand`opengslb webhooks remove ${name}`;
  return { title: `Remove webhook ${name}`, need: ['unlimited'], isUnguarded: true, requestOf: () => ({ request, command }) };
}
