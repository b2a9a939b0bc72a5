import type { DRPlanExecutionStatus } from '../../api/plan/types.js';
import { diffFields } from '../../api/core/documents/json-diff.js';
import { keyOf } from '../../kube/client.js';
import type { KubeClient } from '../../kube/client.js';
import type { KubeObject } from '../../kube/object.js';
import type { Scenario } from '../lib/bench.js';
import type { Figure } from '../lib/figures.js';
import { executeRuns, expectSuccess, prepareRuns } from '../lib/load.js';
import { measureCosts } from '../lib/measure.js';
import { withProgressStep } from '../lib/progress.js';

type Written = KubeObject & { status?: DRPlanExecutionStatus };
type Write = (kube: KubeClient, object: Written, mark: string) => Promise<Written>;

/** Two ways to write the same change, which updates one action and the run's message. */
const WRITE_METHODS: Record<string, Write> = {
  'changed fields': (kube, object, mark) => {
    const status = object.status ?? {};
    return kube.patch<Written>(
      keyOf(object),
      [
        { op: 'replace', path: '/metadata/resourceVersion', value: object.metadata.resourceVersion },
        ...diffFields('/status', status, marked(status, mark)),
      ],
      { kind: 'json', subresource: 'status' },
    );
  },
  'whole status': (kube, object, mark) =>
    kube.replace({ ...object, status: marked(object.status ?? {}, mark) }, { subresource: 'status' }),
};

export const writesScenario: Scenario = {
  name: 'writes',
  summary: "the API server's cost of patching status fields compared with replacing the whole status",
  sizes: {
    writes: { value: 1000, meaning: 'sequential writes per method' },
    stages: { value: 3, meaning: 'stages of the execution that is written' },
    actions: { value: 3, meaning: 'actions of each stage' },
  },
  async run(bench) {
    const count = bench.size('writes');
    const shape = { stages: bench.size('stages'), actions: bench.size('actions') };
    const planned = await prepareRuns(bench, { shape, count: 1 });
    const ended = await executeRuns(bench, planned, {
      parallel: 1,
      limitMs: 300_000,
      text: 'creating one execution',
    });
    expectSuccess(bench, ended);
    const [last] = ended;
    if (last === undefined) throw new Error('the run did not end');
    // No controller writes to a finished execution, so only these writes touch it.
    let object: Written = last.object;
    const figures: Figure[] = [
      {
        name: 'status',
        value: Buffer.byteLength(JSON.stringify(object.status)) / 1024,
        unit: 'KiB',
      },
    ];
    for (const [method, write] of Object.entries(WRITE_METHODS)) {
      const { figures: found } = await withProgressStep(bench.progress, `${count} writes, ${method}`, () =>
        measureCosts(
          bench,
          { prefix: `${method},`, runs: count, per: 'a write', ownWrites: count },
          async () => {
            for (let each = 0; each < count; each += 1) {
              object = await write(bench.system.kube, object, `${method} ${each}`);
            }
          },
        ),
      );
      figures.push(...found);
    }
    return figures;
  },
};

function marked(status: DRPlanExecutionStatus, mark: string): DRPlanExecutionStatus {
  const copy = structuredClone(status);
  copy.message = mark;
  const action = copy.stageStatuses?.[0]?.workflowExecutions?.[0]?.actionStatuses?.[0];
  if (action !== undefined) action.message = mark;
  return copy;
}
