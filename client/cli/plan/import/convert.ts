import { ANNOTATIONS, API_VERSION } from '../../../../api/core/group.js';
import { isObject } from '../../../../api/core/json.js';
import type { DRPlan, DRWorkflow } from '../../../../api/plan/types.js';
import { ROLLBACK_ADVICE } from '../../../../api/plan/undo/job-work.js';
import { MISSING_UNDO_RISK } from '../../../../api/plan/undo/missing-undo.js';
import { listRevertStoppers, type Definitions } from '../../../../api/plan/undo/refused-revert.js';
import { validateFileObjects } from '../manifests/check.js';
import { splitFieldPath } from '../manifests/locate.js';
import type { DrObject } from '../manifests/objects.js';
import type { ExternalObjects } from '../manifests/external-objects.js';
import type {
  ImportEdit,
  ImportFinding,
  ImportChoices,
  ImportRuleInput,
  ImportRuleOutput,
} from './finding.js';
import { importExecution } from './rules-execution.js';
import { importPlan } from './rules-plan.js';
import { importWorkflow } from './rules-workflow.js';
import { isFromCluster, LAST_APPLIED, createSetByUserLookup } from './set-by-user.js';

/** An imported object with its findings and its converted form. */
export interface ImportedObject {
  source: DrObject;
  findings: ImportFinding[];
  edits: ImportEdit[];
  /** The object to apply. Undefined for the record of a past run, which must never be created again. */
  converted: Record<string, unknown> | undefined;
}

/** bcs-drplan-controller has no policies, so there is nothing to convert. */
const importPolicy = (): ImportRuleOutput => ({ findings: [], edits: [] });

const RULES = {
  DRWorkflow: importWorkflow,
  DRPlan: importPlan,
  DRPlanExecution: importExecution,
  DRPolicy: importPolicy,
};

/**
 * Reports how bcs-drplan-controller objects would behave differently in Drover, and converts them with the fewest
 * possible changes. Anything that is still rejected after the conversion is reported as `blocked`.
 */
export function importObjects(
  objects: readonly DrObject[],
  choices: ImportChoices,
  external: ExternalObjects,
): ImportedObject[] {
  const changed = objects.map((object) => {
    const written = createSetByUserLookup(object.source.value);
    const input: ImportRuleInput = { object, choices, written, all: objects };
    const { findings, edits } = RULES[object.kind](input);
    return { object, findings, edits, after: { ...object, object: applyEdits(object.object, edits) } };
  });
  const checked = validateFileObjects(
    changed.map(({ after }) => after),
    external,
  );
  const listConverted = (kind: DrObject['kind']): unknown[] =>
    changed.filter(({ after }) => after.kind === kind).map(({ after }) => after.object);
  const definitions = {
    plans: listConverted('DRPlan') as DRPlan[],
    workflows: listConverted('DRWorkflow') as DRWorkflow[],
  };
  return changed.map(({ object, findings, edits, after }, index) => {
    const blocked = (checked[index]?.problems ?? []).flatMap((problem): ImportFinding[] => {
      if (problem.reason === 'WorkflowNotFound') {
        return [{ effect: 'note', code: problem.reason, path: problem.path, message: problem.message }];
      }
      if (problem.severity === 'error') {
        return [{ effect: 'blocked', code: problem.reason, path: problem.path, message: problem.message }];
      }
      if (problem.reason !== 'UnknownField') return [];
      const message =
        'is not a known field: bcs-drplan-controller pruned it on write, so it never had an effect; remove it';
      return [{ effect: 'note', code: 'UnknownField', path: problem.path, message }];
    });
    const isRecord =
      object.kind === 'DRPlanExecution' && (isFromCluster(object.source.value) || hasPhase(object));
    return {
      source: object,
      findings: isRecord
        ? findings.filter(({ effect }) => effect !== 'changed')
        : [...findings, ...findRefusedRevert(after, definitions), ...blocked],
      edits: isRecord ? [] : edits,
      converted: isRecord ? undefined : toManifest(after.object),
    };
  });
}

function findRefusedRevert({ kind, object }: DrObject, definitions: Definitions): ImportFinding[] {
  if (kind !== 'DRPlan') return [];
  return listRevertStoppers(object as unknown as DRPlan, definitions).map((action) => ({
    effect: 'differs',
    code: 'RevertRefused',
    path: 'spec.stages',
    message: `action ${action} has no undo, and ${MISSING_UNDO_RISK}, so a revert is refused once it has run; bcs-drplan-controller went past it; ${ROLLBACK_ADVICE}`,
  }));
}

const hasPhase = ({ object }: DrObject): boolean =>
  isObject(object.status) && object.status.phase !== undefined;

function applyEdits(object: DrObject['object'], edits: readonly ImportEdit[]): DrObject['object'] {
  if (edits.length === 0) return object;
  const copy = structuredClone(object);
  for (const edit of edits) {
    const parent = edit.path.slice(0, -1).reduce<unknown>((node, key) => getChild(node, key), copy);
    const last = edit.path.at(-1);
    if (!isObject(parent) || typeof last !== 'string') continue;
    if (edit.op === 'remove') delete parent[last];
    else parent[last] = edit.value;
  }
  return copy;
}

function getChild(node: unknown, key: string | number): unknown {
  return typeof node === 'object' && node !== null
    ? (node as Record<string | number, unknown>)[key]
    : undefined;
}

/** Returns the object as a user would apply it, without the fields that a cluster adds. */
function toManifest({ kind, metadata, spec }: DrObject['object']): Record<string, unknown> {
  const {
    [LAST_APPLIED]: _,
    [ANNOTATIONS.trigger]: __,
    ...annotations
  } = isObject(metadata.annotations) ? metadata.annotations : {};
  return {
    apiVersion: API_VERSION,
    kind,
    metadata: {
      ...(metadata.name !== undefined && { name: metadata.name }),
      ...(metadata.generateName !== undefined &&
        metadata.name === undefined && { generateName: metadata.generateName }),
      namespace: metadata.namespace,
      ...(isObject(metadata.labels) && { labels: metadata.labels }),
      ...(Object.keys(annotations).length > 0 && { annotations }),
    },
    spec,
  };
}

/** Returns an object's edits with paths relative to its YAML document. */
export function documentEdits({ source, edits }: ImportedObject): ImportEdit[] {
  const base = splitFieldPath(source.source.base);
  return edits.map((edit) => ({ ...edit, path: [...base, ...edit.path] }));
}
