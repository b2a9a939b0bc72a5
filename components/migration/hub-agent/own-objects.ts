import { GROUP } from '../../../api/core/group.js';
import { holderOf, type HubObject } from '../../../api/migration/hub-kinds.js';
import { MARK } from '../../../api/migration/names.js';
import { Refused } from '../../../api/migration/voucher.js';
import { keyOf } from '../../../kube/client.js';
import { describeKey } from '../../../kube/object.js';
import { annotated, type StepContext } from './hub.js';

/** Orders the migrations that want one name: a task of an ended one can be sent again while its credential is young. */
const ISSUED_AT = `${GROUP}/issued-at`;

/**
 * Creates an object with the migration's mark. One that an earlier migration has left is taken over: the lock of the pair, and
 * the ManagedServiceAccount of this name, are this migration's, so no other one that runs can be using it (M1.6).
 *
 * @throws Refused when somebody else's object, or a later migration's, has the name
 */
export async function putOwnObject(
  { kube, run, name, signal, issuedAt }: StepContext,
  object: HubObject,
): Promise<HubObject> {
  const marks = { [MARK]: run.uid, [ISSUED_AT]: issuedAt?.toString() };
  const wanted = annotated(object, marks);
  const found = await kube.get<HubObject>(keyOf(object));
  signal.throwIfAborted();
  if (found === undefined) return kube.create(wanted);
  if (holderOf(found) === undefined)
    throw new Refused(
      `${describeKey(keyOf(object))} exists on ${name}, and no migration has created it; delete it if nothing needs it`,
    );
  if (holderOf(found) !== run.uid && Number(found.metadata.annotations?.[ISSUED_AT]) > (issuedAt ?? Infinity))
    throw new Refused(`${describeKey(keyOf(object))} on ${name} belongs to a later migration`);
  return kube.replace({ ...wanted, metadata: annotated(found, marks).metadata });
}
