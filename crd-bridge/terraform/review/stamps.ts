/** The annotations that admission writes on the Terraform kinds: the requester and the manual requests. */
import { IAC_ANNOTATIONS } from '../../../api/terraform/annotations.js';
import { subjectOf } from '../../core/access.js';
import { writeRequester } from '../../core/requester.js';
import { stampRequests } from '../../core/requests.js';
import { allowed, annotationPatch } from '../../core/review.js';
import type { ReviewedObject, ReviewRequest, ReviewResponse } from '../../core/review.js';
import { RUN_REQUESTS } from './run-requests.js';
import { WORKSPACE_REQUESTS } from '../kinds/workspace.js';
import { runStamps } from '../start/run-stamps.js';
import type { IacDeps } from '../types.js';
import type { IacAuthority } from './authority.js';
import { checkRunRequest, checkWorkspaceRequest } from './requests.js';

type Annotations = Record<string, string | undefined>;

/**
 * Records the requester and any manual requests. Values that the object supplies for these annotations are overwritten.
 */
export async function stampObject(
  deps: IacDeps,
  authority: IacAuthority,
  request: ReviewRequest,
): Promise<ReviewResponse> {
  const { object, kind, namespace } = request;
  if (object === undefined) return allowed();
  switch (kind) {
    case 'TerraformRun': {
      // Use the stored object, because the incoming one could falsely name the user as the requester.
      const run = request.oldObject ?? object;
      const asked = await stampRequests(request, object, {
        rules: RUN_REQUESTS,
        sealer: deps.sealer,
        check: (one, subject) => checkRunRequest(deps, authority, { run, namespace, asked: one, subject }),
      });
      if (asked.kind === 'refused') return asked.response;
      return {
        allowed: true,
        warnings: [],
        patch: annotationPatch(object, { ...asked.stamps, ...runStampsOf(deps, request, object) }),
      };
    }
    case 'Workspace': {
      const { name } = object.metadata;
      const asked = await stampRequests(request, object, {
        rules: WORKSPACE_REQUESTS,
        sealer: deps.sealer,
        check: (one, subject) => checkWorkspaceRequest(authority, { name, namespace, asked: one, subject }),
      });
      if (asked.kind === 'refused') return asked.response;
      return { allowed: true, warnings: [], patch: annotationPatch(object, asked.stamps) };
    }
    case 'RunTrigger':
      return { allowed: true, warnings: [], patch: annotationPatch(object, authorOf(request)) };
    default:
      return allowed();
  }
}

/** On create, records the requesting user. On update, preserves the recorded values. */
function runStampsOf(deps: IacDeps, request: ReviewRequest, object: ReviewedObject): Annotations {
  const before = request.oldObject?.metadata.annotations;
  const keys = [
    IAC_ANNOTATIONS.requestedBy,
    IAC_ANNOTATIONS.requester,
    IAC_ANNOTATIONS.admission,
    IAC_ANNOTATIONS.origin,
  ];
  if (request.operation !== 'CREATE') return Object.fromEntries(keys.map((key) => [key, before?.[key]]));
  const { namespace, user } = request;
  const requester = {
    [IAC_ANNOTATIONS.requestedBy]: user,
    [IAC_ANNOTATIONS.requester]: writeRequester(subjectOf(request)),
  };
  const stamp = runStamps(deps.sealer).write(object, { namespace, requester, now: deps.now() });
  return { ...requester, [IAC_ANNOTATIONS.admission]: stamp, [IAC_ANNOTATIONS.origin]: undefined };
}

/** Records who last changed a trigger, because their permissions are also checked when it fires (T12.1). */
function authorOf(request: ReviewRequest): Annotations {
  const { object, oldObject, user } = request;
  const before = oldObject?.metadata.annotations;
  const isSame =
    request.operation !== 'CREATE' && oldObject?.metadata.generation === object?.metadata.generation;
  return isSame
    ? {
        [IAC_ANNOTATIONS.requestedBy]: before?.[IAC_ANNOTATIONS.requestedBy],
        [IAC_ANNOTATIONS.requester]: before?.[IAC_ANNOTATIONS.requester],
      }
    : {
        [IAC_ANNOTATIONS.requestedBy]: user,
        [IAC_ANNOTATIONS.requester]: writeRequester(subjectOf(request)),
      };
}
