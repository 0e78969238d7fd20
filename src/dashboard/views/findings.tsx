/** The banner with the worst finding, and the others below it. Each has its action beside it. */

import type { ComponentChildren } from 'preact';
import { useContext, useEffect } from 'preact/hooks';
import { changeText } from '../../history/changed-values/difference-text.ts';
import type { ListedHost } from '../../projections/hosts/listed-hosts.ts';
import { usePermission } from '../edits/permissions.ts';
import { HostsContext } from '../hosts/loaded-hosts.tsx';
import { useRegionLabel } from '../hosts/places.ts';
import { useDashboard } from '../parts/dashboard-context.ts';
import { Failure, LinkedText, ManualLink, Name, PageLink, ServiceLink } from '../parts/elements.tsx';
import { type Finding, findingsOf, type Remedy } from '../parts/findings.ts';
import { useLoaded } from '../parts/loaded.ts';
import { StatusMark } from '../parts/marks.tsx';
import { listedMax, SituationContext } from '../parts/situation.ts';
import { countText, fullTimeText, withLocalTimes } from '../parts/time-text.ts';
import { useChangeDialog } from './dialogs/change-dialog.tsx';
import { Confirmations } from './dialogs/confirmations.tsx';
import { RemedyDialog, remedyText } from './dialogs/remedy-dialog.tsx';
import { SignInAgain } from './sign-in-again.tsx';

const namesMax = 3;
/** How long the page shows which overwatches have applied an action. */
const confirmationMs = 30_000;

/** `children` follow the banner, so that no number of other findings moves them off the first screen. */
export function Findings({ children }: { readonly children: ComponentChildren }) {
  const { source, address } = useDashboard();
  const { tone, headline, findings, unlistedCauses: unlisted, overview, isOutdated, rejection } = useContext(SituationContext);
  // Here, because a finding may end while its dialog is open.
  const { chosen, choose, close, change, setChange } = useChangeDialog<Remedy>();
  useEffect(() => {
    const timer = setTimeout(() => setChange(undefined), confirmationMs);
    return () => clearTimeout(timer);
  }, [change]);
  if (headline === undefined) return <p class="loading">Loading</p>;
  const isPast = address.at !== undefined || source.live === undefined;
  const onRemedy = isOutdated ? undefined : choose;
  const at = overview && Date.parse(overview.at);
  return (
    <section class="findings">
      <div class={`banner ${tone}`}>
        <StatusMark of={tone} label={tone} />
        <div>
          {isPast && at !== undefined && <p class="then">{`Not live: ${fullTimeText(address.at ?? at)}`}</p>}
          <h1 aria-live={isPast ? 'off' : 'polite'}>
            <Name of={headline.title} />
          </h1>
          <Facts finding={headline} />
        </div>
        {rejection ? <SignInAgain after={rejection} /> : <Actions finding={headline} onRemedy={onRemedy} />}
      </div>
      {children}
      {findings.length > 0 && (
        <ul class="card" aria-label="Other findings">
          {findings.map((finding) => (
            <Row key={finding.key} finding={finding} onRemedy={onRemedy} />
          ))}
          {unlisted > 0 && (
            <li>
              <StatusMark of="notice" />
              <PageLink to={{ page: 'overview', status: 'problem' }} text={`${countText(unlisted, 'more cause')}: list their names`} />
            </li>
          )}
        </ul>
      )}
      {change !== undefined && !isPast && <Confirmations id={change} />}
      {chosen !== undefined && <RemedyDialog remedy={chosen} onClose={close} />}
    </section>
  );
}

/** The problems of a monitor node, whose headline is about its monitors. */
export function MonitorNodeFindings() {
  const { source, revision } = useDashboard();
  const { value, error } = useLoaded(() => source.problems(undefined, listedMax), 'problems', [revision]);
  if (error !== undefined)
    return <Failure error={{ message: `Cannot load the problems of the node: ${error.message}`, remedy: error.remedy }} />;
  if (value === undefined || value.problems.length === 0) return null;
  return (
    <section class="findings">
      <ul class="card" aria-label="Problems of the node">
        {findingsOf(value, source.now()).map((finding) => (
          <Row key={finding.key} finding={finding} onRemedy={undefined} />
        ))}
      </ul>
    </section>
  );
}

