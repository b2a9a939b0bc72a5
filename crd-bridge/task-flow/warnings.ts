/** Calls the `warn` function of a definition during admission (F1.9). */
import { errorMessage } from '../../api/core/errors.js';
import type { AdmissionContext, Definition } from '../../api/task-flow/definition.js';
import { parseFlowSpec, violationToProblem } from '../../api/task-flow/read-spec.js';
import { warningsOf } from '../core/admission/review.js';
import type { ReviewedObject } from '../core/admission/review.js';

/** Well below the webhook's timeout, after which the API server would drop the whole response. */
const MAX_WARN_MS = 2000;

/** Creates read access to one namespace. */
export type ReaderFactory = (
  namespace: string,
  signal: AbortSignal,
) => Pick<AdmissionContext, 'get' | 'list'>;

/** Returns the warnings about a valid object. Never rejects: a check that fails becomes a warning itself. */
export async function collectWarnings(
  definition: Definition,
  { object, namespace }: { object: ReviewedObject; namespace: string },
  createReader: ReaderFactory,
): Promise<string[]> {
  const warn = definition.admission?.warn;
  if (warn === undefined) return [];
  const stop = new AbortController();
  const { signal } = stop;
  const timer = setTimeout(() => stop.abort(), MAX_WARN_MS);
  const timedOut = new Promise<never>((_, reject) =>
    signal.addEventListener('abort', () => reject(new Error(`no result within ${MAX_WARN_MS / 1000} s`))),
  );
  try {
    const { spec } = parseFlowSpec(definition, object);
    const context = { ...createReader(namespace, signal), name: object.metadata.name, spec, signal };
    const found = await Promise.race([warn(context), timedOut]);
    return warningsOf(found.map((one) => ({ ...violationToProblem(one), severity: 'warning' })));
  } catch (error) {
    return [`the operator could not check this ${definition.kind.kind} for warnings: ${errorMessage(error)}`];
  } finally {
    clearTimeout(timer);
  }
}
