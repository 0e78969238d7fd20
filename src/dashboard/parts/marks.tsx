/** Small shapes with a meaning. Each status has a shape of its own, so that none depends on colour alone. */

import type { ComponentChildren } from 'preact';
import { verdictTexts } from '../../projections/problems/words.ts';

export type Mark = 'healthy' | 'unhealthy' | 'draining' | 'stale' | 'unknown' | 'critical' | 'warning' | 'notice' | 'fine';

const shapes: Readonly<Record<Mark, ComponentChildren>> = {
  healthy: <circle cx="6" cy="6" r="4" class="filled" />,
  unhealthy: <path d="M2.5 2.5l7 7M9.5 2.5l-7 7" class="drawn" />,
  draining: <path d="M6 2v7M2.8 6.2L6 9.5l3.2-3.3" class="drawn" />,
  stale: <path d="M6 1.8a4.2 4.2 0 100 8.4 4.2 4.2 0 000-8.4M6 3.8V6l1.6 1.1" class="drawn thin" />,
  unknown: <circle cx="6" cy="6" r="3.6" class="drawn thin" />,
  critical: <path d="M6 .6L11.9 11.2H.1zM5.35 4.4h1.3v3.5h-1.3zM5.35 8.7h1.3V10h-1.3z" class="sign" />,
  warning: <path d="M6 .6L11.4 6 6 11.4.6 6z" class="filled" />,
  notice: <path d="M2 6h8" class="drawn" />,
  fine: <path d="M2 6.4l2.8 2.8L10 3.2" class="drawn" />,
};

/** `label`: read aloud, and shown on hover. Omit it where the text beside says the same. */
export function StatusMark({ of, label }: { readonly of: Mark; readonly label?: string }) {
  return (
    <svg
      class={`mark ${of}`}
      viewBox="0 0 12 12"
      width="12"
      height="12"
      role={label === undefined ? 'presentation' : 'img'}
      aria-label={label}
    >
      {label !== undefined && <title>{label}</title>}
      {shapes[of]}
    </svg>
  );
}

/** What the comparison with its siblings has found about an address. */
export function VerdictMark({ verdict }: { readonly verdict: string | undefined }) {
  if (verdict === undefined) return null;
  return (
    <small class="reservation">
      <StatusMark of="warning" /> {verdictTexts[verdict] ?? verdict}
    </small>
  );
}
