import type { ViewModel } from '../../../../api/core/view-model.js';
import { buildView } from '../../../../api/view-models.js';
import type { KubeObject } from '../../../../kube/object.js';
import type { UserContext } from '../context.js';

/** Builds the view of an object, with what its system needs besides the object. */
export function loadView({ flowGroups }: UserContext, object: KubeObject): Promise<ViewModel> {
  return Promise.resolve(buildView(object, { flowGroups }));
}
