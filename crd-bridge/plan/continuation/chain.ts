/** The executions that continue each other, and so form one recovery (S9.4, S9.5). Pure. */
import { hasUnknownEnd } from '../../../api/plan/reasons/properties.js';
import { findOriginalExecutionUid } from '../../../api/plan/runs/links.js';
import type { ChainStatus } from '../../../api/plan/schema/continuation.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import type { RunChain } from '../../../workflows/plan/contract.js';
import { ANNOTATIONS } from '../../../api/core/group.js';
import { clusterOfRun } from '../status/locate-effects.js';

/** Builds `status.continues` of an execution's successor. */
export function buildChainStatus(predecessor: DRPlanExecution): ChainStatus {
  const { metadata, spec, status = {} } = predecessor;
  const { name, uid = '', creationTimestamp = '' } = metadata;
  const { continues, phase = '', reason } = status;
  const original = findOriginalExecutionUid(predecessor);
  return {
    origin: original ?? uid,
    startTime: status.objectives?.rto?.startTime ?? status.startTime ?? creationTimestamp,
    cluster: clusterOfRun(predecessor),
    ...(continues ?? {
      revision: status.temporal?.revision,
      approvedBy: status.approval?.answers.map(({ user }) => user),
    }),
    ...(original !== undefined && { restored: true }),
    parts: [
      ...(continues?.parts ?? []),
      {
        name,
        uid,
        runMode: spec.runMode ?? 'Planned',
        phase,
        reason,
        requestedBy: metadata.annotations?.[ANNOTATIONS.requestedBy],
      },
    ],
  };
}

export const toRunChain = ({ parts, origin, restored, revision }: ChainStatus): RunChain => ({
  name: parts[0]?.name ?? '',
  uid: origin,
  restored,
  revision,
  ...(parts.some(({ reason = '' }) => hasUnknownEnd(reason)) && { lost: true }),
  parts: parts.map(({ uid }) => uid),
});
