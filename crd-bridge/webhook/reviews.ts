import { ANNOTATIONS } from '../../api/core/group.js';
import { NO_TRACING } from '../../runtime/tracing/tracing.js';
import type { TraceContext, Tracing } from '../../runtime/tracing/tracing.js';
import { allowedResponse } from '../core/admission/review.js';
import type { JsonPatch, ReviewRequest, ReviewResponse, AdmissionRules } from '../core/admission/review.js';
import type { Controller } from '../core/controller.js';
import { WEBHOOK_PATHS } from './configuration.js';

/** Routes each request to the controller of its kind. Kinds that no controller reviews are allowed. */
export function createAdmissionRules(
  controllers: readonly Pick<Controller, 'cache' | 'review'>[],
  tracing: Pick<Tracing, 'current'> = NO_TRACING,
): AdmissionRules {
  const byKind = new Map(
    controllers.flatMap(({ cache, review }) =>
      review === undefined ? [] : [[cache.kind, review()] as const],
    ),
  );
  return (path, request) => {
    const review = byKind.get(request.kind);
    switch (path) {
      case WEBHOOK_PATHS.validate:
        return review?.validate(request) ?? allowedResponse();
      case WEBHOOK_PATHS.stamp: {
        const response = review?.stamp?.(request) ?? allowedResponse();
        const traceContext = tracing.current();
        return traceContext === undefined
          ? response
          : Promise.resolve(response).then((given) => withTrace(given, request, traceContext));
      }
      default:
        return undefined;
    }
  };
}

/** Stores the trace context on a new object, so that its later processing continues the same trace. */
function withTrace(
  response: ReviewResponse,
  { operation, object }: ReviewRequest,
  traceContext: TraceContext,
): ReviewResponse {
  if (operation !== 'CREATE' || object === undefined || !response.allowed) return response;
  const { patch = [] } = response;
  const hasAnnotations =
    object.metadata.annotations !== undefined || patch.some(({ path }) => path === ANNOTATIONS_PATH);
  const added: JsonPatch = [
    ...(hasAnnotations ? [] : [{ op: 'add' as const, path: ANNOTATIONS_PATH, value: {} }]),
    {
      op: 'add',
      path: `${ANNOTATIONS_PATH}/${ANNOTATIONS.traceparent.replaceAll('/', '~1')}`,
      value: traceContext.traceparent,
    },
  ];
  return { ...response, patch: [...patch, ...added] };
}

const ANNOTATIONS_PATH = '/metadata/annotations';
