import { isObject } from '../../../../api/core/json.js';
import type { Refusal } from '../../../../api/core/refusal.js';
import { evaluateOverride, needsOverrideTarget } from '../../../../api/plan/actions/override-effect.js';
import type { OverrideFault, OverrideObject } from '../../../../api/plan/actions/override-effect.js';
import { KubeError } from '../../../../kube/error.js';
import { readOverrideSources } from './override-sources.js';
import type { Attempt } from '../../attempt/handler.js';

/** Either a reason not to write the object, or warnings to report. */
export type OverrideEffect = { ok: true; notes: string[] } | ({ ok: false } & Refusal);

/**
 * Validates overrides against their feed's Manifest, after applying the overrides that precede them, and against other
 * overrides of the same kind and priority.
 */
export async function validateOverrideEffect(
  object: OverrideObject,
  { kube, signal }: Pick<Attempt, 'kube' | 'signal'>,
): Promise<OverrideEffect> {
  const { kind, namespace, spec } = object;
  const feed = isObject(spec.feed) ? spec.feed : undefined;
  if (feed === undefined || feed.kind === 'HelmChart') return { ok: true, notes: [] };
  try {
    const query = { kind, namespace, feed, target: needsOverrideTarget(spec) };
    const sources = await readOverrideSources(kube, query, { signal });
    const { notes, fault, doubts } = evaluateOverride(object, sources);
    const where = sources.target?.name ?? '';
    if (fault !== undefined) {
      const message = `${describeFault(fault)}; checked against ${where}: correct the path, or use op add`;
      return { ok: false, reason: 'InvalidOverride', message };
    }
    return {
      ok: true,
      notes: [...notes, ...doubts.map((doubt) => `${describeFault(doubt)} ${where}: use op add to be safe`)],
    };
  } catch (error) {
    if (signal.aborted || !(error instanceof KubeError)) throw error;
    // An account may be allowed to write Localizations without being allowed to read these objects.
    return {
      ok: true,
      notes: [`could not check whether its overrides have an effect: ${error.message}`],
    };
  }
}

const describeFault = ({ override, name, operation, message }: OverrideFault): string =>
  `overrides[${override}]${name === '' ? '' : ` "${name}"`}: operation ${operation + 1} ${message}`;
