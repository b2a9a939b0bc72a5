/** Proves that a site has not run since its Stop, because a person or a release may have started it (S18.12). */
import { formatRestartRisk } from '../../../../api/plan/application/moves.js';
import { listPlannedSteps } from '../../../../api/plan/forecast/planned-steps.js';
import { applicationKeyOf } from '../../../../api/plan/workloads.js';
import type { KubeObject } from '../../../../kube/object.js';
import { refuseAction } from '../../attempt/failure.js';
import type { Attempt, AttemptResult } from '../../attempt/handler.js';
import { forwardOwner, refusalResult } from '../objects/object-action.js';
import { listRunning } from './changes.js';
import { toAbsentDocument } from './record.js';
import { formatNames, type Session } from './session.js';
import { formatName, type Site } from './site.js';

/** By UID. */
type ChangeCounts = Record<string, number>;

/** To run and to stop again, a workload must change twice. */
const MIN_CHANGES = 2;

/** Leaves out the releases of a Deployment, which also reach a stopped site. Other kinds do not count theirs. */
const countChanges = ({ metadata: { generation = 0, annotations } }: KubeObject): number =>
  generation - (Number(annotations?.['deployment.kubernetes.io/revision']) || 0);

/** Call it once a Stop has succeeded. Only a Planned move of data relies on the site to stay stopped. */
export async function recordChangeCounts(session: Session): Promise<void> {
  const { attempt, facts, isEmergency } = session;
  const { prior, run, name } = attempt.task;
  if (isEmergency || prior === undefined || facts.covered.length === 0) return;
  const { workloads } = await session.read();
  const changeCounts: ChangeCounts = Object.fromEntries(
    workloads.map(({ object }) => [object.metadata.uid ?? '', countChanges(object)]),
  );
  const found = toAbsentDocument(applicationKeyOf(run.namespace, `${name}-end`), { changeCounts });
  await attempt.priors.addAfter(forwardOwner(attempt), prior, [{ key: found.key, object: null, found }]);
}

export async function confirmStopped(session: Session): Promise<AttemptResult> {
  const { attempt } = session;
  const site = await session.read();
  const advice =
    attempt.action.workloads?.application === undefined
      ? 'stop that, and continue the run'
      : 'repeat "drover failover", which begins again or says what to do';
  const refuse = (names: string[], what: string): AttemptResult =>
    refuseAction(
      'StillRunning',
      `${formatNames(names)} ${what} since the stop, and may have changed data; ${advice}`,
    );
  const running = listRunning(site);
  if (running.length > 0) return refuse(running, 'has started');
  const record = await findStopRecord(attempt);
  if (record?.ok === false) return refusalResult(record);
  const end = record?.state?.documents.find(
    ({ object, intent }) => object === null && 'changeCounts' in intent,
  );
  const changed = listChanged(site, (end?.intent.changeCounts ?? {}) as ChangeCounts);
  return changed.length > 0
    ? refuse(changed, 'has been scaled or edited repeatedly')
    : { kind: 'succeeded', message: 'nothing runs' };
}

const listChanged = ({ workloads }: Site, counts: ChangeCounts): string[] =>
  workloads
    .filter(
      ({ object }) => countChanges(object) - (counts[object.metadata.uid ?? ''] ?? Infinity) >= MIN_CHANGES,
    )
    .map(({ object }) => formatName(object));

/** @returns undefined if the plan has no Stop, or the user has agreed to lose what the site has written since */
async function findStopRecord(
  attempt: Attempt,
): Promise<Awaited<ReturnType<Attempt['priors']['find']>> | undefined> {
  const {
    snapshots,
    priors,
    action,
    task: { run },
  } = attempt;
  if (snapshots === undefined || action.workloads?.application === undefined) return undefined;
  if (run.accept?.includes(formatRestartRisk(run.plan.name)) === true) return undefined;
  const stop = [...listPlannedSteps(await snapshots.read(run.snapshot))].find(
    ({ body }) => body.action.workloads?.operation === 'Stop',
  );
  return stop && priors.find({ ...forwardOwner(attempt), at: stop.at }, undefined, { byDigest: false });
}
