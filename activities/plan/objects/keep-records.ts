/** Makes the copy of a deleted run an owner of the run's Secrets, so that they are not garbage-collected (S5.68). */
import { API_VERSION, LABELS, PRIOR_STATE_TYPE } from '../../../api/core/group.js';
import type { KubeObject } from '../../../kube/object.js';
import { listPages } from '../../../kube/pages.js';
import { forEachWithLimit } from '../../../runtime/concurrency.js';
import {
  sealedKeepRecordsInput,
  sealedKeptRecords,
  type KeepRecordsActivities,
} from '../../../workflows/plan/contract/keep-records.js';
import { assertSealedInput } from '../attempt/sealed-input.js';
import type { ActivityDeps } from '../deps.js';

const SECRET = { apiVersion: 'v1', kind: 'Secret' };
const CONCURRENCY = 16;

export const createKeepRecordsActivities = ({ kube, sealer }: ActivityDeps): KeepRecordsActivities => ({
  async keepRecords(input) {
    await assertSealedInput(input, { sealer, purpose: 'keep-records', covered: sealedKeepRecordsInput });
    const { namespace, origin, owner, copy } = input;
    const selection = {
      namespace,
      labelSelector: `${LABELS.execution}=${origin}`,
      fieldSelector: `type=${PRIOR_STATE_TYPE}`,
      metadataOnly: true,
    };
    for await (const { items } of listPages<KubeObject>(kube, SECRET, selection))
      await forEachWithLimit(items, CONCURRENCY, async ({ metadata }) => {
        const { name, resourceVersion, ownerReferences: owners = [] } = metadata;
        if (!owners.some(({ uid }) => uid === owner) || owners.some(({ uid }) => uid === copy.uid)) return;
        const ownerReferences = [...owners, { apiVersion: API_VERSION, kind: 'DRPlanExecution', ...copy }];
        await kube.patch(
          { ...SECRET, namespace, name },
          { metadata: { resourceVersion, ownerReferences } },
          { kind: 'merge' },
        );
      });
    return sealer.seal('keep-records', sealedKeptRecords(input.workflowId));
  },
});
