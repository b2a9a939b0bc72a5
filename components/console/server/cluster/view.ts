import type { ViewModel } from '../../../../api/core/view/model.js';
import { buildView, findResultConfigMapName } from '../../../../api/view-models.js';
import { KubeError } from '../../../../kube/error.js';
import type { KubeObject } from '../../../../kube/object.js';
import type { UserContext } from '../context.js';

/** Builds the user's view of an object, with what its system needs besides the object. */
export async function loadView(
  { api, kinds, session, flowGroups }: UserContext,
  object: KubeObject,
): Promise<ViewModel> {
  const flowKinds = (await kinds.list(api)).filter(({ isTaskFlow }) => isTaskFlow);
  const options = { user: session.user, flowGroups, flowKinds };
  const name = findResultConfigMapName(object);
  if (name === undefined) return buildView(object, options);
  try {
    const path = `/api/v1/namespaces/${object.metadata.namespace}/configmaps/${name}`;
    const { data } = await api.json<{ data?: Record<string, string> }>({ method: 'GET', path });
    return buildView(object, { ...options, results: data });
  } catch (error) {
    if (!(error instanceof KubeError)) throw error;
    const view = buildView(object, options);
    if (error.code === 404) return view;
    const problem = {
      subject: 'The results by cluster are not shown',
      tone: 'warning',
      message: error.message,
    } as const;
    return { ...view, problems: [...view.problems, problem] };
  }
}
