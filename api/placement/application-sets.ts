/** Finds the namespace to which Argo CD deploys the application of a Placement (P1.6). Pure. */
import { objectsInList } from './managed-objects.js';
import { RAMEN_LABELS, placementDecisionName } from './names.js';
import type { LabelSelector } from './types.js';
import type { ApplicationDestination } from './validate.js';
import { evaluateSelector } from '../core/label-selector.js';

interface Template {
  spec?: { destination?: { namespace?: string } };
}

interface Generator {
  clusterDecisionResource?: { name?: string; labelSelector?: LabelSelector; template?: Template };
  matrix?: { generators?: Generator[]; template?: Template };
  merge?: { generators?: Generator[]; template?: Template };
}

export interface ApplicationSet {
  metadata: { name: string };
  spec?: { generators?: Generator[]; template?: Template; templatePatch?: string };
}

const NAMESPACE = /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/;

/** Returns undefined if no ApplicationSet uses the Placement. */
export function findApplicationDestination(
  sets: readonly ApplicationSet[],
  placement: string,
): ApplicationDestination | undefined {
  const destinations = sets.flatMap((set) =>
    objectsInList(set.spec?.generators)
      .filter((generator) => usesPlacement(generator, placement))
      .map((generator) => destinationOf(set, generator)),
  );
  const [first, ...others] = destinations.filter((each) => each.kind === 'named');
  const other = others.find(({ namespace }) => namespace !== first?.namespace);
  if (first !== undefined && other !== undefined)
    return {
      kind: 'ambiguous',
      message: `Placement "${placement}" deploys to namespace "${first.namespace}" (ApplicationSet "${first.set}") and to "${other.namespace}" (ApplicationSet "${other.set}"), but only one can be protected; use one Placement for each namespace`,
    };
  return destinations.find(({ kind }) => kind === 'ambiguous') ?? first ?? destinations[0];
}

export function usesPlacement(
  { clusterDecisionResource, matrix, merge }: Generator,
  placement: string,
): boolean {
  if (objectsInList((matrix ?? merge)?.generators).some((child) => usesPlacement(child, placement)))
    return true;
  if (!clusterDecisionResource) return false;
  const { name, labelSelector } = clusterDecisionResource;
  if (name) return name === placementDecisionName(placement);
  // Other labels that the selector requires may have been added to the PlacementDecision by another client.
  const key = RAMEN_LABELS.placement;
  const value = labelSelector?.matchLabels?.[key];
  const matchExpressions = objectsInList(labelSelector?.matchExpressions).filter((each) => each.key === key);
  if (value === undefined && matchExpressions.length === 0) return false;
  const matchLabels = value === undefined ? {} : { [key]: value };
  const result = evaluateSelector({ matchLabels, matchExpressions }, { [key]: placement });
  return result.ok && result.matches;
}

/** The template of a top-level generator overrides that of the ApplicationSet. Argo CD ignores nested ones. */
function destinationOf({ metadata, spec }: ApplicationSet, generator: Generator): ApplicationDestination {
  const { template } = generator.clusterDecisionResource ?? generator.matrix ?? generator.merge ?? {};
  const namespace = template?.spec?.destination?.namespace || spec?.template?.spec?.destination?.namespace;
  const problem = (cause: string): string =>
    `ApplicationSet "${metadata.name}" ${cause}, so the namespace to protect is unknown; set a fixed namespace in spec.template.spec.destination.namespace`;
  if (/\bdestination\b[^]*\bnamespace\b/.test(spec?.templatePatch ?? ''))
    return { kind: 'ambiguous', message: problem('sets its destination namespace in spec.templatePatch') };
  if (!namespace) return { kind: 'unset', message: problem('has no destination namespace') };
  if (NAMESPACE.test(namespace)) return { kind: 'named', namespace, set: metadata.name };
  const what = String(namespace).includes('{{') ? 'a template' : 'not a valid name';
  return {
    kind: 'ambiguous',
    message: problem(`has the destination namespace "${namespace}", which is ${what}`),
  };
}
