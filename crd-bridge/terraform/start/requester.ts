import { IAC_ANNOTATIONS } from '../../../api/terraform/annotations.js';
import type { Subject } from '../../core/admission/access.js';
import { readRequester } from '../../core/admission/requester.js';
import type { IacDeps } from '../types.js';

interface Annotated {
  metadata: { namespace?: string; annotations?: Record<string, string> };
}

/**
 * Returns the user who requested an object. Returns undefined without admission, because any user could have set the
 * annotations.
 */
export function readVerifiedRequester(
  deps: Pick<IacDeps, 'isAdmitted' | 'settings'>,
  { metadata }: Annotated,
): Subject | undefined {
  const { annotations = {}, namespace = '' } = metadata;
  if (!deps.settings.isVerified || !deps.isAdmitted(namespace)) return undefined;
  const subject = readRequester(annotations[IAC_ANNOTATIONS.requester]);
  const user = annotations[IAC_ANNOTATIONS.requestedBy];
  return subject ?? (user === undefined ? undefined : { user });
}
