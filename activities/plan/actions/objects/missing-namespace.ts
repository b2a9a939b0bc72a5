/** A misspelled namespace has no objects either, so their absence proves something only if it exists (S8.22). */
import { errorMessage } from '../../../../api/core/errors.js';
import { rollbackOf } from '../../../../api/plan/actions/action-defaults.js';
import type { Snapshot } from '../../../../api/plan/snapshot/snapshot-types.js';
import { tryRender } from '../../../../api/plan/template/render.js';
import type { RenderScope } from '../../../../api/plan/template/render.js';
import { abortable } from '../../../../kube/abortable.js';
import { isRetryable } from '../../../../kube/error.js';
import { isWorkOfEarlierRelease } from '../../../../workflows/plan/contract.js';
import { withBoundedSignal } from '../../../core/bounded-signal.js';
import type { Attempt } from '../../attempt/handler.js';
import { STAND_IN } from '../../../../api/plan/forecast/planned-steps.js';
import { listPlannedSteps } from '../../../../api/plan/forecast/planned-steps.js';
import { readManifest } from './documents.js';

export interface NamespaceDoubt {
  /** `unanswered` may pass. `unreadable` will not, as when the account may not read Namespaces. */
  kind: 'missing' | 'unanswered' | 'unreadable';
  message: string;
}

const LOOKUP_MS = 5000;

/** An undo and an uninstall are meant to leave nothing, and often find the namespace gone. */
export const needsNamespace = ({ task: { run, direction } }: Attempt): boolean =>
  direction === 'forward' &&
  run.operation === 'Execute' &&
  run.mode !== 'Delete' &&
  !isWorkOfEarlierRelease(run);

/** Returns undefined if the namespace exists, or if the plan itself creates or deletes it. Never rejects. */
export async function findNamespaceDoubt(
  name: string,
  attempt: Attempt,
): Promise<NamespaceDoubt | undefined> {
  const { action, kube, management, snapshots, task } = attempt;
  if (action.target === undefined && name === task.run.namespace) return undefined;
  return withBoundedSignal<NamespaceDoubt | undefined>(attempt.signal, LOOKUP_MS, async (signal) => {
    try {
      // On a target, the worker has no identity of its own.
      const client = action.target === undefined ? management : kube;
      if ((await client.get({ apiVersion: 'v1', kind: 'Namespace', name }, { signal })) !== undefined)
        return undefined;
      const snapshot = snapshots && (await abortable(snapshots.read(task.run.snapshot), signal));
      if (snapshot !== undefined && isWrittenByPlan(name, snapshot, attempt.scope)) return undefined;
      return { kind: 'missing', message: `namespace "${name}" does not exist; check its name` };
    } catch (error) {
      return {
        kind: signal.aborted || isRetryable(error) ? 'unanswered' : 'unreadable',
        message: `it is not known whether namespace "${name}" exists: ${errorMessage(error)}`,
      };
    }
  });
}

function isWrittenByPlan(name: string, snapshot: Snapshot, own: RenderScope): boolean {
  return [...listPlannedSteps(snapshot)].some(({ body: { action, params, passed } }) =>
    [action.resource, rollbackOf(action)?.resource].some((resource) => {
      if (resource?.manifest.includes('Namespace') !== true) return false;
      // A retry may have changed the parameters, and only those of this action are known.
      return [{ params, passed }, { params: { ...params, ...own.params } }].some((values) =>
        listNamespaces(resource.manifest, { ...own, ...values, outputStandIn: STAND_IN }).includes(name),
      );
    }),
  );
}

function listNamespaces(manifest: string, scope: RenderScope): string[] {
  const read = tryRender(() => readManifest(manifest, scope));
  return read?.ok === true
    ? read.objects.flatMap(({ kind, metadata }) => (kind === 'Namespace' ? metadata.name : []))
    : [];
}
