/**
 * Tells the hosts that a plan's author has fixed from those that a request has given (S8.12). A host is fixed if the
 * action would also have it with the values of the plan alone.
 */
import { rollbackOf } from '../actions/action-defaults.js';
import { listDeclaredOutputs } from '../actions/result-expressions.js';
import { withDrillParams } from '../drill/fenced.js';
import { STAND_IN } from '../forecast/planned-steps.js';
import { findStageOutput, outlineSnapshot } from '../snapshot/passed-sources.js';
import { parameterLevelsOf, workflowSpecOf } from '../snapshot/references.js';
import type { Snapshot } from '../snapshot/snapshot-types.js';
import { parametersAt } from '../snapshot/snapshot.js';
import { resolveForEachItems } from '../template/for-each.js';
import { mergeParameters } from '../template/parameters.js';
import { findPlaceholders, type Placeholder } from '../template/placeholders.js';
import { RenderError, renderString, type RenderScope } from '../template/render.js';
import type { Action, HTTPAction, Parameter, ParamOverride, Scalar } from '../types.js';
import {
  addressOf,
  hasVariableOrigin,
  listCredentialRoutes,
  sendsCredentialsToVariableHost,
  type Address,
} from './credential-routes.js';

/** A use of a workflow in a run. */
export interface WorkflowUse {
  snapshot: Snapshot;
  at: { stage: number; workflow: number };
  /** The parameters that retries and continuations have changed. */
  overrides?: readonly ParamOverride[] | undefined;
}

/** A credential, and the given host that would receive it. */
export interface GivenHost {
  /** Absent for a secret output and for a cloud identity. */
  secret: string | undefined;
  host: string;
}

type Values = Record<string, Scalar>;
type ValueReader = (placeholder: Placeholder) => string;

/**
 * Records which parameters come from a request. A snapshot in which they cannot redirect a credential stays as it is.
 *
 * @param fixed the names for which the author of an outer plan has fixed the value
 */
export function markGivenParams(
  snapshot: Snapshot,
  params: readonly Parameter[] = [],
  fixed: readonly string[] = [],
): Snapshot {
  const given = params.map(({ name }) => name).filter((name) => !fixed.includes(name));
  const actions =
    given.length === 0 ? [] : Object.values(snapshot.workflows).flatMap(({ spec }) => spec.actions);
  const passesResponses =
    actions.some(({ http }) => http !== undefined) && JSON.stringify(actions).includes('outputs');
  const mayRedirect = (action: Action | undefined): boolean =>
    action !== undefined &&
    (action.plan?.params !== undefined ||
      sendsCredentialsToVariableHost(action) ||
      (passesResponses && action.http !== undefined && hasVariableOrigin(addressOf(action.http, ''))));
  return actions.some((action) => mayRedirect(action) || mayRedirect(rollbackOf(action)))
    ? { ...snapshot, givenParams: [...new Set([...(snapshot.givenParams ?? []), ...given])] }
    : snapshot;
}

/** A host that is not known yet is left out. */
export function listGivenHosts(use: WorkflowUse, action: Action, scope: RenderScope): GivenHost[] {
  if (!hasGivenValues(use)) return [];
  return listCredentialRoutes(action, use.snapshot.plan.namespace).flatMap(({ secret, address }) => {
    const origin = renderOrigin(address, readFrom(scope));
    const isUnknown = scope.outputStandIn !== undefined && origin.includes(scope.outputStandIn);
    if (isUnknown || (address.isUrl && !URL.canParse(origin)) || isOriginFixed(use, address, scope))
      return [];
    const host = address.isUrl ? new URL(origin).hostname : origin;
    return { secret: secret && substitute(secret, readFrom(scope)), host };
  });
}

/** Whether a request has chosen the host of an HTTP action. */
export function hasGivenHost(use: WorkflowUse, http: HTTPAction, scope: RenderScope): boolean {
  return hasGivenValues(use) && !isOriginFixed(use, addressOf(http, use.snapshot.plan.namespace), scope);
}

/** The scheme, host and port of a request. Empty if a Secret has its URL. */
export const renderRequestOrigin = (http: HTTPAction, namespace: string, scope: RenderScope): string =>
  renderOrigin(addressOf(http, namespace), readFrom(scope));

/** Names the parameters of a nested plan whose values the author has fixed. For a URL, its origin is enough. */
export function listFixedNestedParams(use: WorkflowUse, { plan }: Action, scope: RenderScope): string[] {
  const isFixed = (text: string): boolean => {
    const value = substitute(text, readFrom(scope));
    // With a comma, the value may be the list of a forEach.
    return /^https?:\/\/[^,]*$/.test(value)
      ? isOriginFixed(use, { text, isUrl: true }, scope)
      : listFixedReaders(use, scope, []).some((read) => substitute(text, read) === value);
  };
  return (plan?.params ?? [])
    .filter(({ value }) => !hasGivenValues(use) || isFixed(String(value)))
    .map(({ name }) => name);
}

const hasGivenValues = ({ snapshot, overrides = [] }: WorkflowUse): boolean =>
  snapshot.givenParams !== undefined || overrides.length > 0;

/** @param path the actions whose outputs are being followed */
function isOriginFixed(
  use: WorkflowUse,
  address: Address,
  scope: RenderScope,
  path: readonly Action[] = [],
): boolean {
  const origin = renderOrigin(address, readFrom(scope));
  return listFixedReaders(use, scope, path).some((read) => renderOrigin(address, read) === origin);
}

