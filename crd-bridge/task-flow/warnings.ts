/** Calls the admission functions of a definition that read other objects (F1.9, F6.2). */
import { errorMessage } from '../../api/core/errors.js';
import type { AdmissionContext, Definition, Violation } from '../../api/task-flow/definition.js';
import { parseFlowSpec, violationToProblem } from '../../api/task-flow/read-spec.js';
import { allowedResponse, forbiddenResponse } from '../core/admission/review.js';
import type { ReviewedObject, ReviewResponse } from '../core/admission/review.js';
import type { FlowObject } from '../../api/task-flow/kind.js';
import type { Awaitable } from '../../api/task-flow/flow.js';
import { describeProblems } from '../../api/core/problem.js';
import { asWarning, relayWarning, type Warning } from '../../api/core/warning.js';

/** Well below the webhook's timeout, after which the API server would drop the whole response. */
const MAX_WARN_MS = 2000;

/** Creates read access to one namespace. */
export type ReaderFactory = (
  namespace: string,
  signal: AbortSignal,
) => Pick<AdmissionContext, 'get' | 'list'>;

interface Subject {
  object: ReviewedObject;
  namespace: string;
  isForeground?: boolean;
}

type Check = (c: AdmissionContext & { object: FlowObject }) => Awaitable<Violation[]>;

export const formatViolations = (found: readonly Violation[]): string[] =>
  found.map((one) => describeProblems([violationToProblem(one)]));

/** Returns the warnings about a valid object. Never rejects: a check that fails becomes a warning itself. */
export const collectWarnings = (
  definition: Definition,
  subject: Subject,
  createReader: ReaderFactory,
  warn: Check | undefined = definition.admission?.warn,
): Promise<Warning[]> =>
  runCheck(definition, subject, createReader, warn).then(
    (found) => formatViolations(found).map(relayWarning),
    (error: unknown) => [
      asWarning(
        'WarningsNotChecked',
        `the operator could not check this ${definition.kind.kind} for warnings: ${errorMessage(error)}`,
      ),
    ],
  );

/** A check that fails allows the request, because the worker repeats it. In the foreground, that would be too late. */
export async function reviewDeletion(
  definition: Definition,
  subject: Subject,
  createReader: ReaderFactory,
): Promise<ReviewResponse> {
  const { validateDelete, warnDelete = () => [] } = definition.admission ?? {};
  const warnings = collectWarnings(definition, subject, createReader, warnDelete);
  const request = subject.isForeground === true ? 'foreground' : 'object';
  const check: Check | undefined = validateDelete && ((c) => validateDelete({ ...c, request }));
  try {
    const refusals = (await runCheck(definition, subject, createReader, check)).map(violationToProblem);
    return refusals[0] === undefined
      ? allowedResponse(await warnings)
      : forbiddenResponse({ reason: refusals[0].reason, message: describeProblems(refusals) });
  } catch (error) {
    if (request === 'foreground')
      return forbiddenResponse({
        reason: 'NotChecked',
        message: `the operator could not check this foreground deletion: ${errorMessage(error)}; try again, or use --cascade=background`,
      });
    return allowedResponse([
      asWarning(
        'DeletionNotChecked',
        `the operator could not check this deletion yet: ${errorMessage(error)}`,
      ),
    ]);
  }
}

async function runCheck(
  definition: Definition,
  { object, namespace }: Subject,
  createReader: ReaderFactory,
  check: Check | undefined,
): Promise<Violation[]> {
  if (check === undefined) return [];
  const stop = new AbortController();
  const { signal } = stop;
  const timer = setTimeout(() => stop.abort(), MAX_WARN_MS);
  const timedOut = new Promise<never>((_, reject) =>
    signal.addEventListener('abort', () => reject(new Error(`no result within ${MAX_WARN_MS / 1000} s`))),
  );
  try {
    const { spec } = parseFlowSpec(definition, object);
    const { name } = object.metadata;
    const context = { ...createReader(namespace, signal), object: { ...object, spec }, name, spec, signal };
    return await Promise.race([check(context), timedOut]);
  } finally {
    clearTimeout(timer);
  }
}
