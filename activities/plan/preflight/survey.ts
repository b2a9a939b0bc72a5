/** Finds what each step of a plan connects to. It reads Secrets and nested plans, and contacts no target. */
import { API_VERSION } from '../../../api/core/group.js';
import { describeProblems, errorsOf } from '../../../api/core/problem.js';
import { forecastOutage, invalidForecast } from '../../../api/plan/forecast/forecast.js';
import type { StepTarget, SurveyedPlan, SurveyedStep } from '../../../api/plan/forecast/steps.js';
import { topologicalOrder } from '../../../api/plan/order/hooks.js';
import { MAX_NESTING } from '../../../api/plan/order/nesting.js';
import { compileRun } from '../../../api/plan/snapshot/compile.js';
import { workflowKey } from '../../../api/plan/snapshot/references.js';
import type { ActionBody } from '../../../api/plan/snapshot/run.js';
import { resolveBody, takeSnapshot } from '../../../api/plan/snapshot/snapshot.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import { findPlaceholders } from '../../../api/plan/template/placeholders.js';
import type { DRPlan, DRPlanExecutionSpec, DRWorkflow } from '../../../api/plan/types.js';
import { positionOf } from '../../../api/plan/undo/undo.js';
import { listWorkflowReferences } from '../../../api/plan/workflow-references.js';
import type { KubeClient } from '../../../kube/client.js';
import { isRetryable, KubeError } from '../../../kube/error.js';
import { hostOf, portOf } from '../../core/addresses.js';
import { readSecretKey } from '../../core/secrets.js';
import type { SecretKey } from '../../core/secrets.js';
import { mailPortOf } from '../../core/messaging/mail.js';
import { DEFAULT_KUBECONFIG_KEY, readTargetKubeconfig } from '../../../kube/target-kubeconfig.js';
import { predictStageCondition, STAND_IN } from '../../../api/plan/forecast/planned-steps.js';
import { listTokenUses } from '../../../api/plan/cloud/token-uses.js';

export interface SurveyDeps {
  /** Has the identity of the plan's actions. */
  kube: KubeClient;
  /** Reads nested plans and their workflows. */
  definitions: KubeClient;
  signal: AbortSignal;
}

/** Something about a step cannot be found out. */
class Doubt extends Error {}

/** Predicts an Emergency run of the snapshot without the named hosts, kubeconfig Secrets and sites. */
export async function predictOutage(
  snapshot: Snapshot,
  assumeDown: readonly string[],
  deps: SurveyDeps,
): Promise<ReturnType<typeof forecastOutage>> {
  try {
    return forecastOutage(await surveyPlan({ ...snapshot, runMode: 'Emergency' }, deps, []), assumeDown);
  } catch (error) {
    if (!(error instanceof Doubt)) throw error;
    return { forecast: invalidForecast(assumeDown, error.message), leaveOut: new Set() };
  }
}

async function surveyPlan(
  snapshot: Snapshot,
  deps: SurveyDeps,
  ancestors: readonly string[],
): Promise<SurveyedPlan> {
  const compiled = compileRun({ snapshot });
  if (!compiled.ok)
    throw new Doubt(
      `plan "${snapshot.plan.name}" would not start: ${describeProblems(errorsOf(compiled.problems).slice(0, 1))}`,
    );
  const workflows: SurveyedPlan['workflows'] = [];
  for (const { index: stage, when, workflows: uses } of topologicalOrder(compiled.stages).flatMap(
    (index) => compiled.stages[index] ?? [],
  )) {
    const isSkipped = predictStageCondition(when, snapshot) === 'false';
    for (const [workflow, { actions }] of uses.entries()) {
      const steps: SurveyedStep[] = [];
      for (const action of topologicalOrder(actions)) {
        const [at, input] = [{ stage, workflow, action }, actions[action]];
        const body = resolveBody(snapshot, at);
        if (input !== undefined)
          steps.push({
            at: positionOf(at),
            input,
            body,
            ...(await surveyStep({ ...deps, snapshot, body, ancestors })),
          });
      }
      workflows.push({ isSkipped, steps });
    }
  }
  return { snapshot, stages: compiled.stages, workflows };
}

type StepContext = SurveyDeps & { snapshot: Snapshot; body: ActionBody; ancestors: readonly string[] };

async function surveyStep(context: StepContext): Promise<Pick<SurveyedStep, 'targets' | 'doubt' | 'nested'>> {
  const targets: StepTarget[] = [];
  try {
    for await (const target of listTargets(context)) targets.push(target);
    return { targets, nested: await surveyNested(context) };
  } catch (error) {
    const isFinal = error instanceof Doubt || (error instanceof KubeError && !isRetryable(error));
    if (!isFinal) throw error;
    return { targets, doubt: error.message };
  }
}

