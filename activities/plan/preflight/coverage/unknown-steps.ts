/** Finds the steps that may write at the destination, although a check cannot list their writes (O5.10). */
import { changesNothing } from '../../../../api/plan/actions/action-defaults.js';
import { findModeSkip } from '../../../../api/plan/snapshot/compile.js';
import type { Snapshot } from '../../../../api/plan/snapshot/snapshot-types.js';
import { renderString, tryRender } from '../../../../api/plan/template/render.js';
import { positionOf } from '../../../../api/plan/undo/undo.js';
import { readManifest } from '../../actions/objects/documents.js';
import { isUnknown } from '../needs/need.js';
import type { ActionPreflight, CheckedStep } from '../checked-step.js';
import type { PreflightOptions } from '../preflight.js';
import { buildStandInScope, isTaken, listPlannedSteps } from '../../../../api/plan/forecast/planned-steps.js';
import type { PlannedStep } from '../../../../api/plan/forecast/planned-steps.js';
import { isUnanswered } from '../../../core/finding.js';
import type { UnknownStep } from './compare.js';

/** These have other controllers deploy and start applications. */
const DEPLOYING_TYPES = new Set(['Plan', 'Failover', 'Relocate', 'Subscription']);

/** @param server the API server of the destination */
export function listUnknownSteps(
  actions: readonly ActionPreflight[],
  { snapshot, outerSteps = [] }: Pick<PreflightOptions, 'snapshot' | 'outerSteps'>,
  server: string,
): UnknownStep[] {
  const results = new Map(actions.map((result) => [result.at, result]));
  const own = [...listPlannedSteps(snapshot)].flatMap((step): CheckedStep[] => {
    const result = results.get(positionOf(step.at));
    const isSkipped = !isTaken(step) || findModeSkip(step.body.action, snapshot, step.leftOut) !== undefined;
    return result === undefined || isSkipped ? [] : [{ step, result }];
  });
  const steps = [...outerSteps, ...own];
  return steps.flatMap(({ step, result }, index): UnknownStep[] => {
    const { action, type, writes, findings } = result;
    const { resource, job, wait } = step.body.action;
    if (DEPLOYING_TYPES.has(type)) return [{ action }];
    if (type === 'Terraform') return [{ action, onlyCreates: true }];
    if ((result.server ?? server) !== server) return [];
    if (wait?.for?.name !== undefined && wait.ready === true) {
      // The plan shows what a request or a command starts by waiting for it.
      const starter = steps.slice(0, index).findLast(callsOut)?.result.action;
      const name = renderName(wait.for.name, step, snapshot);
      return starter === undefined ? [] : [{ action: starter, objects: [{ kind: wait.for.kind, name }] }];
    }
    if (job !== undefined) return job.readOnly === true ? [] : [{ action, onlyCreates: true }];
    if (step.body.action.workloads?.operation === 'Start') return writes.length === 0 ? [{ action }] : [];
    if (resource === undefined || resource.subresource === 'status') return [];
    if (writes.length > 0) return writes.some(mayCreateOthers) ? [{ action, onlyCreates: true }] : [];
    const isOpen = findings.some((finding) => finding.level === 'untried' || isUnanswered(finding));
    return isOpen ? [{ action, objects: listNamedObjects(step, snapshot) }] : [];
  });
}

const callsOut = ({ step, result }: CheckedStep): boolean =>
  ['HTTP', 'Exec', 'Job', 'Terraform'].includes(result.type) && !changesNothing(step.body.action);

/** @returns undefined if only a run knows it */
function renderName(text: string, step: PlannedStep, snapshot: Snapshot): string | undefined {
  const name = tryRender(() => renderString(text, buildStandInScope(step, snapshot)));
  return name === undefined || isUnknown(name) ? undefined : name;
}

/** A Job, or a new custom resource such as a Velero Restore. */
const mayCreateOthers = ({
  operation,
  object: { apiVersion = '', kind },
}: ActionPreflight['writes'][number]): boolean =>
  (operation === 'Create' || operation === 'Apply') &&
  (kind === 'Job' || (apiVersion.includes('.') && !apiVersion.includes('.k8s.io/')));

/** Outputs rarely decide which objects a manifest has. */
function listNamedObjects(step: PlannedStep, snapshot: Snapshot): UnknownStep['objects'] {
  const { manifest = '', selector } = step.body.action.resource ?? {};
  const read = tryRender(() =>
    readManifest(manifest, buildStandInScope(step, snapshot), { hasSelector: selector !== undefined }),
  );
  if (read?.ok !== true || read.objects.some(({ kind }) => isUnknown(kind))) return undefined;
  return read.objects.map(({ kind = '', metadata: { name } }) => ({
    kind,
    name: selector !== undefined || isUnknown(name) ? undefined : name,
  }));
}
