/** The browser only selects an operation. What is written comes from the view of the object as it is now (O10.10). */
import { sameJson } from '../../../../api/core/documents/json-diff.js';
import { isObject } from '../../../../api/core/json.js';
import type { ViewOperation, ViewWrite } from '../../../../api/core/view/model.js';
import type { KubeObject } from '../../../../kube/object.js';
import { isConsent, listInvalidInputs, toFieldKey } from '../../inputs.js';
import type { OperationRequest } from '../../protocol.js';
import { loadView } from '../cluster/view.js';
import type { UserContext } from '../context.js';
import { HttpError, readJsonBody, type Exchange } from '../http.js';
import { isNameSuffix } from './send.js';

export interface ResolvedOperation {
  request: OperationRequest;
  object: KubeObject;
  /** The API path of the object. */
  path: string;
  offered: ViewOperation;
  write: ViewWrite;
}

/** Admission requires a reason for some operations, which the user may not have typed yet. */
const REASON_OF_A_CHECK = 'check before the start';

export async function resolveOperation(
  user: UserContext,
  exchange: Exchange,
  { isCheck = false } = {},
): Promise<ResolvedOperation> {
  const request = parseOperationRequest(await readJsonBody(exchange));
  const path = `${(await user.kinds.locate(user.api, request.object)).collection}/${request.object.name}`;
  const object = await user.api.json<KubeObject>({ method: 'GET', path });
  const { operations, steps } = await loadView(user, object);
  const { operation: seen, isPreview = false } = request;
  const offered = operations.find(({ id, step }) => id === seen.id && step === seen.step);
  // The write holds what the user decided on, such as the digest of a Terraform plan or the round of a failure.
  if (
    object.metadata.uid !== request.object.uid ||
    offered === undefined ||
    !sameJson(offered.write, seen.write) ||
    (seen.version !== undefined && seen.version !== offered.version) ||
    (isPreview && offered.preview === undefined)
  ) {
    const message =
      'The object has changed, so nothing was sent. Close this dialog and review its current state.';
    throw new HttpError(409, 'NoLongerOffered', message);
  }
  const isTrial = isCheck || isPreview;
  const wanted = offered.inputs.map((input) =>
    isTrial && isConsent(input) ? { ...input, isRequired: false } : input,
  );
  const invalid = listInvalidInputs(wanted, request.inputs, steps);
  const [first] = invalid;
  if (first !== undefined) {
    const fields = Object.fromEntries(invalid.map((one) => [toFieldKey(one), `It must be ${one.expected}.`]));
    throw new HttpError(
      400,
      'InvalidInput',
      `The input "${toFieldKey(first)}" must be ${first.expected}.`,
      fields,
    );
  }
  const inputs = isTrial ? { reason: REASON_OF_A_CHECK, ...request.inputs } : request.inputs;
  const write = (isPreview ? offered.preview : offered.addInputs)?.(inputs) ?? offered.write;
  return { request, object, path, offered, write };
}

function parseOperationRequest(body: Record<string, unknown>): OperationRequest {
  const { object, operation, inputs, nameSuffix, isPreview = false } = body;
  const isText = (value: unknown): value is string => typeof value === 'string' && value !== '';
  const isValid =
    isObject(object) &&
    [object.group, object.plural, object.name, object.uid].every(isText) &&
    (object.namespace === undefined || isText(object.namespace)) &&
    isObject(operation) &&
    isObject(inputs) &&
    typeof isPreview === 'boolean' &&
    isNameSuffix(nameSuffix);
  if (isValid) return body as unknown as OperationRequest;
  throw new HttpError(
    400,
    'BadRequest',
    'The request needs object, operation, inputs and nameSuffix. Reload the page.',
  );
}
