import { GROUP } from '../../../../api/core/group.js';
import { DR_KIND_NAMES } from '../../../../api/plan/kind-names.js';
import type { ObjectReader } from '../../../../api/plan/view/plan-sources.js';
import { ignoring, isNotFound } from '../../../../kube/error.js';
import type { UserContext } from '../context.js';

/** Reads the objects of DR plans as the user. */
export const createObjectReader =
  ({ api, kinds }: UserContext): ObjectReader =>
  async <T>({ kind, namespace, name }: Parameters<ObjectReader>[0]) => {
    const { collection } = await kinds.locate(api, {
      group: GROUP,
      plural: DR_KIND_NAMES[kind].plural,
      namespace,
      name,
    });
    return api.json<T>({ method: 'GET', path: `${collection}/${name}` }).catch(ignoring(isNotFound));
  };
