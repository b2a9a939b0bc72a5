/** The only writes of the console: operations that the object's current view offers (O10.10). */
import { withoutAges } from '../../../../api/plan/steering/kept-results.js';
import type { ViewWrite } from '../../../../api/core/view/model.js';
import { splitOutline } from '../../../../api/plan/continuation.js';
import { isAlreadyExists } from '../../../../kube/error.js';
import type { CheckResult, OperationResult } from '../../protocol.js';
import type { UserContext } from '../context.js';
import { HttpError, type Exchange } from '../http.js';
import { explainRefusal } from './refusal.js';
import { resolveOperation, type ResolvedOperation } from './resolve.js';
import { buildAnnotationPatch, prepareCreation, sendOnce, type Creation } from './send.js';

export async function performOperation(user: UserContext, exchange: Exchange): Promise<OperationResult> {
  const resolved = await resolveOperation(user, exchange);
  const { request, path, offered, write } = resolved;
  if (write.kind === 'annotations') {
    const patch = buildAnnotationPatch(path, { uid: request.object.uid, annotations: write.annotations });
    await sendOnce(user, patch).catch((error: unknown) => {
      throw explainRefusal(error, offered.inputs);
    });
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

/** Calls `proceed` if a dry run accepts the object. */
async function withCreation<T>(
  user: UserContext,
  { request, offered }: ResolvedOperation,
  write: Extract<ViewWrite, { kind: 'object' }>,
  proceed: (creation: Creation & { warnings: string[] }) => T | Promise<T>,
): Promise<T> {
  const { created, post } = await prepareCreation(user, write, {
    ...request.object,
    nameSuffix: request.nameSuffix,
  });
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
