/** One request for all applications of a site (O10.19). As for one object, the browser only selects among what it was shown. */
import { GROUP, PLURALS } from '../../../../api/core/group.js';
import { sha256 } from '../../../../api/core/sha256.js';
import type { ViewOperation } from '../../../../api/core/view/model.js';
import { listMovesFrom, withRuns } from '../../../../api/plan/application/group.js';
import { listGroupItems, type GroupItem } from '../../../../api/plan/application/group-operations.js';
import { APPLICATION_KIND_NAME } from '../../../../api/plan/application/names.js';
import type { DRApplication } from '../../../../api/plan/application/schema.js';
import { splitOutline } from '../../../../api/plan/continuation.js';
import type { DRPlanExecution } from '../../../../api/plan/types.js';
import { repeatIfReviewIsLate } from '../../../../kube/late-webhook.js';
import { mapWithLimit } from '../../../../runtime/concurrency.js';
import { CREATE_RUNS, findMissingPermissions } from '../../permissions.js';
import type { AccessRules, GroupEntry, GroupOrder, GroupResult, GroupSelection } from '../../protocol.js';
import { readCollection, toCollection } from '../cluster/follow.js';
import { reviewRules } from '../cluster/identity.js';
import { toSlimRun } from '../cluster/slim-run.js';
import type { UserContext } from '../context.js';
import { HttpError, readJsonBody, toHttpError, type Exchange } from '../http.js';
import { explainRefusal } from './refusal.js';
import { buildAnnotationPatch, isNameSuffix, prepareCreation, sendOnce } from './send.js';

const CONCURRENT_REQUESTS = 8;
/** No namespace has this name, so a review for it finds the rules that hold in all of them. */
const EVERYWHERE = '*';

export async function describeGroup(
  user: UserContext,
  exchange: Exchange,
): Promise<{ entries: GroupEntry[] }> {
  const findMissing = createPermissionCheck(user);
  const items = await readItems(user, parseSelection(await readJsonBody(exchange)), findMissing);
  const describe = async (item: GroupItem): Promise<GroupEntry> => {
    const { application, text, risks, operation } = item;
    const { name, namespace = '' } = application.metadata;
    if (operation === undefined) return { name, namespace, text };
    const missing = await findMissing(namespace, operation.permissions);
    return missing === undefined
      ? { name, namespace, text, risks, key: keyOf(item) }
      : { name, namespace, text: `You need the verb ${missing.verbs.join(' or ')} on ${missing.resource}.` };
  };
  return { entries: await mapWithLimit(items, CONCURRENT_REQUESTS, describe) };
}

type Permissions = ViewOperation['permissions'];
type PermissionCheck = (namespace: string, needed: Permissions) => Promise<Permissions[number] | undefined>;

/** Finds a permission that the user lacks. One review serves a user whose role holds in all namespaces. */
function createPermissionCheck({ api }: UserContext): PermissionCheck {
  const reviews = new Map<string, Promise<AccessRules>>();
  const find: PermissionCheck = async (namespace, needed) => {
    if (!reviews.has(namespace)) reviews.set(namespace, reviewRules(api, namespace));
    return findMissingPermissions(await reviews.get(namespace)!, needed)[0];
  };
  return async (namespace, needed) => (await find(EVERYWHERE, needed)) && find(namespace, needed);
}

/** It goes on if the browser leaves, and one refusal stops no other request. */
export async function performGroup(user: UserContext, exchange: Exchange): Promise<GroupResult> {
  const order = parseOrder(await readJsonBody(exchange));
  const wanted = new Set(order.keys);
  const items = (await readItems(user, order, createPermissionCheck(user))).filter(
    (item) => item.operation && wanted.has(keyOf(item)),
  );
  const outcomes = await mapWithLimit(items, CONCURRENT_REQUESTS, async (item) => {
    const { name, namespace = '' } = item.application.metadata;
    const outcome = await repeatIfReviewIsLate(() => send(user, item, order)).catch((error: unknown) => ({
      refusal: toHttpError(explainRefusal(error, [])).message,
    }));
    return { name, namespace, ...outcome };
  });
  return { outcomes, changed: wanted.size - items.length };
}

