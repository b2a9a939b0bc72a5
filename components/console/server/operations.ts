/** The only writes of the console: operations that the object's current view offers (O10.10). */
import { FIELD_MANAGER } from '../../../api/core/group.js';
import { isObject } from '../../../api/core/json.js';
import { sameJson } from '../../../api/core/documents/json-diff.js';
import type { ViewWrite } from '../../../api/core/view/model.js';
import { isAlreadyExists, KubeError } from '../../../kube/error.js';
import type { KubeObject } from '../../../kube/object.js';
import type { RawRequest } from '../../../kube/transport.js';
import { findInvalidInput } from '../inputs.js';
import type { OperationRequest, OperationResult } from '../protocol.js';
import { loadView } from './cluster/view.js';
import type { UserContext } from './context.js';
import { HttpError, notFound, readJsonBody, type Exchange } from './http.js';
import { findWriteWarning } from './warnings.js';

const MAX_NAME_LENGTH = 63;

export async function performOperation(user: UserContext, exchange: Exchange): Promise<OperationResult> {
  const request = parseOperationRequest(await readJsonBody(exchange));
  const { uid, name } = request.object;
  const path = `${(await user.kinds.locate(user.api, request.object)).collection}/${name}`;
  const object = await user.api.json<KubeObject>({ method: 'GET', path });
  const write = await resolveWrite(user, object, request);
  if (write.kind === 'object')
    return createObject(user, write, request, await findWriteWarning(user, object, write));
  const body = { metadata: { uid, annotations: write.annotations } };
  await sendOnce(user, { method: 'PATCH', path, contentType: 'application/merge-patch+json', body });
  return {};
}

function parseOperationRequest(body: Record<string, unknown>): OperationRequest {
  const { object, operation, inputs, nameSuffix } = body;
  const isText = (value: unknown): value is string => typeof value === 'string' && value !== '';
  const isValid =
    isObject(object) &&
    [object.group, object.plural, object.name, object.uid].every(isText) &&
    (object.namespace === undefined || isText(object.namespace)) &&
    isObject(operation) &&
    isObject(inputs) &&
    isText(nameSuffix) &&
    /^[a-z0-9]{5,8}$/.test(nameSuffix);
  if (isValid) return body as unknown as OperationRequest;
  throw new HttpError(
    400,
    'BadRequest',
    'The request needs object, operation, inputs and nameSuffix. Reload the page.',
  );
}

/** The browser only selects an operation. What is written comes from the view of the object as it is now. */
async function resolveWrite(
  user: UserContext,
  object: KubeObject,
  request: OperationRequest,
): Promise<ViewWrite> {
  const { operation: seen, inputs } = request;
  const { operations } = await loadView(user, object);
  const offered = operations.find(({ id, step }) => id === seen.id && step === seen.step);
  // The write holds what the user decided on, such as the digest of a Terraform plan or the round of a failure.
  if (
    object.metadata.uid !== request.object.uid ||
    offered === undefined ||
    !sameJson(offered.write, seen.write)
  ) {
    const message =
      'The object has changed, so nothing was sent. Close this dialog and review its current state.';
    throw new HttpError(409, 'NoLongerOffered', message);
  }
  const invalid = findInvalidInput(offered.inputs, inputs);
  if (invalid !== undefined)
    throw new HttpError(400, 'InvalidInput', `The input "${invalid.name}" must be ${invalid.expected}.`);
  return offered.addInputs?.(inputs) ?? offered.write;
}

async function createObject(
  user: UserContext,
  { object, namePrefix }: Extract<ViewWrite, { kind: 'object' }>,
  { object: { namespace }, nameSuffix, acceptedWarning }: OperationRequest,
  ownWarning: string | undefined,
): Promise<OperationResult> {
  const kind = (await user.kinds.list(user.api)).find(
    (each) => each.kind === object.kind && `${each.group}/${each.version}` === object.apiVersion,
  );
  if (kind === undefined) throw notFound(`The cluster does not serve ${object.kind}. Install its CRD.`);
  const prefix = namePrefix.slice(0, MAX_NAME_LENGTH - nameSuffix.length - 1).replace(/[-.]+$/, '');
  const created = { group: kind.group, plural: kind.plural, namespace, name: `${prefix}-${nameSuffix}` };
  const { collection: path } = await user.kinds.locate(user.api, created);
  const { metadata } = object as { metadata?: object };
  const request: RawRequest = {
    method: 'POST',
    path,
    body: { ...object, metadata: { ...metadata, name: created.name, namespace } },
  };
  try {
    const warnings = ownWarning === undefined ? [] : [ownWarning];
    await user.api.json({ ...request, query: { dryRun: 'All' }, onWarning: (text) => warnings.push(text) });
    if (warnings.length > 0 && warnings.join('\n') !== acceptedWarning)
      throw new HttpError(409, 'WarningNotAccepted', warnings.join('\n'));
    await sendOnce(user, request);
  } catch (error) {
    if (!isAlreadyExists(error)) throw error;
    throw new HttpError(
      409,
      'AlreadyCreated',
      `"${created.name}" exists already, so nothing was created. Open it from its list.`,
    );
  }
  return { created };
}

async function sendOnce({ api }: UserContext, request: RawRequest): Promise<void> {
  try {
    await api.json({
      ...request,
      query: { fieldManager: FIELD_MANAGER, fieldValidation: 'Strict' },
      once: true,
    });
  } catch (error) {
    if (!(error instanceof KubeError) || (error.code !== 0 && error.code !== 504)) throw error;
    const advice = 'Check the page before you try again.';
    throw new HttpError(
      502,
      'OutcomeUnknown',
      `It is not known whether the request took effect. ${advice} ${error.message}`,
    );
  }
}
