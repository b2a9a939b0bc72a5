/** Answers the annotation `check-revert` of a finished execution in `status.revertPreview` (S14.5). */
import { errorMessage } from '../../../api/core/errors.js';
import { hasUnknownEnd } from '../../../api/plan/reasons/properties.js';
import { findOpenRevertCheck } from '../../../api/plan/read-back/names.js';
import { buildRevertPreview, listUnreadSteps } from '../../../api/plan/read-back/revert-preview.js';
import { compileRun } from '../../../api/plan/snapshot/compile.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { planUndo } from '../../../api/plan/undo/undo.js';
import { KubeError } from '../../../kube/error.js';
import { enqueueOn, getCachedObject } from '../../core/controller.js';
import type { Controller } from '../../core/controller.js';
import { keyOf, refOf } from '../../core/object-ref.js';
import type { Services } from '../../core/services.js';
import { readLiveExecution } from '../executions.js';
import { locateEffects } from '../status/locate-effects.js';
import type { CachedExecution, DrDeps } from '../types.js';
import { StartRejectedError } from '../../../api/plan/runs/start-rejected.js';
import { listBlockedReturns } from './blocked-returns.js';
import { readBack, type ReadBackDeps } from './request.js';
import { listWithNested } from './subjects.js';
import { listAttemptsBeneath, readExecutions } from '../effects/attempts.js';
import { findSharedActions } from '../effects/left-to-attempts.js';
import { recordRepairedAttempts } from './repaired-attempts.js';
import { mapRecordedContents } from '../effects/contents.js';
import { nestingOf } from '../../../api/plan/runs/links.js';
import { isFencedDrill } from '../drill/result.js';

type Deps = ReadBackDeps & Pick<DrDeps, 'writer'>;

const LIMIT_MS = 10_000;

export function createRevertPreviewController({ gate }: Pick<Services, 'gate'>, deps: Deps): Controller {
  const { executions } = deps.caches;
  const keysOf = (candidates: readonly CachedExecution[]): string[] =>
    candidates.filter(({ stub }) => stub?.hasOpenRevertCheck).map(keyOf);
  return {
    cache: executions,
    name: 'DRRevertPreview',
    reconciler: {
      async reconcile(key) {
        const cached = getCachedObject(executions, key);
        if (cached?.stub?.hasOpenRevertCheck !== true || gate.closed() !== undefined) return undefined;
        const execution = await readLiveExecution(deps.kube, cached.metadata.namespace, cached.metadata.name);
        const request = execution && findOpenRevertCheck(execution);
        if (execution !== undefined && request !== undefined) await answerCheck(deps, execution, request);
        return undefined;
      },
      watches: [enqueueOn(executions, ({ kind, object }) => (kind === 'set' ? keysOf([object]) : []))],
      resyncKeys: () => keysOf(executions.list()),
    },
  };
}

async function answerCheck(deps: Deps, execution: DRPlanExecution, request: string): Promise<void> {
  const preview = await previewRevert(deps, execution, request);
  const revertPreview = { request, checkedAt: new Date(deps.kube.now()).toISOString(), ...preview };
  await deps.writer.status(
    deps.caches.executions,
    refOf(execution),
    ({ status }) => status && { ...status, revertPreview },
  );
}

export async function previewRevert(
  deps: Deps,
  execution: DRPlanExecution,
  request: string,
): Promise<ReturnType<typeof buildRevertPreview>> {
  const readAttempts = async (): Promise<DRPlanExecution[]> => {
    const names = (await listAttemptsBeneath(deps, execution, false)).map(({ metadata }) => metadata.name);
    return readExecutions(deps, execution.metadata.namespace, names);
  };
  await recordRepairedAttempts(deps, execution, await readAttempts(), request);
  const runs = [execution, ...(await readAttempts())];
  const families = await Promise.all(
    runs.map(async (run, index) =>
      (await listWithNested(deps, run)).map((subject) => ({ ...subject, beneath: runs.slice(index + 1) })),
    ),
  );
  const subjects = await Promise.all(
    families.flat().map(async (subject) => ({
      ...subject,
      contents: await mapRecordedContents(deps, subject.execution),
    })),
  );
  const [readings, ...unread] = await Promise.all([
    readBack(deps, {
      subjects,
      occasion: `revert ${request}`,
      expects: 'written',
      isPreview: true,
      limitMs: LIMIT_MS,
    }),
    ...subjects.map((subject) => planUnreadSteps(deps, subject.execution, subject.beneath)),
  ]);
  const returns = await listBlockedReturns(deps, runs, {}, `preview ${request}`).catch((error: unknown) => {
    // The steps of a run that cannot be compiled are listed as not checked.
    if (error instanceof StartRejectedError) return [];
    throw error;
  });
  const steps = unread.flat().map((step): typeof step => {
    const risk = returns.find((one) => one.execution === step.execution && one.at === step.at);
    return risk?.refusal === undefined
      ? step
      : { ...step, undo: 'Conflict', message: risk.refusal, unaccepted: [risk.entry] };
  });
  return buildRevertPreview(execution.metadata.name, readings, steps);
}

async function planUnreadSteps(
  deps: ReadBackDeps,
  execution: DRPlanExecution,
  attempts: readonly DRPlanExecution[],
): Promise<ReturnType<typeof listUnreadSteps>> {
  const {
    metadata: { name, namespace = 'default' },
    status = {},
  } = execution;
  const { snapshotRef, undone = [], undoneElsewhere, unfinishedHooks, reason } = status;
  if (snapshotRef === undefined) return [];
  try {
    const snapshot = await deps.snapshots.read({ ...snapshotRef, namespace });
    const compiled = compileRun({ snapshot });
    if (!compiled.ok) throw new Error('its snapshot is no longer valid');
    const statuses = locateEffects(execution, snapshot, deps.cluster);
    const { stages } = compiled;
    return listUnreadSteps(
      execution,
      planUndo({
        stages,
        statuses,
        undone,
        undoneElsewhere,
        unfinishedHooks,
        leftTo: (await findSharedActions(deps, attempts, execution, snapshot)).equal,
        isLost: hasUnknownEnd(reason),
        isDrill: isFencedDrill(status),
        isFollowed: nestingOf(execution) !== undefined,
      }),
    );
  } catch (error) {
    if (error instanceof KubeError) throw error;
    return [{ execution: name, at: '', action: '', undo: 'NotChecked', message: errorMessage(error) }];
  }
}
