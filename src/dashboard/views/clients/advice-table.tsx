/** Countries or providers with the facts of the map, their evidence, and the command that moves them to a faster region. */
import { useEffect, useRef, useState } from 'preact/hooks';
import { Table, useRows } from '../../parts/page-elements.tsx';
import { regionColor } from '../../parts/region-color.ts';
import type { ServedClients } from '../../parts/served-clients.ts';
import { shareText } from '../../parts/time-text.ts';
import { countryText, millisecondsText, receivedText } from './client-text.ts';

interface AdviceTableProps {
  readonly title: 'Countries' | 'Providers';
  readonly note: string;
  readonly clients: readonly ServedClients[];
  readonly allRegions: readonly string[];
  /** Shown instead of a table without rows. */
  readonly emptyText: string;
}

const rowsAtFirst = 10;

export function AdviceTable({ title, note, clients, allRegions, emptyText }: AdviceTableProps) {
  const [rows, more] = useRows(clients, rowsAtFirst);
  const titles = [title === 'Countries' ? 'Country' : 'Provider', 'Demand', 'Region', 'Latency', 'Best region', 'Gain', 'Evidence'];
  return (
    <section class="card" aria-label={title}>
      <header class="section">
        <h2>{title}</h2>
        <p>{rows.length === 0 ? emptyText : note}</p>
      </header>
      {rows.length > 0 && (
        <Table class="advice" titles={titles} numbers={['Demand', 'Latency', 'Gain']}>
          {rows.map((each) => (
            <Row key={`${each.row.asn} ${each.row.country}`} clients={each} allRegions={allRegions} />
          ))}
        </Table>
      )}
      {more}
    </section>
  );
}

function Row({ clients, allRegions }: { readonly clients: ServedClients; readonly allRegions: readonly string[] }) {
  const { row, region, latencyMs } = clients;
  const swatch = (name: string) => <span class="swatch" style={{ background: regionColor(allRegions, name) }} />;
  return (
    <tr>
      <th scope="row">
        {row.asn === null ? countryText(row.country) : `AS${row.asn}`}{' '}
        <small>{row.asn === null ? row.country : countryText(row.country)}</small>
      </th>
      <td class="number" data-label="Demand">
        {shareText(row.demand_share)}
      </td>
      <td data-label="Region">
        {region !== undefined && swatch(region)}
        {receivedText(clients)}
      </td>
      <td class="number" data-label="Latency">
        {millisecondsText(latencyMs)}
      </td>
      <td data-label="Best region">
        {row.best_region === null ? (
          <small>none</small>
        ) : (
          <>
            {swatch(row.best_region)}
            {row.best_region} <small>{millisecondsText(row.best_latency_ms)}</small>
          </>
        )}
      </td>
      <td class="number" data-label="Gain">
        {row.gain_ms > 0 ? <b>{millisecondsText(row.gain_ms)}</b> : <small>none</small>}
      </td>
      <td class="evidence">
        <p>{row.evidence}</p>
        {row.obstacle !== null && <p class="obstacle">No command: {row.obstacle}</p>}
        {row.command !== null && <Command text={row.command} />}
      </td>
    </tr>
  );
}

const confirmationMs = 2_000;

/** Browsers have a clipboard only for HTTPS and loopback addresses. Elsewhere the button selects the text. */
function Command({ text }: { readonly text: string }) {
  const code = useRef<HTMLElement>(null);
  const [outcome, setOutcome] = useState<'Copied' | 'Selected'>();
  useEffect(() => {
    if (outcome === undefined) return;
    const timer = setTimeout(() => setOutcome(undefined), confirmationMs);
    return () => clearTimeout(timer);
  }, [outcome]);
  const copy = async () => {
    try {
      await navigator.clipboard.writeText(text);
      setOutcome('Copied');
    } catch {
      getSelection()?.selectAllChildren(code.current as HTMLElement);
      setOutcome('Selected');
    }
  };
  return (
    <div class="command">
      <code ref={code}>
        {text.split(/( )/).map((word, index) =>
          word.startsWith('-') ? (
            <span key={index} class="name-part">
              {word}
            </span>
          ) : (
            word
          ),
        )}
      </code>
      <button type="button" aria-live="polite" onClick={() => void copy()}>
        {outcome ?? 'Copy'}
      </button>
    </div>
  );
}
