/** Checks a request to the alarm endpoint, in the order that reveals nothing to an unauthorized sender (O8.3). */
import type { IncomingMessage } from 'node:http';
import { errorMessage } from '../../../api/core/errors.js';
import { describeProblems } from '../../../api/core/problem.js';
import { ALARM_AUDIENCE, FIRE_VERB, TRIGGER_KIND_NAME } from '../../../api/plan/triggers/names.js';
import { reviewCaller } from '../../../kube/caller.js';
import { KubeError } from '../../../kube/error.js';
import { readBearerToken, readTextBody, requestUrl } from '../../../runtime/http-server.js';
import type { TriggerDeps } from '../triggers/deps.js';
import { parseAlertGroup } from './alerts.js';
import { createRateLimit } from './rate-limit.js';
import { receiveAlarm, reportRefusal } from './receive.js';
import type { AlarmReply } from './reply.js';

/** Enough for 1,000 alerts, which Grafana also repeats in a rendered message. */
const MAX_BODY_KIB = 8192;
const MAX_REQUESTS_PER_SECOND = 20;
/** Both names go into requests to the API server, so they may only have the characters of object names. */
const ROUTE = /^\/alarms\/v1\/([a-z0-9][a-z0-9-]{0,62})\/([a-z0-9][a-z0-9.-]{0,252})$/;
const USAGE = 'use POST /alarms/v1/NAMESPACE/TRIGGER';

/** The refusals of a whole delivery from an authenticated sender. Each leaves one Event per interval. */
const REPORTED = new Set(['Forbidden', 'TooLarge', 'InvalidBody']);
const EVENT_INTERVAL_MS = 600_000;

/** Handles one request. Never rejects. */
export type AlarmHandler = (request: IncomingMessage) => Promise<AlarmReply>;

/** @param whyUnavailable returns the reason why the bridge may not act yet, if there is one */
export function createAlarmHandler(
  deps: TriggerDeps,
  whyUnavailable: () => string | undefined,
): AlarmHandler {
  const isWithinLimit = createRateLimit(MAX_REQUESTS_PER_SECOND, () => deps.kube.now());
  return async (request) => {
    // The limit comes first, because checking a token costs two requests to the API server.
    if (!isWithinLimit(request.socket.remoteAddress ?? '')) {
      const message = `more than ${MAX_REQUESTS_PER_SECOND} requests per second from this address`;
      return { status: 429, reason: 'TooManyRequests', message };
    }
    const [, namespace, name] = ROUTE.exec(requestUrl(request).pathname) ?? [];
    if (namespace === undefined || name === undefined)
      return { status: 404, reason: 'NotFound', message: `unknown path; ${USAGE}` };
    if (request.method !== 'POST')
      return {
        status: 405,
        reason: 'MethodNotAllowed',
        message: `the method is ${request.method}; ${USAGE}`,
      };
    const target = { namespace, name };
    const fields = { kind: TRIGGER_KIND_NAME.kind, ...target };
    try {
      const reply =
        (await checkSender(deps, request, target)) ??
        refuseIfUnavailable(whyUnavailable()) ??
        (await handleBody(deps, request, target));
      const trigger = deps.triggers.get(namespace, name);
      if (trigger !== undefined && REPORTED.has(reply.reason))
        reportRefusal(deps, trigger, reply, String(Math.floor(deps.kube.now() / EVENT_INTERVAL_MS)));
      deps.log.info({ ...fields, status: reply.status, reason: reply.reason }, 'received an alarm');
      return reply;
    } catch (error) {
      deps.log.warn({ ...fields, err: error }, 'could not handle an alarm');
      const cause = error instanceof KubeError ? 'a request to the API server failed' : errorMessage(error);
      return { status: 503, reason: 'Unavailable', message: `${cause}; send the alert again` };
    }
  };
}

const refuseIfUnavailable = (message: string | undefined): AlarmReply | undefined =>
  message === undefined ? undefined : { status: 503, reason: 'Unavailable', message };

async function checkSender(
  { kube }: TriggerDeps,
  request: IncomingMessage,
  { namespace, name }: { namespace: string; name: string },
): Promise<AlarmReply | undefined> {
  const { group, plural: resource } = TRIGGER_KIND_NAME;
  const review = await reviewCaller(kube, readBearerToken(request), {
    access: { resourceAttributes: { group, resource, verb: FIRE_VERB, namespace, name } },
    action: `${FIRE_VERB} trigger "${namespace}/${name}"`,
    audience: ALARM_AUDIENCE,
  });
  if (review.kind === 'allowed') return undefined;
  const { status, message } = review;
  return status === 401
    ? {
        status,
        reason: 'Unauthenticated',
        message: `header Authorization: ${message}; it must be a ServiceAccount token for the audience "${ALARM_AUDIENCE}"`,
      }
    : {
        status,
        reason: 'Forbidden',
        message: `${message}; an administrator can grant the verb "${FIRE_VERB}" on ${resource}.${group}/${name} in that namespace`,
      };
}

async function handleBody(
  deps: TriggerDeps,
  request: IncomingMessage,
  target: { namespace: string; name: string },
): Promise<AlarmReply> {
  const body = await readTextBody(request, MAX_BODY_KIB * 1024);
  if (body === undefined) {
    const size = request.headers['content-length'] ?? `more than ${MAX_BODY_KIB * 1024}`;
    const message = `body: has ${size} bytes; must be at most ${MAX_BODY_KIB} KiB; route fewer alerts to this receiver`;
    return { status: 413, reason: 'TooLarge', message };
  }
  const group = parseAlertGroup(body);
  if (!group.ok) return { status: 400, reason: 'InvalidBody', message: describeProblems(group.problems) };
  return receiveAlarm(deps, target, group.value);
}