async function* listTargets(context: StepContext): AsyncGenerator<StepTarget> {
  const { target, http, notify } = context.body.action;
  if (target !== undefined) {
    const { name, key = DEFAULT_KUBECONFIG_KEY } = target.kubeconfigSecretRef;
    const secret = requireKnown(render(name, context), 'its target');
    const label = `the cluster of Secret ${secret}`;
    // The name counts even if the Secret cannot be read.
    yield { label, names: [secret] };
    const config = readTargetKubeconfig(await readSecret({ name: secret, key }, context), target);
    if (!config.ok) throw new Doubt(`Secret ${secret} has no usable kubeconfig`);
    const { href: server } = config.cluster.server;
    yield { label, server, names: [secret, ...toHost(server).names] };
  }
  const tokenUrls = listTokenUses(context.body.action).map(({ tokenUrl }) => tokenUrl);
  for (const url of new Set([http?.url, http?.auth?.oauth2?.tokenUrl, ...tokenUrls, notify?.url]))
    if (url !== undefined) yield toHost(render(url, context));
  if (notify?.urlFrom !== undefined)
    yield toHost((await readSecret(notify.urlFrom.secretKeyRef, context)).trim());
  if (notify?.email !== undefined)
    yield toHost(`smtp://${render(notify.email.host, context)}:${mailPortOf(notify.email)}`);
}

function toHost(text: string): StepTarget {
  if (!URL.canParse(text)) throw new Doubt('its address is not a URL before the run');
  const url = new URL(text);
  const host = requireKnown(url.host, 'its host').toLowerCase();
  return { label: `host ${host}`, names: [host, hostOf(url), `${url.hostname}:${portOf(url)}`] };
}

function requireKnown(text: string, what: string): string {
  if (text.includes(STAND_IN)) throw new Doubt(`${what} depends on a value that exists only in a run`);
  return text;
}

function render(text: string, { body: { params, passed = {} }, snapshot }: StepContext): string {
  return findPlaceholders(text).placeholders.reduceRight((rendered, { start, end, reference, fallback }) => {
    const isPlanName = reference.kind === 'builtIn' && reference.name === 'planName';
    const value =
      reference.kind === 'param' && !Object.hasOwn(passed, reference.name)
        ? (params[reference.name] ?? fallback)
        : isPlanName
          ? snapshot.plan.name
          : undefined;
    return `${rendered.slice(0, start)}${value ?? STAND_IN}${rendered.slice(end)}`;
  }, text);
}

async function readSecret(ref: SecretKey, { kube, signal, snapshot }: StepContext): Promise<string> {
  const read = await readSecretKey(ref, 'with its address', {
    kube,
    signal,
    namespace: snapshot.plan.namespace,
  });
  if ('kind' in read) throw new Doubt(read.message);
  return read.text;
}

async function surveyNested(context: StepContext): Promise<SurveyedPlan | undefined> {
  const { body, snapshot, definitions, signal } = context;
  if (body.action.plan === undefined) return undefined;
  const { params = [], runMode = snapshot.runMode } = body.action.plan;
  const ref = {
    namespace: snapshot.plan.namespace,
    name: requireKnown(render(body.action.plan.name, context), 'its plan'),
  };
  const ancestors = [...context.ancestors, snapshot.plan.name];
  if (ancestors.includes(ref.name) || ancestors.length > MAX_NESTING)
    throw new Doubt(`plan "${ref.name}" is nested in itself, or too deeply`);
  const plan = await definitions.get<DRPlan>({ apiVersion: API_VERSION, kind: 'DRPlan', ...ref }, { signal });
  if (plan === undefined) throw new Doubt(`plan "${ref.name}" does not exist`);
  const workflows = new Map<string, DRWorkflow | undefined>();
  for (const { namespace, name } of listWorkflowReferences({ ...ref, spec: plan.spec }))
    workflows.set(
      workflowKey({ namespace, name }),
      await definitions.get({ apiVersion: API_VERSION, kind: 'DRWorkflow', namespace, name }, { signal }),
    );
  const spec: DRPlanExecutionSpec = {
    planRef: ref.name,
    operationType: 'Execute',
    mode: snapshot.mode,
    runMode: runMode as DRPlanExecutionSpec['runMode'],
    params: params.map(({ name, value }) => ({
      name,
      value: typeof value === 'string' ? render(value, context) : value,
    })),
  };
  const taken = takeSnapshot({
    plan,
    execution: { metadata: ref, spec },
    lookup: (namespace, name) => workflows.get(workflowKey({ namespace, name })),
  });
  return surveyPlan(taken.snapshot, context, ancestors);
}
