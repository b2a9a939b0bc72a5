/** Turns a rejection by admission into sentences, and finds the inputs that they are about (O10.8). */
import type { ViewInput } from '../../../../api/core/view/model.js';
import { parseDroverDenial, parseWebhookCallFailure } from '../../../../kube/admission-error.js';
import { KubeError } from '../../../../kube/error.js';
import { toFieldKey } from '../../inputs.js';
import { HttpError } from '../http.js';

/** The inputs whose names differ from the field of the spec that they set. */
const INPUTS_BY_FIELD = new Map([
  ['approval', ['approvers']],
  ['skipActions', ['skipActions', 'keptActions']],
]);

/** Returns any other error as it is. */
export function explainRefusal(error: unknown, inputs: readonly ViewInput[]): unknown {
  if (!(error instanceof KubeError)) return error;
  const outage = parseWebhookCallFailure(error);
  if (outage !== undefined)
    return new HttpError(
      503,
      'BridgeUnavailable',
      `The bridge does not respond, so nothing was changed. Try again when it is back. ${outage}`,
    );
  const denial = parseDroverDenial(error);
  if (denial === undefined && error.code !== 422) return error;
  const located = (error.details?.causes ?? []).flatMap(({ field = '', message = '' }) => {
    const key = locateCause(field, message, inputs);
    return key === undefined ? [] : [[key, message] as const];
  });
  const fields =
    located.length > 0 && located.length === error.details?.causes?.length
      ? Object.fromEntries(located)
      : undefined;
  return new HttpError(error.code, error.reason, denial ?? error.message, fields);
}

/** A parameter can be declared in any workflow, so only the message names it. */
function locateCause(path: string, message: string, inputs: readonly ViewInput[]): string | undefined {
  for (const input of inputs) {
    const field =
      input.type === 'params'
        ? input.fields?.find(({ name }) =>
            // oxlint-disable-next-line decisions/messages -- a Status cause has no field for the name
            ['parameter', 'input'].some((noun) => message.includes(`${noun} "${name}"`)),
          )
        : undefined;
    if (field !== undefined) return toFieldKey({ name: input.name, field: field.name });
  }
  const [, field = ''] = /^spec\.(\w+)/.exec(path) ?? [];
  return inputs.find(({ name }) => (INPUTS_BY_FIELD.get(field) ?? [field]).includes(name))?.name;
}
