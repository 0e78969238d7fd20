/** The health check of a name, with the settings that it inherits from its regions. */
import { checkDefaults } from '../../../base/values/check-types.ts';
import { EditButton } from '../../edits/editor.tsx';
import { type Domain, editCheck, removeCheck, type Settings } from '../../edits/name-edits.tsx';
import { usePermission } from '../../edits/permissions.ts';
import { useCurrent } from '../../parts/loaded.ts';

export function HealthCheck({ domain }: { readonly domain: Domain }) {
  const may = usePermission();
  const regions = useCurrent('GET /regions', {})?.regions.filter(({ name }) => domain.regions.includes(name));
  if (regions === undefined) return null;
  const checkIn = (region: Settings = {}) => withDefaults({ ...Object(region.health_check), ...Object(domain.health_check) });
  const regionsByCheck = Map.groupBy(regions, (region) => checkText(checkIn(region)));
  return (
    <section class="card health-check">
      <header class="section">
        <h2>Health check</h2>
        {(may('domains') || may('servers', domain.name)) && (
          <div class="toolbar">
            <EditButton edit={editCheck(domain, checkIn(regions[0]))} text="Edit" />
            {domain.health_check !== undefined && <EditButton edit={removeCheck(domain)} text="Remove" />}
          </div>
        )}
      </header>
      {Array.from(regionsByCheck, ([text, own]) => (
        <p key={text}>
          {regionsByCheck.size > 1 && `In ${own.map(({ name }) => name).join(', ')}: `}
          <code>{text}</code>
        </p>
      ))}
    </section>
  );
}

function withDefaults({ type = checkDefaults.type, ...others }: Settings): Settings {
  return { type, ...(String(type).startsWith('http') && { path: checkDefaults.path }), ...others };
}

export function checkText(check: Settings): string {
  const valueText = (value: unknown) => (typeof value === 'object' ? JSON.stringify(value) : value);
  return Object.entries(check)
    .map(([setting, value]) => `${setting}=${setting === 'headers' ? Object.keys(Object(value)).join() : valueText(value)}`)
    .join('  ');
}
