/**
 * The defaults that a snapshot spells out, because they differ between releases. A run, its revert and its continuation
 * thus behave as the run began, whichever release performs them.
 */
import { isObject } from '../../core/json.js';
import { findPlaceholders } from '../template/placeholders.js';
import { isXmlBody } from '../template/render-body.js';
import type { Action, DRWorkflowSpec } from '../types.js';

type Step = Pick<Action, 'http' | 'job'>;

export const withRecordedDefaults = (spec: DRWorkflowSpec): DRWorkflowSpec => ({
  ...spec,
  actions: spec.actions.map((action) => ({
    ...withStepDefaults(action),
    ...(action.rollback && { rollback: withStepDefaults(action.rollback) }),
  })),
});

function withStepDefaults<T extends Step>(step: T): T {
  const { http, job } = step;
  if (escapesXmlByDefault(step)) return { ...step, http: { ...http, escape: 'XML' } };
  if (!runsOnceByDefault(step)) return step;
  const spec = { ...(job?.template?.spec as object), backoffLimit: 0 };
  return { ...step, job: { ...job, template: { ...job?.template, spec } } };
}

/** A body that is one placeholder is a whole document, and no value in one (S8.11). */
export function escapesXmlByDefault({ http }: Step): boolean {
  if (http?.body === undefined || http.escape !== undefined) return false;
  const [, type = ''] =
    Object.entries(http.headers ?? {}).find(([name]) => /^content-type$/i.test(name)) ?? [];
  const [first] = findPlaceholders(http.body).placeholders;
  const isTypeKnown = findPlaceholders(type).placeholders.length === 0;
  return (
    first !== undefined && first.text !== http.body.trim() && isXmlBody(http.body, isTypeKnown ? type : '')
  );
}

/** Kubernetes would run a failing Job seven times. That stays if the template asks for retries, or they are harmless (S3.6). */
export function runsOnceByDefault({ job }: Step): boolean {
  const spec = job?.template?.spec;
  if (!isObject(spec) || job?.readOnly === true) return false;
  const pod = isObject(spec.template) ? spec.template.spec : undefined;
  const setsRetries = (spec.backoffLimit ?? spec.backoffLimitPerIndex ?? spec.podFailurePolicy) !== undefined;
  return !setsRetries && isObject(pod) && pod.restartPolicy !== 'OnFailure';
}
