/** Checks before a run's first write that it has the consent that it needs, and no other (S16.9). */
import { checkConsent, formatRisk, parseRisk } from '../../../api/plan/consent.js';
import type { ConsentRefusal, Risk } from '../../../api/plan/consent.js';
import { positionOf } from '../../../api/plan/undo/undo.js';
import { preflight } from './preflight.js';
import type { ActionPreflight, PreflightOptions } from './preflight.js';
import { createPlanRedactor } from './report.js';
import { isTaken, listPlannedSteps } from './steps.js';

/** Only the run itself finds the risks of these types. */
const UNCHECKED_TYPES = new Set(['Plan', 'Terraform']);

/** @param isNested a nested run has all entries of its parent, so some may match nothing here */
export async function checkRisks(
  { accept = [], ...options }: PreflightOptions,
  isNested: boolean,
): Promise<ConsentRefusal | undefined> {
  const steps = [...listPlannedSteps(options.snapshot)].filter(isTaken);
  const leaveOut = new Set(
    steps.filter(({ body }) => body.action.resource === undefined).map(({ at }) => positionOf(at)),
  );
  const actions = await preflight({ ...options, leaveOut });
  const redact = createPlanRedactor(actions, options.snapshot);
  const results = new Map(actions.map((result) => [result.at, result]));
  const named = new Set(actions.flatMap(listDeletedClaims));
  const risks = steps.flatMap(({ at, conditions, body: { action } }) => {
    const isCertain = conditions.stage === 'true' && conditions.own === 'true';
    return (results.get(positionOf(at))?.findings ?? []).flatMap(({ unaccepted = [], message }): Risk[] =>
      unaccepted.map((entry) => ({
        entry,
        refusal: isCertain && !named.has(entry) ? `action "${action.name}": ${redact(message)}` : undefined,
      })),
    );
  });
  const types = new Set(steps.map(({ body }) => body.action.type));
  const hasUnread = steps.some(({ at, body }) => {
    const findings = body.action.resource && results.get(positionOf(at))?.findings;
    return findings?.some(
      ({ level, unaccepted }) => level === 'untried' || (level === 'problem' && unaccepted === undefined),
    );
  });
  const isChecked = (entry: string): boolean =>
    parseRisk(entry).reason === 'DestroysResource'
      ? ![...types].some((type) => UNCHECKED_TYPES.has(type))
      : !types.has('Plan') && !hasUnread;
  return checkConsent(accept, risks, (entry) => !isNested && isChecked(entry));
}

/** A claim that the plan deletes by name is gone, or may go, when its Namespace or its owner is deleted. */
const listDeletedClaims = ({ writes, findings }: ActionPreflight): string[] =>
  findings.some(({ unaccepted }) => unaccepted !== undefined)
    ? []
    : writes
        .filter(({ operation, object }) => operation === 'Delete' && object.kind === 'PersistentVolumeClaim')
        .map(({ object: { metadata } }) =>
          formatRisk('DeletesData', `${metadata.namespace}/${metadata.name}`),
        );
