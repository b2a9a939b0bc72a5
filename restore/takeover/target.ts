/** Inspects the cluster that is about to take over. */
import { API_VERSION, GROUP } from '../../api/core/group.js';
import { isTerminalExecution } from '../../api/core/phase.js';
import { ALL_KINDS } from '../../api/kinds.js';
import { hasStarted, originOf } from '../../api/plan/runs/links.js';
import type { DRPlanExecution } from '../../api/plan/types.js';
import { reviewOwnAccess } from '../../kube/access-review.js';
import type { KubeClient } from '../../kube/client.js';
import { ignoring, isForbidden, isKindNotFound } from '../../kube/error.js';
import type { KubeObject } from '../../kube/object.js';
import { listPages } from '../../kube/pages.js';
import { forEachWithLimit } from '../../runtime/concurrency.js';
import { objectRecordId, readExecutionTags } from '../../runtime/journal/names.js';
import { RestoreError } from '../error.js';
import { TAKEOVER_CONCURRENCY } from './catalog.js';
import { checkPlans, type PlanFindings } from './plan-checks.js';
import { findRejections } from './rehearsal.js';
import { compareDefinitions, listTriggersToSuspend } from './restore-definitions.js';
import { describeCollision } from './restore-runs.js';
import type { Survey } from './survey.js';

export interface TargetFindings {
  differing: KubeObject[];
  /** The plans that only this cluster has. */
  extra: string[];
  /** The triggers that fire here, but did not at the old site. */
  toSuspend: string[];
  /** The objects that this cluster would reject, each with the cause. */
  rejections: string[];
  plans: PlanFindings;
  newNamespaces: string[];
  unknownRuns: string[];
  /** The executions of the journal whose names are taken here. */
  collisions: string[];
  /** The kinds of other systems that have objects here. */
  otherKinds: string[];
}

/** @throws RestoreError if a takeover could not finish here */
export async function inspectTarget(
  kube: KubeClient,
  namespace: string,
  survey: Survey,
): Promise<TargetFindings> {
  await assertPermitted(kube, namespace);
  const { absent, differing, extra } = await compareDefinitions(kube, survey);
  const newNamespaces: string[] = [];
  for (const name of new Set(absent.flatMap(({ metadata }) => metadata.namespace ?? [])))
    if ((await kube.get({ apiVersion: 'v1', kind: 'Namespace', name })) === undefined)
      newNamespaces.push(name);
  return {
    differing,
    extra,
    toSuspend: await listTriggersToSuspend(kube, survey),
    rejections: await findRejections(kube, survey, { absent, newNamespaces }),
    plans: await checkPlans(kube, survey, newNamespaces),
    newNamespaces,
    ...(await compareRuns(kube, survey)),
    otherKinds: await listOtherKinds(kube),
  };
}

/** A claim stops the other site, so a user who could not restore must fail before it. */
async function assertPermitted(kube: KubeClient, namespace: string): Promise<void> {
  const needed = [
    { verb: 'update', resource: 'configmaps', namespace },
    { verb: 'create', resource: 'secrets' },
    { verb: 'create', group: 'apps', resource: 'controllerrevisions' },
    { verb: 'patch', group: GROUP, resource: 'drplanexecutions', subresource: 'status' },
  ];
  for (const resourceAttributes of needed) {
    if (!(await reviewOwnAccess(kube, resourceAttributes)))
      throw new RestoreError(
        `you may not ${resourceAttributes.verb} ${resourceAttributes.resource}, which a takeover must; nothing was changed`,
        {
          hints: ['run the command as an administrator of this cluster'],
        },
      );
  }
}

/** A site that could not reach the bucket may have gone on by itself. */
async function compareRuns(
  kube: KubeClient,
  { catalog, urgent }: Survey,
): Promise<Pick<TargetFindings, 'unknownRuns' | 'collisions'>> {
  const collisions: string[] = [];
  const unknown: string[] = [];
  for await (const { items } of listPages<DRPlanExecution>(kube, {
    apiVersion: API_VERSION,
    kind: 'DRPlanExecution',
  }))
    await forEachWithLimit(items, TAKEOVER_CONCURRENCY, async (execution) => {
      const { metadata, status } = execution;
      const [id, name] = [objectRecordId(metadata), `${metadata.namespace}/${metadata.name}`];
      const record = catalog.current('drplanexecutions').get(id);
      if (record !== undefined && readExecutionTags(record).origin !== originOf(execution))
        collisions.push(describeCollision(name));
      if (!hasStarted(execution) || execution.spec.runMode === 'Preview') return;
      if (!isTerminalExecution(status?.phase))
        throw new RestoreError(`execution ${name} is still running in this cluster; nothing was changed`, {
          hints: ['wait for its end, or cancel it; a standby ends the runs of its earlier claim by itself'],
        });
      const stored = urgent.get(id) ?? (record && (await catalog.read<DRPlanExecution>(record)));
      if (stored?.status?.phase !== status?.phase) unknown.push(name);
    });
  return { unknownRuns: unknown.sort(), collisions };
}

async function listOtherKinds(kube: KubeClient): Promise<string[]> {
  const others = ALL_KINDS.filter(({ group }) => group !== GROUP).map(async ({ group, version, kind }) => {
    const listed = await kube
      .list({ apiVersion: `${group}/${version}`, kind }, { limit: 1, metadataOnly: true })
      .catch(ignoring(isKindNotFound, isForbidden));
    return listed !== undefined && listed.items.length > 0 ? [kind] : [];
  });
  return (await Promise.all(others)).flat();
}