/** Each reader renders placeholders as they would be without the request. What only the request supplies is empty. */
function listFixedReaders(use: WorkflowUse, scope: RenderScope, path: readonly Action[]): ValueReader[] {
  const { snapshot, at } = use;
  const { passed } = parametersAt(snapshot, at);
  const changed = mergeOverrides(use);
  const isReportedByFixedHost = ({ reference }: Placeholder): boolean => {
    if (reference.kind === 'output') {
      const source = listActions(use).find(({ name }) => name === reference.action);
      return !readsGivenValue(use, source, reference.path[1]) && isSourceFixed(use, source, scope, path);
    }
    const from = Object.hasOwn(changed, reference.name) ? undefined : passed.get(reference.name)?.from;
    const source = from && findStageOutput(outlineSnapshot(snapshot), from);
    if (source?.kind !== 'found') return false;
    const earlier = { snapshot, at: source.at };
    return (
      !readsGivenValue(earlier, source.action, from?.name) &&
      isSourceFixed(earlier, source.action, scope, path)
    );
  };
  return listFixedValues(use).map(
    (params): ValueReader =>
      (placeholder) =>
        readFrom(
          isReportedByFixedHost(placeholder) ? scope : { ...scope, params, outputs: {}, outputStandIn: '' },
        )(placeholder),
  );
}

/** A parameter that is an index or is compared only selects among what the source has reported. */
const SELECTION = /\[\s*params\.\w+\s*\]|[=!]=\s*params\.\w+|params\.\w+\s*[=!]=/g;

/** The expression of an output can copy a parameter into an address. */
function readsGivenValue(use: WorkflowUse, source: Action | undefined, output: string | undefined): boolean {
  const given = [...(use.snapshot.givenParams ?? []), ...Object.keys(mergeOverrides(use))];
  const declared = source && listDeclaredOutputs(source).find(({ name }) => name === output);
  if (declared === undefined) return false;
  const reads = declared.expression.text.replaceAll(SELECTION, '').matchAll(/\bparams\b(?:\.(\w+))?/g);
  return [...reads].some(([, name]) => name === undefined || given.includes(name));
}

/** A given host could report any address in its response. */
function isSourceFixed(
  use: WorkflowUse,
  source: Action | undefined,
  scope: RenderScope,
  path: readonly Action[],
): boolean {
  if (source?.http === undefined || path.includes(source)) return true;
  const { values, passed } = parametersAt(use.snapshot, use.at);
  const params = { ...values, ...mergeOverrides(use) };
  const own = { ...scope, params, passed: Object.fromEntries(passed), outputStandIn: STAND_IN };
  return isOriginFixed(use, addressOf(source.http, use.snapshot.plan.namespace), own, [...path, source]);
}

const mergeOverrides = ({ overrides = [] }: WorkflowUse): Values =>
  Object.assign({}, ...overrides.map(({ params }) => params)) as Values;

function listActions({ snapshot, at }: WorkflowUse): readonly Action[] {
  const reference = snapshot.plan.spec.stages[at.stage]?.workflows[at.workflow];
  return (reference && workflowSpecOf(snapshot, reference)?.actions) ?? [];
}

/** A request may choose any value that the author has written at some level, and any item of the author's list. */
function listFixedValues({ snapshot, at }: WorkflowUse): Values[] {
  const { params, givenParams = [], plan, runMode } = snapshot;
  const reference = plan.spec.stages[at.stage]?.workflows[at.workflow];
  if (reference === undefined) return [];
  const own = params.filter(({ name }) => !givenParams.includes(name));
  const execution = withDrillParams(own, runMode === 'Drill' ? plan.spec.drill : undefined);
  const levels = { ...parameterLevelsOf(snapshot, reference), execution };
  const { workflow, item } = levels;
  const { forEach } = reference;
  const found = forEach?.itemsFrom === undefined ? undefined : resolveForEachItems(forEach, levels, '');
  const isItemFixed =
    found === undefined || (found.kind === 'known' && found.items.includes(item?.value ?? ''));
  return [levels, { ...levels, execution: [] }, { workflow, plan: levels.plan ?? [] }, { workflow }].map(
    (some) =>
      mergeParameters(
        { ...some, ...(item && { item: isItemFixed ? item : { name: item.name } }) },
        { at: 'plan' },
      ).values,
  );
}

const readFrom =
  (scope: RenderScope): ValueReader =>
  ({ text }) => {
    try {
      return renderString(text, scope);
    } catch (error) {
      if (error instanceof RenderError) return '';
      throw error;
    }
  };

const substitute = (text: string, read: ValueReader): string =>
  findPlaceholders(text).placeholders.reduceRight(
    (filled, placeholder) =>
      filled.slice(0, placeholder.start) + read(placeholder) + filled.slice(placeholder.end),
    text,
  );

/** An incomplete URL is returned up to its path, so that it can still be compared. */
function renderOrigin({ text, isUrl }: Address, read: ValueReader): string {
  if (!isUrl)
    return substitute(text, (placeholder) => read(placeholder).trim())
      .trim()
      .toLowerCase();
  const [start = ''] = /^(?:[^/?#]*:\/\/)?[^/?#]*/.exec(substitute(text, read)) ?? [];
  return /^https?:/i.test(start) && URL.canParse(start) ? new URL(start).origin : start;
}