async function send(
  user: UserContext,
  { application, operation, run }: GroupItem,
  { reason, nameSuffix }: GroupOrder,
): Promise<Omit<GroupResult['outcomes'][number], 'name' | 'namespace'>> {
  const { namespace } = application.metadata;
  const write = operation!.addInputs?.({ reason, comment: reason }) ?? operation!.write;
  if (write.kind === 'annotations') {
    const { name, uid } = run!.metadata;
    const path = `${await locate(user, PLURALS.DRPlanExecution, namespace)}/${name}`;
    await sendOnce(user, buildAnnotationPatch(path, { uid, annotations: write.annotations }));
    return {};
  }
  const { created, post } = await prepareCreation(user, write, { namespace, nameSuffix });
  const answers: string[] = [];
  await sendOnce(user, { ...post, onWarning: (text) => answers.push(text) });
  return { created, warnings: splitOutline(answers).warnings };
}

/** It changes with what would be written, such as the run that is continued or the question that is answered. */
function keyOf({ application, operation, run }: GroupItem): string {
  const { write } = operation!;
  const content = write.kind === 'object' ? write.object.spec : write.annotations;
  return sha256(JSON.stringify([(run ?? application).metadata.uid, content])).slice(0, 16);
}

const locate = async (user: UserContext, plural: string, namespace: string | undefined): Promise<string> =>
  (await user.kinds.locate(user.api, { group: GROUP, plural, namespace, name: '' })).collection;

async function readItems(
  user: UserContext,
  selection: GroupSelection,
  findMissing: PermissionCheck,
): Promise<GroupItem[]> {
  const { namespace, application, from } = selection;
  const read = async <T>(plural: string, reduce: (object: T) => T): Promise<T[]> =>
    (await readCollection(user.api, toCollection(await locate(user, plural, namespace), reduce))).items;
  const [applications, runs] = await Promise.all([
    read<DRApplication>(APPLICATION_KIND_NAME.plural, (one) => one),
    read<DRPlanExecution>(PLURALS.DRPlanExecution, toSlimRun),
  ]);
  const selected = applications.filter(({ metadata }) => metadata.name === (application ?? metadata.name));
  const moves = withRuns(listMovesFrom(selected, from), runs);
  if (selection.action !== 'check') return listGroupItems(moves, selection, user.api.now());
  // Any one application can tell whether the site answers, so it must be one that the user may check.
  const allowed = await mapWithLimit(moves, CONCURRENT_REQUESTS, async (move) =>
    (await findMissing(move.application.metadata.namespace ?? '', CREATE_RUNS)) === undefined ? [move] : [],
  );
  return listGroupItems(allowed.flat().length > 0 ? allowed.flat() : moves, selection, user.api.now());
}

const badRequest = (needs: string): HttpError =>
  new HttpError(400, 'BadRequest', `The request needs ${needs}. Reload the page.`);

function parseSelection(body: Record<string, unknown>): GroupSelection {
  const { from, action, runMode, namespace = '', application = '', stage = '' } = body;
  const isValid =
    [from, namespace, application, stage].every((value) => typeof value === 'string') &&
    (action === 'move'
      ? runMode === 'Planned' || runMode === 'Emergency'
      : action === 'approve' || action === 'cancel' || action === 'check');
  if (!isValid) throw badRequest('a site and an action, and for a move its mode');
  return body as unknown as GroupSelection;
}

function parseOrder(body: Record<string, unknown>): GroupOrder {
  const { keys, nameSuffix, reason = '' } = body;
  if (!Array.isArray(keys) || !isNameSuffix(nameSuffix) || typeof reason !== 'string')
    throw badRequest('keys and nameSuffix');
  return { ...parseSelection(body), keys: keys.map(String), nameSuffix, reason };
}
