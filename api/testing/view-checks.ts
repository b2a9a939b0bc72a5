/** Reads the operations of a view in the terms of a test. */
import type { ViewInputs, ViewModel, ViewOperation } from '../core/view/model.js';

export const operationIds = ({ operations }: ViewModel): string[] => operations.map(({ id }) => id);

export function operationOf({ operations }: ViewModel, id: string): ViewOperation {
  const operation = operations.find((one) => one.id === id);
  if (operation === undefined) throw new Error(`the view has no operation ${id}`);
  return operation;
}

/** For example `steer|drill drplans/shop`. */
export const permissionsOf = (view: ViewModel, id: string): string[] =>
  operationOf(view, id).permissions.map(
    ({ verbs, resource, name }) => `${verbs.join('|')} ${resource}${name === undefined ? '' : `/${name}`}`,
  );

/** The annotations that an operation sets, or the spec of the object that it creates. */
export function writtenBy(view: ViewModel, id: string, inputs: ViewInputs = {}): object {
  const { write, addInputs } = operationOf(view, id);
  const written = addInputs?.(inputs) ?? write;
  return written.kind === 'annotations' ? written.annotations : written.object.spec;
}

/** The value of the one annotation that an operation sets. */
export const annotationValueOf = (view: ViewModel, id: string, inputs: ViewInputs = {}): string =>
  String(Object.values(writtenBy(view, id, inputs))[0]);

export const phasesOf = ({ steps }: ViewModel): Record<string, string> =>
  Object.fromEntries(steps.map(({ id, phase }) => [id, phase]));

export const cellsOf = ({ tables }: ViewModel, id: string): string[][] | undefined =>
  tables?.find((table) => table.id === id)?.rows.map(({ cells }) => cells);
