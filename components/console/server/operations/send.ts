/** Sends a write once. One whose outcome is unknown is never repeated (O10.10). */
import type { ObjectAddress } from '../../../../api/core/console-path.js';
import { FIELD_MANAGER } from '../../../../api/core/group.js';
import type { ViewWrite } from '../../../../api/core/view/model.js';
import { KubeError } from '../../../../kube/error.js';
import type { RawRequest } from '../../../../kube/transport.js';
import type { UserContext } from '../context.js';
import { HttpError, notFound } from '../http.js';

const MAX_NAME_LENGTH = 63;

export interface Creation {
  created: ObjectAddress;
  post: RawRequest;
}

export async function prepareCreation(
  user: UserContext,
  { object, namePrefix }: Extract<ViewWrite, { kind: 'object' }>,
  { namespace, nameSuffix }: { namespace?: string | undefined; nameSuffix: string },
): Promise<Creation> {
  const kind = (await user.kinds.list(user.api)).find(
    (each) => each.kind === object.kind && `${each.group}/${each.version}` === object.apiVersion,
  );
  if (kind === undefined) throw notFound(`The cluster does not serve ${object.kind}. Install its CRD.`);
  const prefix = namePrefix.slice(0, MAX_NAME_LENGTH - nameSuffix.length - 1).replace(/[-.]+$/, '');
  const created = { group: kind.group, plural: kind.plural, namespace, name: `${prefix}-${nameSuffix}` };
  const { collection: path } = await user.kinds.locate(user.api, created);
  const body = { ...object, metadata: { ...object.metadata, name: created.name, namespace } };
  return { created, post: { method: 'POST', path, body } };
}

/** The UID keeps the patch from reaching another object of the same name. */
export const buildAnnotationPatch = (
  path: string,
  metadata: { uid: string | undefined; annotations: Record<string, string> },
): RawRequest => ({ method: 'PATCH', path, contentType: 'application/merge-patch+json', body: { metadata } });

export async function sendOnce({ api }: UserContext, request: RawRequest): Promise<void> {
  try {
    await api.json({
      ...request,
      query: { fieldManager: FIELD_MANAGER, fieldValidation: 'Strict' },
      once: true,
    });
  } catch (error) {
    if (!(error instanceof KubeError) || (error.code !== 0 && error.code !== 504)) throw error;
    const advice = 'Check the page before you try again.';
    throw new HttpError(
      502,
      'OutcomeUnknown',
      `It is not known whether the request took effect. ${advice} ${error.message}`,
    );
  }
}

export const isNameSuffix = (value: unknown): value is string =>
  typeof value === 'string' && /^[a-z0-9]{5,8}$/.test(value);
