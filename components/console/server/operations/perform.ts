/** The only writes of the console: operations that the object's current view offers (O10.10). */
import { withoutAges } from '../../../../api/plan/steering/kept-results.js';
import type { ObjectAddress } from '../../../../api/core/console-path.js';
import { FIELD_MANAGER } from '../../../../api/core/group.js';
import type { ViewWrite } from '../../../../api/core/view/model.js';
import { splitOutline } from '../../../../api/plan/continuation.js';
import { isAlreadyExists, KubeError } from '../../../../kube/error.js';
import type { RawRequest } from '../../../../kube/transport.js';
import type { CheckResult, OperationResult } from '../../protocol.js';
import type { UserContext } from '../context.js';
import { HttpError, notFound, type Exchange } from '../http.js';
import { explainRefusal } from './refusal.js';
import { resolveOperation, type ResolvedOperation } from './resolve.js';

const MAX_NAME_LENGTH = 63;

export async function performOperation(user: UserContext, exchange: Exchange): Promise<OperationResult> {
  const resolved = await resolveOperation(user, exchange);
  const { request, path, offered, write } = resolved;
  if (write.kind === 'annotations') {
    const body = { metadata: { uid: request.object.uid, annotations: write.annotations } };
    await sendOnce(user, { method: 'PATCH', path, contentType: 'application/merge-patch+json', body }).catch(
      (error: unknown) => {
        throw explainRefusal(error, offered.inputs);
      },
    );
    return {};
  }
  return withCreation(user, resolved, write, async ({ created, post, warnings }) => {
    // A preview changes nothing, and the dialog shows the same warnings for the operation itself.
    const isAccepted = withoutAges(warnings.join('\n')) === withoutAges(request.acceptedWarning ?? '');
    if (request.isPreview !== true && warnings.length > 0 && !isAccepted)
      throw new HttpError(409, 'WarningNotAccepted', warnings.join('\n'));
    await sendOnce(user, post);
    return { created };
  });
}

/** Asks admission by dry run, so that the dialog can show its errors and warnings before the last click (O10.8). */
export async function checkOperation(user: UserContext, exchange: Exchange): Promise<CheckResult> {
  const resolved = await resolveOperation(user, exchange, { isCheck: true });
  if (resolved.write.kind !== 'object') return { warnings: [], outline: [] };
  return withCreation(user, resolved, resolved.write, ({ warnings }) => ({
    ...splitOutline(warnings),
    acceptance: warnings.join('\n') || undefined,
  }));
}

interface Creation {
  created: ObjectAddress;
  post: RawRequest;
  warnings: string[];
}

/** Calls `proceed` if a dry run accepts the object. */
async function withCreation<T>(
  user: UserContext,
  { request, offered }: ResolvedOperation,
  write: Extract<ViewWrite, { kind: 'object' }>,
  proceed: (creation: Creation) => T | Promise<T>,
): Promise<T> {
  const { object, namePrefix } = write;
  const {
    nameSuffix,
    object: { namespace },
  } = request;
  const kind = (await user.kinds.list(user.api)).find(
    (each) => each.kind === object.kind && `${each.group}/${each.version}` === object.apiVersion,
  );
  if (kind === undefined) throw notFound(`The cluster does not serve ${object.kind}. Install its CRD.`);
  const prefix = namePrefix.slice(0, MAX_NAME_LENGTH - nameSuffix.length - 1).replace(/[-.]+$/, '');
  const created = { group: kind.group, plural: kind.plural, namespace, name: `${prefix}-${nameSuffix}` };
  const { collection: path } = await user.kinds.locate(user.api, created);
  const body = { ...object, metadata: { ...object.metadata, name: created.name, namespace } };
  const post: RawRequest = { method: 'POST', path, body };
  const warnings: string[] = [];
  try {
    await user.api.json({ ...post, query: { dryRun: 'All' }, onWarning: (text) => warnings.push(text) });
    return await proceed({ created, post, warnings });
  } catch (error) {
    if (!isAlreadyExists(error)) throw explainRefusal(error, offered.inputs);
    throw new HttpError(
      409,
      'AlreadyCreated',
      `"${created.name}" exists already, so nothing was created. Open it from its list.`,
    );
  }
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
