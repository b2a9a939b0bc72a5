import { blockOf } from '../actions/action-defaults.js';
import { findDescriptor } from '../actions/table.js';
import { isObject } from '../../core/json.js';
import { flattenManifests } from '../../core/documents/manifest.js';
import { findPlaceholders } from '../template/placeholders.js';
import type { Problem } from '../../core/problem.js';
import { renderDocuments, renderString, tryRender } from '../template/render.js';
import type { RenderScope } from '../template/render.js';
import type { Action, Scalar } from '../types.js';
import { error, formatFieldValue, warning } from '../../core/schemas/fields.js';
import { checkName } from './names.js';

/** The values available for rendering names before an execution exists. */
export interface NameScope {
  planName: string;
  params: Readonly<Record<string, Scalar>>;
}

type Form = 'label' | 'subdomain';

/** The longest suffix that the CLI and the API server add to an execution's name. */
const EXECUTION_SUFFIX = '-xxxxx';
/** Matches a manifest line with a placeholder in a name or namespace. Other manifests do not need to be rendered. */
const NAMES_OBJECT = /["']?(?:name|namespace)["']?\s*:[^\n]*(?:\{\{|\$\()/;

/**
 * Reports `InvalidName` for names that become too long or otherwise invalid once the plan's parameters are rendered.
 * The API server would otherwise reject the object in the middle of a run. This is an error if no execution can change
 * the name, and a warning otherwise. Names that use outputs cannot be checked before the run.
 */
export function checkRenderedNames(action: Action, names: NameScope, path: string): Problem[] {
  const descriptor = findDescriptor(action.type);
  const block = blockOf(action);
  if (descriptor === undefined || !isObject(block)) return [];
  const scope: RenderScope = {
    params: { ...names.params },
    planName: names.planName,
    executionName: `${names.planName}${EXECUTION_SUFFIX}`,
    operation: 'Execute',
    outputs: {},
  };
  const { field, names: named = {}, manifest } = descriptor;
  const problems = Object.entries(named).flatMap(([name, form]) => {
    const text = block[name];
    return typeof text === 'string' ? checkField(text, `${path}.${field}.${name}`, form, scope) : [];
  });
  const text = manifest === undefined ? undefined : block[manifest];
  return typeof text === 'string'
    ? [...problems, ...checkManifest(text, `${path}.${field}.${manifest}`, scope)]
    : problems;
}

function checkField(text: string, path: string, form: Form, scope: RenderScope): Problem[] {
  const { placeholders } = findPlaceholders(text);
  if (placeholders.length === 0) return [];
  // A value may not be known yet, and template errors are reported elsewhere.
  const name = tryRender(() => renderString(text, scope));
  if (name === undefined || checkName(name, path, form).length === 0) return [];
  return [invalidNameProblem(path, name, form, canChange(text))];
}

function checkManifest(manifest: string, path: string, scope: RenderScope): Problem[] {
  if (!NAMES_OBJECT.test(manifest)) return [];
  const documents = tryRender(() => flattenManifests(renderDocuments(manifest, scope))) ?? [];
  return documents.flatMap((document) => {
    const metadata = isObject(document) && isObject(document.metadata) ? document.metadata : {};
    const problems: Problem[] = [];
    // Allowed characters vary by kind, but no kind allows a longer name.
    if (typeof metadata.name === 'string' && metadata.name.length > 253) {
      problems.push(invalidNameProblem(path, metadata.name, 'subdomain', canChange(manifest)));
    }
    const { namespace } = metadata;
    if (typeof namespace === 'string' && checkName(namespace, path, 'label').length > 0) {
      problems.push(invalidNameProblem(path, namespace, 'label', canChange(manifest)));
    }
    return problems;
  });
}

function invalidNameProblem(path: string, name: string, form: Form, isChangeable: boolean): Problem {
  const max = form === 'label' ? 63 : 253;
  const what = form === 'label' ? 'namespace' : 'name';
  const fault =
    name.length > max
      ? `has ${name.length} characters; at most ${max} are allowed`
      : `may contain only lowercase letters, digits${form === 'label' ? '' : ', "."'} and "-"`;
  const message = `${what} becomes ${formatFieldValue(name)} with the parameters of this plan, which ${fault}; shorten or correct the values`;
  return isChangeable ? warning(path, 'InvalidName', message) : error(path, 'InvalidName', message);
}

/** Whether an execution can still change the name, through its own name or its parameters. */
function canChange(text: string): boolean {
  return findPlaceholders(text).placeholders.some(
    ({ reference }) =>
      reference.kind === 'param' || (reference.kind === 'builtIn' && reference.name === 'executionName'),
  );
}
