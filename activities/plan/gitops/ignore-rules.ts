/** Matches ignore rules as Flux 2.9 and Argo CD 3 do (S19.2). A rule that cannot be evaluated ignores nothing. Pure. */
import { parse } from 'yaml';
import { runWithCelTimeout } from '../../../api/core/expressions/cel.js';
import { readPath } from '../../../api/core/json.js';
import { evaluateSelector } from '../../../api/core/label-selector.js';
import { isWithinField, type FieldPath } from '../../../api/plan/effects/fields.js';
import { groupOf } from '../../../api/plan/effects/targets.js';
import { splitPointer } from '../../../api/core/documents/json-pointer.js';
import type { KubeObject } from '../../../kube/object.js';
import type { VisibleSyncer } from './syncers.js';

interface FluxRule {
  paths?: string[];
  target?: Partial<
    Record<
      'group' | 'version' | 'kind' | 'name' | 'namespace' | 'labelSelector' | 'annotationSelector',
      string
    >
  >;
}

interface ArgoRule extends Partial<Record<'group' | 'kind' | 'name' | 'namespace', string>> {
  jsonPointers?: string[];
  jqPathExpressions?: string[];
}

export const RESPECT_OPTION = 'RespectIgnoreDifferences=true';
const FLUX_OPT_OUTS = [
  ['reconcile', 'disabled'],
  ['ssa', 'ignore'],
  ['ssa', 'ifnotpresent'],
];

export function readList<Item>(object: unknown, ...path: string[]): Item[] {
  const value = readPath(object, ...path);
  return Array.isArray(value) ? (value as Item[]) : [];
}

export const listSyncOptions = (application: KubeObject): string[] =>
  readList(application, 'spec', 'syncPolicy', 'syncOptions');

/** The path has the index of a list item, as a JSON pointer does. */
export function isIgnored(
  { kind, object: syncer }: VisibleSyncer,
  { object, path, isRemoved }: { object: KubeObject; path: FieldPath; isRemoved?: boolean },
): boolean {
  const covers = (outer: FieldPath | undefined): boolean =>
    outer !== undefined && outer.length > 0 && isWithinField(path, outer);
  const coversArgo = ({ jsonPointers = [], jqPathExpressions = [] }: ArgoRule): boolean =>
    [...jsonPointers.map(splitPointer), ...jqPathExpressions.map(parseJqPath)].some(covers);
  switch (kind) {
    case 'Kustomization':
      if (isLeftAloneByFlux(object)) return true;
      // Flux copies the cluster's value of an ignored field, so its next apply brings a removed one back, empty.
      return (
        isRemoved !== true &&
        readList<FluxRule>(syncer, 'spec', 'ignore').some(
          ({ paths = [], target }) =>
            paths.map(splitPointer).some(covers) && matchesFluxTarget(target, object),
        )
      );
    case 'Application':
      // Without the option, a rule only hides the difference, and the next sync still writes the field.
      return (
        listSyncOptions(syncer).includes(RESPECT_OPTION) &&
        [
          ...readList<ArgoRule>(syncer, 'spec', 'ignoreDifferences').filter((rule) =>
            matchesArgoRule(rule, object),
          ),
          readOwnRule(object),
        ].some(coversArgo)
      );
    case 'ApplicationSet':
      return readList<ArgoRule>(syncer, 'spec', 'ignoreApplicationDifferences').some(
        (rule) => (!rule.name || rule.name === object.metadata.name) && coversArgo(rule),
      );
    // The rules of a HelmRelease's drift detection do not apply to its upgrades.
    default:
      return false;
  }
}

const isLeftAloneByFlux = ({ metadata: { labels, annotations } }: KubeObject): boolean =>
  FLUX_OPT_OUTS.some(([key, value]) =>
    [labels, annotations].some(
      (marks) => marks?.[`kustomize.toolkit.fluxcd.io/${key}`]?.toLowerCase() === value,
    ),
  );

/** The pattern comes from a cluster, so its backtracking is limited. */
function matchesWhole(pattern: string, text = ''): boolean {
  if (/^[\w-]*$/.test(pattern)) return pattern === text;
  try {
    return runWithCelTimeout(() => new RegExp(`^(?:${pattern})$`).test(text));
  } catch {
    return false;
  }
}

/** Each field is a regular expression, and an absent one matches everything. */
function matchesFluxTarget(
  target: FluxRule['target'],
  { apiVersion = '', kind, metadata }: KubeObject,
): boolean {
  const { labelSelector, annotationSelector, ...patterns } = target ?? {};
  const { name, namespace, labels, annotations } = metadata;
  const values = { group: groupOf(apiVersion), version: apiVersion.split('/').at(-1), kind, name, namespace };
  return (
    Object.entries(patterns).every(
      ([key, pattern]) => !pattern || matchesWhole(pattern, values[key as keyof typeof values]),
    ) &&
    matchesSelector(labelSelector, labels) &&
    matchesSelector(annotationSelector, annotations)
  );
}

const REQUIREMENT = /^(!?)\s*([\w./-]+)(?:\s*(==?|!=)\s*([\w.-]*)|\s+(in|notin)\s*\(([^)]*)\))?$/;

function matchesSelector(selector = '', labels: Record<string, string> = {}): boolean {
  const matchExpressions = (selector.match(/(?:\([^)]*\)|[^,(])+/g) ?? []).map((text) => {
    const [, not, key, sign, value, set, members] = REQUIREMENT.exec(text.trim()) ?? [];
    const values = (value ?? members)?.split(',').map((one) => one.trim());
    if (values === undefined) return { key, operator: not === '!' ? 'DoesNotExist' : 'Exists' };
    return { key, values, operator: sign === '!=' || set === 'notin' ? 'NotIn' : 'In' };
  });
  const result = evaluateSelector({ matchExpressions }, labels);
  return result.ok && result.matches;
}

/** Group and kind are globs, so an absent group matches only the core API. */
function matchesArgoRule(rule: ArgoRule, { apiVersion, kind, metadata }: KubeObject): boolean {
  const toPattern = (glob = ''): string =>
    glob
      .replaceAll(/[.+^$()|]/g, '\\$&')
      .replaceAll('?', '.')
      .replaceAll('*', '.*')
      .replaceAll('[!', '[^')
      .replaceAll(/\{([^{}]*)\}/g, (_, choices: string) => `(?:${choices.replaceAll(',', '|')})`);
  return (
    matchesWhole(toPattern(rule.group), groupOf(apiVersion)) &&
    matchesWhole(toPattern(rule.kind), kind) &&
    (!rule.name || rule.name === metadata.name) &&
    (!rule.namespace || rule.namespace === metadata.namespace)
  );
}

function readOwnRule({ metadata }: KubeObject): ArgoRule {
  try {
    const rule: unknown = parse(metadata.annotations?.['argocd.argoproj.io/ignore-differences'] ?? '', {
      logLevel: 'error',
    });
    return { jsonPointers: readList(rule, 'jsonPointers').map(String) };
  } catch {
    return {};
  }
}

const JQ_STEP = /(?:\.([A-Za-z_]\w*)|\."([^"\\]*)"|\.?\["([^"\\]*)"\]|\.?\[(\d+)\])\??/gy;

/** Reads a plain path, such as `.metadata.annotations["a/b"]`. Filters are not evaluated. */
function parseJqPath(expression: string): FieldPath | undefined {
  const steps = [...expression.trim().matchAll(JQ_STEP)];
  const isWhole = steps.map(([text]) => text).join('') === expression.trim();
  return isWhole ? steps.map((step) => step.slice(1).join('')) : undefined;
}
