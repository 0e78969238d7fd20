/** The actions on a monitor: check now, pause, and resume. */
import { useState } from 'preact/hooks';
import { Form } from '../../parts/controls.tsx';
import { useDashboard } from '../../parts/dashboard-context.ts';
import { Failure } from '../../parts/elements.tsx';
import { ConditionMark, msText } from '../../parts/monitor-elements.tsx';
import { type Monitor, phases, type Result } from '../../parts/monitor-list.ts';
import type { LiveNode, RequestError } from '../../sources/history-source.ts';
import type { ResponseTo } from '../../sources/routes.ts';
import { Field } from '../dialogs/field.tsx';

export const phaseNames = { dns: 'DNS', connect: 'Connect', tls: 'TLS', first_byte: 'First byte', transfer: 'Transfer' } as const;

const durations = [
  ['10m', '10 minutes'],
  ['1h', '1 hour'],
  ['8h', '8 hours'],
  ['24h', '1 day'],
  ['168h', '1 week'],
] as const;

export function MonitorActions({ node, monitor }: { readonly node: LiveNode; readonly monitor: Monitor }) {
  const { refresh } = useDashboard();
  const [outcome, setOutcome] = useState<{ readonly isWaiting?: true; readonly result?: Result; readonly error?: RequestError }>({});
  const [isPausing, setPausing] = useState(false);
  const [reason, setReason] = useState('');
  const [duration, setDuration] = useState<string>('1h');

  const params = { id: monitor.id };

  async function send(response: Promise<Result | ResponseTo<'POST /monitors/:id/pause'>>): Promise<void> {
    setOutcome({ isWaiting: true });
    try {
      const result = await response;
      setOutcome('ok' in result ? { result } : {});
      setPausing(false);
      refresh();
    } catch (error) {
      setOutcome({ error: error as RequestError });
    }
  }

  const { isWaiting = false, result, error } = outcome;
  return (
    <div class="actions">
      <p class="inline">
        {!monitor.url.startsWith('push:') && (
          <button type="button" disabled={isWaiting} onClick={() => void send(node.call('POST /monitors/:id/run', { params }))}>
            Check now
          </button>
        )}
        {monitor.pause ? (
          <button type="button" disabled={isWaiting} onClick={() => void send(node.call('POST /monitors/:id/resume', { params }))}>
            Resume
          </button>
        ) : (
          <button type="button" aria-expanded={isPausing} onClick={() => setPausing(!isPausing)}>
            Pause
          </button>
        )}
      </p>
      {isPausing && (
        <Form class="fields" onSend={() => send(node.call('POST /monitors/:id/pause', { params, body: { reason, duration } }))}>
          <Field label="Reason" value={reason} onChange={setReason} />
          <Field label="Duration" value={duration} onChange={setDuration} choices={durations} />
          <button type="submit" class="main" disabled={isWaiting}>
            Pause monitor
          </button>
        </Form>
      )}
      {error !== undefined && <Failure error={error} />}
      {result !== undefined && <CheckResult {...result} />}
    </div>
  );
}

function CheckResult({ ok, error, warning, http_status: status, address, timings }: Result) {
  const times = phases.flatMap((phase) => (timings[phase] === null ? [] : `${phaseNames[phase]} ${msText(timings[phase])}`));
  const problem = error ?? warning;
  const success = warning === null ? 'up' : 'degraded';
  return (
    <div class="client" role="status">
      <p>
        <ConditionMark of={ok ? success : 'failing'} /> {ok ? 'Succeeded in' : 'Failed after'} {msText(timings.total)}
        {problem !== null && `: ${problem}`}
      </p>
      <p>{[status && `HTTP ${status}`, address, ...times, 'not recorded'].filter(Boolean).join(' · ')}</p>
    </div>
  );
}
