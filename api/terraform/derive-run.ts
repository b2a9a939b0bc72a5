/** Derives the spec of a run from that of another (T4.7). Pure. */
import type { TerraformRunSpec } from './schema/run.js';

/**
 * - `reconcile` completes an apply with an unknown outcome, so it must ask for the same resources
 * - `rerun` repeats a request
 * - `undo` destroys what a run has created, with the workspace's current configuration
 */
export type Derivation = 'reconcile' | 'rerun' | 'undo';

/** The derivations that copy each field. */
export const COPIED_BY: Record<keyof TerraformRunSpec, readonly Derivation[]> = {
  workspaceRef: ['reconcile', 'rerun', 'undo'],
  targets: ['reconcile', 'rerun', 'undo'],
  variables: ['reconcile', 'rerun', 'undo'],
  isDestroy: ['reconcile', 'rerun'],
  vcs: ['reconcile', 'rerun'],
  // The lost apply may have replaced them already.
  replace: ['rerun'],
  type: ['rerun'],
  refreshOnly: ['rerun'],
  reconcile: ['rerun'],
  logLevel: ['rerun'],
  configuration: ['rerun'],
  autoApply: ['rerun'],
  description: ['rerun'],
  startDeadlineSeconds: ['rerun'],
  // The new run would be past its deadline.
  requestedAt: [],
};

/** @param changes those that are undefined have no effect */
export function deriveRunSpec(
  from: TerraformRunSpec,
  derivation: Derivation,
  changes: Partial<TerraformRunSpec> = {},
): TerraformRunSpec {
  const copied = Object.entries(from).filter(([field]) =>
    COPIED_BY[field as keyof TerraformRunSpec]?.includes(derivation),
  );
  const spec: TerraformRunSpec = {
    workspaceRef: from.workspaceRef,
    type: 'plan_and_apply',
    ...Object.fromEntries([...copied, ...Object.entries(changes)].filter(([, value]) => value !== undefined)),
  };
  switch (derivation) {
    case 'reconcile':
      return { ...spec, reconcile: true };
    case 'undo':
      return { ...spec, isDestroy: true };
    case 'rerun':
      // Its commit may have been overtaken, and a repetition is not meant as a rollback.
      return spec.type === 'plan_and_apply' && spec.vcs !== undefined ? { ...spec, autoApply: false } : spec;
  }
}
