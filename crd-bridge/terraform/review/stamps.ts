/** The annotations that admission writes on the Terraform kinds: the requester and the manual requests. */
import { IAC_ANNOTATIONS } from '../../../api/terraform/annotations.js';
import { subjectOf } from '../../core/admission/access.js';
import { writeRequester } from '../../core/admission/requester.js';
import { stampRequests } from '../../core/admission/requests.js';
import { allowedResponse, annotationPatch } from '../../core/admission/review.js';
import type { ReviewedObject, ReviewRequest, ReviewResponse } from '../../core/admission/review.js';
import { RUN_REQUESTS } from './run-requests.js';
import { WORKSPACE_REQUESTS } from '../kinds/workspace.js';
import { createRunStamps } from '../start/run-stamps.js';
import type { IacDeps } from '../types.js';
import type { IacAuthorizer } from './authority.js';
import { checkRunRequest, checkWorkspaceRequest } from './requests.js';

type Annotations = Record<string, string | undefined>;

/**
 * Records the requester and any manual requests. Values that the object supplies for these annotations are overwritten.
 */
export async function stampTerraformObject(
  deps: IacDeps,
  authority: IacAuthorizer,
  request: ReviewRequest,
): Promise<ReviewResponse> {
  const { object, kind, namespace } = request;
  if (object === undefined) return allowedResponse();
  switch (kind) {
    case 'TerraformRun': {
      // Use the stored object, because the incoming one could falsely name the user as the requester.
      const run = request.oldObject ?? object;
      const stamped = await stampRequests(request, object, {
        rules: RUN_REQUESTS,
        sealer: deps.sealer,
        check: (pending, subject) =>
          checkRunRequest(deps, authority, { run, namespace, asked: pending, subject }),
      });
      if (stamped.kind === 'refused') return stamped.response;
      return {
        allowed: true,
        warnings: [],
        patch: annotationPatch(object, { ...stamped.stamps, ...buildRunStamps(deps, request, object) }),
      };
    }
    case 'Workspace': {
      const { name } = object.metadata;
      const stamped = await stampRequests(request, object, {
        rules: WORKSPACE_REQUESTS,
        sealer: deps.sealer,
        check: (pending, subject) =>
          checkWorkspaceRequest(authority, { name, namespace, asked: pending, subject }),
      });
      if (stamped.kind === 'refused') return stamped.response;
      return { allowed: true, warnings: [], patch: annotationPatch(object, stamped.stamps) };
    }
    case 'RunTrigger':
      return { allowed: true, warnings: [], patch: annotationPatch(object, buildAuthorAnnotations(request)) };
    default:
      return allowedResponse();
  }
}

/** On create, records the requesting user. On update, preserves the recorded values. */
function buildRunStamps(deps: IacDeps, request: ReviewRequest, object: ReviewedObject): Annotations {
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
  const stamp = createRunStamps(deps.sealer).write(object, { namespace, requester, now: deps.now() });
  return { ...requester, [IAC_ANNOTATIONS.admission]: stamp, [IAC_ANNOTATIONS.origin]: undefined };
}

/** Records who last changed a trigger, because their permissions are also checked when it fires (T12.1). */
function buildAuthorAnnotations(request: ReviewRequest): Annotations {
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
