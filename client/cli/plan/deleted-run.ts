/** Finds a run by its name, also after it has been deleted (S5.68). */
import { ANNOTATIONS, API_VERSION } from '../../../api/core/group.js';
import { originalNameOf } from '../../../api/plan/runs/copy-name.js';
import { byNewestStart } from '../../../api/plan/runs/links.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { listPages } from '../../../kube/pages.js';
import type { ClusterConnection } from '../core/cluster.js';
import type { CommandContext } from '../core/context.js';
import { buildNotFoundError } from './resources.js';

const EXECUTION = { apiVersion: API_VERSION, kind: 'DRPlanExecution' } as const;

/** Of several deleted runs with one name, it returns the newest that is not reverted, because reverts go newest first. */
export async function getRunOrCopy(
  { terminal, formatCommand }: CommandContext,
  { kube, namespace }: ClusterConnection,
  name: string,
): Promise<DRPlanExecution> {
  const found = await kube.get<DRPlanExecution>({ ...EXECUTION, namespace, name });
  if (found !== undefined) return found;
  const copies: DRPlanExecution[] = [];
  for await (const { items } of listPages<DRPlanExecution>(kube, EXECUTION, { namespace }))
    copies.push(...items.filter((one) => standsFor(one, name)));
  copies.sort(byNewestStart);
  const copy = copies.find(({ status }) => status?.revertedBy === undefined) ?? copies[0];
  if (copy === undefined)
    throw await buildNotFoundError(kube, ['DRPlanExecution'], { namespace, name, formatCommand });
  terminal.note(`execution ${name} has been deleted, and is kept as ${copy.metadata.name}`);
  return copy;
}

const standsFor = ({ metadata }: DRPlanExecution, name: string): boolean =>
  originalNameOf(metadata.name) === originalNameOf(name) &&
  metadata.annotations?.[ANNOTATIONS.keptFor]?.includes(JSON.stringify(name)) === true;
