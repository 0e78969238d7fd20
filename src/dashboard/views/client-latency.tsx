/** How far client networks are from each site, as agents measured it. Only a running node returns it. */
import type { Explanation } from '../../history/explanation.ts';
import { PageLink } from '../parts/elements.tsx';
import { useCurrent } from '../parts/loaded.ts';
import { Table } from '../parts/page-elements.tsx';

const networksMax = 15;

export function ClientLatency({ explanation: { name, algorithm, regions } }: { readonly explanation: Explanation }) {
  const value = useCurrent('GET /overwatch/latency', {});
  if (value === undefined || value.entries.length === 0) return null;
  const networks = new Map<string, Map<string, number>>();
  for (const { subnet, region, ewma_ms: ms } of value.entries) {
    const ofNetwork = networks.get(subnet) ?? new Map<string, number>();
    networks.set(subnet, ofNetwork);
    ofNetwork.set(region, Math.min(ms, ofNetwork.get(region) ?? Number.POSITIVE_INFINITY));
  }
  return (
    <section class="card">
      <header class="section">
        <h2>Client latency</h2>
        <p>{value.subnet_count.toLocaleString('en')} networks measured</p>
        {['geolocation', 'learned_latency'].includes(algorithm) && (
          <PageLink to={{ page: 'clients', service: name }} text="Map of countries and providers" />
        )}
      </header>
      <Table class="latencies" titles={['Client network', ...regions]} numbers={regions}>
        {Array.from(networks)
          .slice(0, networksMax)
          .map(([network, latencies]) => (
            <tr key={network}>
              <th scope="row">
                <code>{network}</code>
              </th>
              {regions.map((region) => (
                <td key={region} class="number" data-label={region}>
                  <Latency ms={latencies.get(region)} nearest={Math.min(...latencies.values())} />
                </td>
              ))}
            </tr>
          ))}
      </Table>
    </section>
  );
}

function Latency({ ms, nearest }: { readonly ms: number | undefined; readonly nearest: number }) {
  if (ms === undefined) return <small>not measured</small>;
  const text = `${ms.toFixed(ms < 10 ? 1 : 0)} ms`;
  return <span class={ms === nearest ? 'nearest' : undefined}>{text}</span>;
}
