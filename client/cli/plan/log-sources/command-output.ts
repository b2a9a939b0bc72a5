/** Reads the stored output of a run's failed commands and Jobs (S11.15). */
import { LABELS, PRIOR_STATE_TYPE } from '../../../../api/core/group.js';
import { parseJson } from '../../../../api/core/json.js';
import type { FailureStreams } from '../../../../api/plan/actions/failure-streams.js';
import { STREAMS_SECRET_PREFIX } from '../../../../api/plan/actions/failure-streams.js';
import { priorStateOwnerOf } from '../../../../api/plan/runs/links.js';
import { listActionStatuses } from '../../../../api/plan/status-actions.js';
import type { DRPlanExecution } from '../../../../api/plan/types.js';
import type { KubeClient } from '../../../../kube/client.js';
import type { KubeObject } from '../../../../kube/object.js';
import { listPages } from '../../../../kube/pages.js';
import type { LogEntry } from './entry.js';

const SECRET = { apiVersion: 'v1', kind: 'Secret' } as const;

/** Most users may not read Secrets, and should learn that only if it matters. A rollback within a run lists no steps. */
const mayHaveOutput = ({ status }: DRPlanExecution): boolean =>
  status?.undoMayRun === true ||
  listActionStatuses(status?.stageStatuses ?? []).some(
    ({ type, phase, effect, retryCount = 0, earlierAttempts }) =>
      (type === 'Exec' || type === 'Job') &&
      (phase === 'Failed' ||
        (phase === 'Skipped' && effect !== undefined) ||
        retryCount > 0 ||
        earlierAttempts !== undefined),
  );

/** @throws KubeError */
export async function readCommandOutput(kube: KubeClient, execution: DRPlanExecution): Promise<LogEntry[]> {
  if (!mayHaveOutput(execution)) return [];
  const { namespace } = execution.metadata;
  const selection = {
    namespace,
    labelSelector: `${LABELS.execution}=${priorStateOwnerOf(execution)}`,
    fieldSelector: `type=${PRIOR_STATE_TYPE}`,
    metadataOnly: true,
  };
  const entries: LogEntry[][] = [];
  for await (const { items } of listPages<KubeObject>(kube, SECRET, selection))
    for (const { name } of items.map(({ metadata }) => metadata)) {
      if (!name.startsWith(STREAMS_SECRET_PREFIX)) continue;
      const secret = await kube.get<KubeObject & { data?: Record<string, string> }>({
        ...SECRET,
        namespace,
        name,
      });
      const record = parseJson(Buffer.from(secret?.data?.['record.json'] ?? '', 'base64').toString());
      if (record !== undefined) entries.push(toEntries(name, record as FailureStreams));
    }
  return entries.flat();
}

const toEntries = (name: string, { action, time, pods }: FailureStreams): LogEntry[] =>
  pods.flatMap(({ pod, ...streams }) =>
    (['stdout', 'stderr'] as const).flatMap((source) =>
      (streams[source].match(/.+/g) ?? []).map((text, line): LogEntry => {
        const key = [name, time, pod, source, line].join(' ');
        return { time, source, level: 'info', subject: `${action} in ${pod}`, text, key };
      }),
    ),
  );