function Row({ finding, onRemedy }: ActionsProps & { readonly finding: Finding }) {
  return (
    <li>
      <StatusMark of={finding.severity} label={finding.severity} />
      <div>
        <h2>
          <Name of={finding.title} />
        </h2>
        <Facts finding={finding} />
      </div>
      <Actions finding={finding} onRemedy={onRemedy} />
    </li>
  );
}

function Facts({ finding }: { readonly finding: Omit<Finding, 'severity'> }) {
  const { effect, detail, command, runbook, servicesRunbook, services, remedy } = finding;
  const now = useDashboard().source.now();
  return (
    <>
      {effect !== undefined && (
        <p class={/^\S*[.\d]/.test(effect) ? 'effect verbatim' : 'effect'}>
          <LinkedText of={withLocalTimes(effect, now)} />
        </p>
      )}
      {detail !== undefined && (
        <p class="detail">
          <LinkedText of={withLocalTimes(detail, now)} />
        </p>
      )}
      {remedy?.kind === 'undo' && <ChangeText id={remedy.change} />}
      {services !== undefined && (
        <p class="names">
          {services.names.slice(0, namesMax).map((name) => (
            <ServiceLink key={name} name={name} />
          ))}
          {services.count > namesMax && <span>and {(services.count - namesMax).toLocaleString('en')} more</span>}
        </p>
      )}
      {runbook !== undefined && (
        <p class="references">
          <ManualLink page={runbook} text="Runbook" />
          {servicesRunbook !== undefined && <ManualLink page={servicesRunbook} text="Runbook for the names" />}
          {command !== undefined && <code>{command}</code>}
        </p>
      )}
    </>
  );
}

function ChangeText({ id }: { readonly id: string }) {
  const { source } = useDashboard();
  const { value: change } = useLoaded(async () => source.live?.call('GET /changes/:id', { params: { id } }), id, []);
  if (change?.entries[0] === undefined) return null;
  const { actor, reason, entry_count: count } = change;
  return (
    <p class="detail">
      {actor === undefined ? 'Changed' : `${actor.name} changed`}: {changeText([change.entries[0]])}
      {count > 1 && `, and ${count - 1} more`}
      {reason !== undefined && `. Reason: ${reason}`}
    </p>
  );
}

interface ActionsProps {
  readonly finding: Pick<Finding, 'remedy' | 'link'>;
  /** Undefined: nothing can be changed. */
  readonly onRemedy: ((remedy: Remedy) => void) | undefined;
}

const rights = { 'drain-region': 'drains', 'drain-host': 'drains', cordon: 'agents', undo: 'unlimited' } as const;

function Actions({ finding: { remedy: offered, link }, onRemedy }: ActionsProps) {
  const may = usePermission();
  const { hosts } = useContext(HostsContext);
  const remedy = offered && ofHost(offered, hosts);
  const labelOf = useRegionLabel();
  return (
    <p class="remedies">
      {remedy !== undefined && onRemedy !== undefined && may(rights[remedy.kind]) && (
        <button type="button" aria-haspopup="dialog" onClick={() => onRemedy(remedy)}>
          {remedyText(remedy, labelOf)}
        </button>
      )}
      {link !== undefined && <PageLink to={link.to} text={link.to.region === undefined ? link.text : `Open ${labelOf(link.to.region)}`} />}
    </p>
  );
}

/** A failed machine is drained under its name, as in the table of hosts. */
function ofHost(remedy: Remedy, hosts: readonly ListedHost[]): Remedy {
  const subject = (remedy.kind === 'drain-host' && remedy.target) || (remedy.kind === 'drain-region' && remedy.region) || '';
  const host = hosts.find(({ name, addresses, region }) => region !== undefined && (name === subject || addresses.includes(subject)));
  // The name of an agent drains only the servers of that agent.
  return host === undefined || host.agents.includes(host.name) ? remedy : { kind: 'drain-host', target: host.name };
}
