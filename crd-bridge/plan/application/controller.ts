/** The controller of DRApplications. It starts no run: a move is an ordinary execution of one of the two plans. */
import { LRUCache } from 'lru-cache';
import type { Registry } from 'prom-client';
import { describeProblems, errorsOf } from '../../../api/core/problem.js';
import type { Refusal } from '../../../api/core/refusal.js';
import { findOwningApplication } from '../../../api/plan/application/moves.js';
import { checkNamespaceClaim, judgeApplication } from '../../../api/plan/application/ready.js';
import { SURVEY_INTERVAL_MS } from '../../../api/plan/application/sites.js';
import { forgetSurvey } from '../../../api/plan/application/runs.js';
import type { DRApplication } from '../../../api/plan/application/schema.js';
import { validateApplication } from '../../../api/plan/application/validate.js';
import type { Cacheable } from '../../../kube/informer.js';
import { createCallbackGauge } from '../../core/callback-gauge.js';
import { enqueueOn, type Controller, type WatchHandler } from '../../core/controller.js';
import { keyOf, refOf } from '../../core/object-ref.js';
import type { Services } from '../../core/services.js';
import { findCondition, setCondition } from '../../core/status/conditions.js';
import { createStatusController } from '../../core/status/controller.js';
import type { DrDeps } from '../types.js';
import { followMoves } from './moves.js';
import { listOwnedPlans, writeDefinitions } from './owned.js';
import { createSurveys, type SurveyDeps } from './surveys.js';

export function createApplicationController(
  services: Pick<Services, 'gate' | 'metrics'>,
  deps: SurveyDeps,
): Controller {
  const { applications } = deps.caches;
  let enqueue: (key: string) => void = () => undefined;
  const surveys = createSurveys(deps, (key) => enqueue(key));
  watchApplicationReadiness(
    services.metrics.registry,
    () => applications.list(),
    () => deps.kube.now(),
  );

  async function reconcile(found: DRApplication): Promise<number | undefined> {
    const isDeleted = found.metadata.deletionTimestamp !== undefined;
    const fault = isDeleted ? undefined : (checkSpec(found) ?? (await writeDefinitions(deps, found)));
    const moved = isDeleted ? undefined : await followMoves(deps, found);
    const application = moved && (await writeVerdict(deps, found, fault));
    if (application === undefined || fault !== undefined) {
      surveys.forget(keyOf(found));
      return undefined;
    }
    // The limit lets a result become Stale.
    return Math.min(await surveys.advance(application), SURVEY_INTERVAL_MS);
  }

  return createStatusController(services, {
    cache: applications,
    reconcile,
    onDeleted: (application) => surveys.forget(keyOf(application)),
    watches: [{ connect: (queue) => void (enqueue = (key) => queue.add(key)) }, ...createWatches(deps)],
  });
}

/** By UID and generation. Each write of the status brings the same spec again. */
const checkedSpecs = new LRUCache<string, { refusal: Refusal | undefined }, DRApplication>({
  max: 10_000,
  memoMethod(_key, _stale, { context }) {
    const errors = errorsOf(validateApplication(context));
    return {
      refusal: errors.length === 0 ? undefined : { reason: 'InvalidSpec', message: describeProblems(errors) },
    };
  },
});

const checkSpec = (application: DRApplication): Refusal | undefined =>
  checkedSpecs.memo(`${application.metadata.uid}/${application.metadata.generation}`, {
    context: application,
  }).refusal;

/** @returns undefined if the application has been deleted, or has another spec than the one that was written to its plans */
async function writeVerdict(
  deps: SurveyDeps,
  application: DRApplication,
  fault: Refusal | undefined,
): Promise<DRApplication | undefined> {
  const { caches, kube, writer } = deps;
  const { generation } = application.metadata;
  const result = await writer.status(caches.applications, refOf(application), (current) => {
    if (current.metadata.generation !== generation) return undefined;
    const { status: before = {} } = current;
    const isNew = fault === undefined && before.observedGeneration !== generation;
    const status = isNew ? { ...forgetSurvey(before), observedGeneration: generation } : before;
    const verdict = judgeApplication(
      { ...current, status },
      {
        plans: listOwnedPlans(deps, current),
        fault: fault ?? checkNamespaceClaim(current, caches.applications.list()),
        now: kube.now(),
      },
    );
    const ready = { type: 'Ready', ...verdict, observedGeneration: generation };
    return {
      ...status,
      conditions: setCondition(status.conditions, ready, new Date(kube.now()).toISOString()),
    };
  });
  return result.kind !== 'gone' && result.object.metadata.generation === generation
    ? result.object
    : undefined;
}

function createWatches({
  caches: { applications, plans, workflows, executions },
}: Pick<DrDeps, 'caches'>): WatchHandler[] {
  const listOwners = (...objects: (Cacheable | undefined)[]): string[] =>
    objects.flatMap((object) => {
      const name = object && findOwningApplication(object);
      return name === undefined ? [] : keyOf({ metadata: { namespace: object?.metadata.namespace, name } });
    });
  const listHeldUpBy = (reason: string): string[] =>
    applications
      .list()
      .filter(({ status }) => findCondition(status?.conditions, 'Ready')?.reason === reason)
      .map(keyOf);
  return [
    ...[plans, workflows].map((cache) =>
      enqueueOn<Cacheable>(cache, (change) =>
        change.kind === 'set'
          ? listOwners(change.object, change.previous)
          : [...listOwners(change.object), ...listHeldUpBy('NameTaken')],
      ),
    ),
    enqueueOn(executions, ({ object: { metadata, spec } }) =>
      listOwners(plans.get(metadata.namespace, spec?.planRef)),
    ),
    enqueueOn(applications, (change) => {
      const describeClaim = (one: DRApplication | undefined): string =>
        [one?.metadata.generation, one?.status?.sites?.map(({ server }) => server)].join();
      if (change.kind !== 'set') return listHeldUpBy('NamespaceClaimed');
      const { previous, object } = change;
      if (describeClaim(previous) === describeClaim(object)) return [];
      const namespaces = new Set([...object.spec.namespaces, ...(previous?.spec.namespaces ?? [])]);
      return applications
        .list()
        .filter(({ spec }) => spec.namespaces.some((name) => namespaces.has(name)))
        .map(keyOf);
    }),
  ];
}

/** No label names an application (S5.54). */
export function watchApplicationReadiness(
  registry: Registry,
  list: () => readonly DRApplication[],
  now: () => number = Date.now,
): void {
  createCallbackGauge(registry, {
    name: 'drover_bridge_application_data_age_seconds',
    help: 'The most that the data at the standby of any application can be behind, among those whose age is known.',
    labelNames: [],
  }).add(() => {
    const times = list().flatMap(({ status }) => status?.data?.lastSync ?? []);
    return times.length === 0 ? [] : [[{}, (now() - Math.min(...times.map(Date.parse))) / 1000]];
  });
  createCallbackGauge(registry, {
    name: 'drover_bridge_applications_by_readiness',
    help: 'Applications by status and reason of the Ready condition. Each replica reports the total.',
    labelNames: ['status', 'reason'],
  }).add(() => [
    // The series exists without applications too.
    [{ status: 'True', reason: 'ChecksPassed' }, 0] as const,
    ...list().map((application) => {
      const { status = 'Unknown', reason = 'NotEvaluated' } =
        findCondition(application.status?.conditions, 'Ready') ?? {};
      return [{ status, reason }, 1] as const;
    }),
  ]);
}
